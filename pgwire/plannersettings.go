package pgwire

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// plannerSettings returns the settings by which programs tune PostgreSQL's planner and executor, with its defaults. They change no
// result, so sessions accept them.
func plannerSettings() (list []setting) {
	add := func(check func(string) (string, *errcode.Error), settings string) {
		for _, s := range strings.Fields(settings) {
			name, initial, _ := strings.Cut(s, "=")
			list = append(list, setting{name, cmp.Or(initial, "on"), check, "Has no effect: SQLite plans the queries."})
		}
	}
	add(boolean, `enable_async_append enable_bitmapscan enable_gathermerge enable_hashagg enable_hashjoin enable_incremental_sort
		enable_indexonlyscan enable_indexscan enable_material enable_memoize enable_mergejoin enable_nestloop enable_parallel_append
		enable_parallel_hash enable_partition_pruning enable_partitionwise_aggregate=off enable_partitionwise_join=off enable_seqscan
		enable_sort enable_tidscan geqo parallel_leader_participation`)
	add(integer(0, 1<<31-1), `default_statistics_target=100 effective_io_concurrency=1 from_collapse_limit=8 geqo_threshold=12
		join_collapse_limit=8 max_parallel_maintenance_workers=2 max_parallel_workers=8 max_parallel_workers_per_gather=2`)
	add(quantity(""), `cpu_index_tuple_cost=0.005 cpu_operator_cost=0.0025 cpu_tuple_cost=0.01 cursor_tuple_fraction=0.1
		hash_mem_multiplier=2 jit_above_cost=100000 jit_inline_above_cost=500000 jit_optimize_above_cost=500000 parallel_setup_cost=1000
		parallel_tuple_cost=0.1 random_page_cost=4 recursive_worktable_factor=10 seq_page_cost=1`)
	add(quantity("", "B", "kB", "MB", "GB", "TB"), `effective_cache_size=4GB maintenance_work_mem=64MB min_parallel_index_scan_size=512kB
		min_parallel_table_scan_size=8MB temp_buffers=8MB work_mem=4MB`)
	add(oneOf("partition", "on", "off"), "constraint_exclusion=partition")
	add(oneOf("off", "on", "regress", "0", "1"), "force_parallel_mode=off")
	add(oneOf("auto", "force_generic_plan", "force_custom_plan"), "plan_cache_mode=auto")
	return list
}

// quantity accepts a number with one of the units.
func quantity(units ...string) func(string) (string, *errcode.Error) {
	return func(value string) (string, *errcode.Error) {
		for _, unit := range units {
			number, ok := strings.CutSuffix(value, unit)
			if n, err := strconv.ParseFloat(strings.TrimSpace(number), 64); ok && err == nil {
				return strconv.FormatFloat(n, 'f', -1, 64) + unit, nil
			}
		}
		return "", invalidValue()
	}
}
