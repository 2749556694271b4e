"""Django: the migrations of its own applications, queries on another node, and inspectdb."""
import io
import sys
import urllib.parse

import django
from django.conf import settings
from django.core.management import call_command
from django.db import IntegrityError, connection, transaction
from django.db.models import Count


def database(url):
    u = urllib.parse.urlparse(url)
    return {"ENGINE": "django.db.backends.postgresql", "HOST": u.hostname, "PORT": u.port, "USER": u.username, "NAME": u.path[1:]}


APPS = ["sessions", "auth", "contenttypes"]
settings.configure(DATABASES={"default": database(sys.argv[1]), "other": database(sys.argv[2])}, USE_TZ=True, SECRET_KEY="test",
                   INSTALLED_APPS=["django.contrib." + app for app in APPS])
django.setup()
from django.contrib.auth.models import Group, Permission, User  # models need the settings

call_command("migrate", verbosity=0)
with transaction.atomic():
    staff = Group.objects.create(name="staff")
    staff.permissions.set(Permission.objects.filter(codename__startswith="view"))
    staff.user_set.set(User.objects.bulk_create(User(username=name) for name in ["Ann", "Bo"]))
    try:
        with transaction.atomic():
            User.objects.create(username="Ann")
    except IntegrityError as e:
        print(e)
print(User.objects.update_or_create(username="Bo", defaults={"email": "bo@example.com"}))
users = User.objects.using("other").filter(username__iregex="^[ab]", date_joined__year__gt=2000).order_by("username")
print(list(users.annotate(n=Count("groups__permissions")).values_list("username", "email", "n").iterator()))
models = io.StringIO()
call_command("inspectdb", "auth_user", "auth_user_groups", database="other", stdout=models)
print("\n".join(line for line in models.getvalue().splitlines() if line and not line.startswith("#")))
call_command("flush", interactive=False)
print(users.count())
for app in APPS:
    call_command("migrate", app, "zero", verbosity=0)
connection.cursor().execute("drop table django_migrations")
