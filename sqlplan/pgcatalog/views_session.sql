-- Views of the session and the server.

CREATE VIEW pg_catalog.pg_settings AS
SELECT s.name, s.setting, NULL, 'Quorate', s.description, NULL, CASE WHEN s.changeable = '1' THEN 'user' ELSE 'internal' END, 'string',
  'default', NULL, NULL, NULL, s.setting, s.setting, NULL, NULL, false
FROM quorate_settings() s;
