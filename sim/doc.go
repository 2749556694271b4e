// Package sim runs a whole cluster in one process and one goroutine: the real core, driver and log, on disks in
// memory. A random number generator decides about the network, clocks, clients and faults, so the same seed gives the
// same run, event for event.
//
// Run takes Options with a seed and the faults that may happen. Its Result says what was done and which property was
// violated, if any.
//
//	        clients ──── reads, writes ───┐            faults
//	                                      v              │
//	+---------------- node ------------------+           v
//	| driver.Driver ── raft.Raft             |<── network: loss, delay, cuts
//	|   │ Write        │ Apply               |<── clock: skew, pauses
//	|   v              v                     |
//	| wal.Log       machine (registers, set) |<── disk: crashes, stalls, errors
//	|   └── vfs.Mem                          |
//	+----------------------------------------+
//	        │ after every event
//	        v
//	     oracle: the properties that must hold
//
// In the first part of a run, all faults happen that the seed has drawn. Then they end for a random majority, which
// must elect a leader and serve clients within a bounded time while the other nodes are away. Last, they end for all
// nodes, which must reach the same state. The clients' history must be linearizable.
//
// In half of the runs, some clients run interactive transactions with locks (transactions.go), and in a quarter
// serializable ones (lists.go).
//
// The package may import raft, raft/wal, node/driver, the types of transport and sqlfsm, and internal/vfs. It reads
// no clock and starts no goroutine in a run, and nothing depends on the order of a map.
package sim
