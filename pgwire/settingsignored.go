package pgwire

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

const noEffect = "Has no effect."

// ignoredSettings are those of PostgreSQL's planner, memory and log that programs set or read, as name=default.
var ignoredSettings = []struct {
	list  string
	check func(string) (string, *errcode.Error)
	about string
}{
	{`enable_async_append=on enable_bitmapscan=on enable_gathermerge=on enable_hashagg=on enable_hashjoin=on enable_incremental_sort=on
	  enable_indexonlyscan=on enable_indexscan=on enable_material=on enable_memoize=on enable_mergejoin=on enable_nestloop=on
	  enable_parallel_append=on enable_parallel_hash=on enable_partition_pruning=on enable_partitionwise_aggregate=off
	  enable_partitionwise_join=off enable_seqscan=on enable_sort=on enable_tidscan=on geqo=on log_duration=off log_lock_waits=off
	  parallel_leader_participation=on track_activities=on track_counts=off track_io_timing=off`, boolean, noEffect},
	{`default_statistics_target=100 effective_io_concurrency=1 from_collapse_limit=8 geqo_threshold=12 join_collapse_limit=8
	  max_parallel_maintenance_workers=0 max_parallel_workers=0 max_parallel_workers_per_gather=0
	  tcp_keepalives_count=0 tcp_keepalives_idle=0 tcp_keepalives_interval=0`, integer(0, math.MaxInt32), noEffect},
	{`cpu_index_tuple_cost=0.005 cpu_operator_cost=0.0025 cpu_tuple_cost=0.01 cursor_tuple_fraction=0.1 hash_mem_multiplier=2
	  jit_above_cost=100000 jit_inline_above_cost=500000 jit_optimize_above_cost=500000 recursive_worktable_factor=10
	  parallel_setup_cost=1000 parallel_tuple_cost=0.1 random_page_cost=4 seq_page_cost=1`, fraction, noEffect},
	{`effective_cache_size=4GB maintenance_work_mem=64MB max_stack_depth=2MB min_parallel_index_scan_size=512kB
	  min_parallel_table_scan_size=8MB temp_buffers=8MB work_mem=4MB`, memory, noEffect},
	{`deadlock_timeout=1s tcp_user_timeout=0`, duration, noEffect},
	{`default_text_search_config=pg_catalog.simple default_toast_compression=pglz force_parallel_mode=off
	  lc_messages=C log_min_duration_statement=-1 log_min_error_statement=error log_min_messages=warning log_statement=none
	  password_encryption=scram-sha-256 restrict_nonsystem_relation_kind= temp_tablespaces=`, anyText, noEffect},
	{`constraint_exclusion=partition`, oneOf("partition", "on", "off"), noEffect},
	{`plan_cache_mode=auto`, oneOf("auto", "force_generic_plan", "force_custom_plan"), noEffect},
	{`lc_monetary=C lc_numeric=C lc_time=C`, oneOf("C", "POSIX", "C.UTF-8"), "Sets a locale for formatting: C."},
	{`array_nulls=on`, only("array_nulls", "on"), "Lets NULL in the text of an array mean no value: on."},
	{`default_with_oids=off`, off("default_with_oids"), "Accepted for dump files."},
	{`transform_null_equals=off`, off("transform_null_equals"), "Would read = NULL as IS NULL: off."},
	{`session_replication_role=origin`, only("session_replication_role", "origin"), "Triggers and foreign keys are always active: origin."},
	{`autovacuum=off block_size=8192 fsync=on max_function_args=100 max_prepared_transactions=0 max_replication_slots=0
	  max_wal_senders=0 shared_preload_libraries= ssl=off wal_level=minimal`, nil, "Shown for programs that ask what the server can do."},
}

// acceptedSettings returns ignoredSettings as rows of settingTable.
func acceptedSettings() (table []setting) {
	for _, group := range ignoredSettings {
		for item := range strings.FieldsSeq(group.list) {
			name, initial, _ := strings.Cut(item, "=")
			table = append(table, setting{name, initial, group.check, group.about})
		}
	}
	return table
}

// off accepts the words for false.
func off(name string) func(string) (string, *errcode.Error) {
	return func(value string) (string, *errcode.Error) {
		if on, ok := parseBool(value); ok && !on {
			value = "off"
		}
		return only(name, "off")(value)
	}
}

func fraction(value string) (string, *errcode.Error) {
	n, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
	if err != nil || math.IsNaN(n) {
		return "", invalidValue()
	}
	return strconv.FormatFloat(n, 'g', 6, 64), nil
}

// memoryUnits are 1024 times the one before.
var memoryUnits = []string{"kB", "MB", "GB", "TB"}

// memory accepts values such as "64" and "1.5 GB". It returns the number in the largest unit that divides it.
func memory(value string) (string, *errcode.Error) {
	n, ok := parseMemory(value)
	if !ok {
		return "", invalidValue().WithHint(`Valid units for this parameter are "kB", "MB", "GB", and "TB".`)
	}
	if n == 0 {
		return "0", nil
	}
	unit := 0
	for ; n%1024 == 0; n /= 1024 {
		unit++
	}
	return strconv.FormatInt(n, 10) + memoryUnits[unit], nil
}

func parseMemory(value string) (kilobytes int64, ok bool) {
	value, factor := strings.TrimSpace(value), 1
	if i := slices.IndexFunc(memoryUnits, func(unit string) bool { return strings.HasSuffix(value, unit) }); i >= 0 {
		value, factor = strings.TrimSpace(strings.TrimSuffix(value, memoryUnits[i])), 1<<(10*i)
	}
	n, err := strconv.ParseFloat(value, 64)
	n = math.Round(n * float64(factor))
	return int64(n), err == nil && n >= 0 && n <= math.MaxInt32
}
