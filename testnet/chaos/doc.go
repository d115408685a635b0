// Package chaos injects faults into a network of real processes, and verifies that the network
// keeps its invariants.
//
// TestMatrix builds risknet with crash points, which are named places where a process can be made
// to kill itself. It starts networks of three and five nodes, and injects one fault after another
// while clients write and query the blacklist. Each kind of fault is one row of the results page,
// docs/results/reliability.md:
//
//	go test -tags chaos -timeout 6h ./testnet/chaos -run TestMatrix
//
// The result of each row is appended to a file of JSON lines, and the page is rendered from that
// file. So the rows can be measured in several test runs.
//
// The script .ci/faults runs each row once, and leaves the page as it is.
//
// These environment variables control the test. Defaults are in parentheses.
//
//	RISKNET_CHAOS_ROWS      names of the rows to measure, separated by commas (all)
//	RISKNET_CHAOS_RUNS      number of runs of each row (5)
//	RISKNET_CHAOS_RESULTS   results file (testnet/chaos/results.jsonl)
//	RISKNET_CHAOS_POINTS    comma-separated crash point groups, where "store" selects "store: …",
//	                        or a number of points that the seed chooses (all)
//	RISKNET_CHAOS_HITS      target number of crashes per crash point, including earlier results (5)
//	RISKNET_CHAOS_PAGE      results page (docs/results/reliability.md)
//	RISKNET_CHAOS_DIR       directory for the networks' files (the temporary directory)
//	RISKNET_CHAOS_SEED      random seed, for repeating a test run (the current time)
//	RISKNET_CHAOS_RELEASES  directory with the binary of the last release that lacks the newest
//	                        protocol, named by its commit
//
// Without the "chaos" tag, the package contains only code that starts no processes and has its own
// unit tests. [Witness] compares the acknowledgements that clients received with the answers of the
// nodes. [Linearizable] verifies a history of reads and writes. [Page] renders the results.
package chaos
