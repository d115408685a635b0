// Package counters remembers the payments of subjects, and computes the facts that rules read about
// them: counts, amounts, counterparties and usual amounts (habits).
//
// A check takes its [Turn], and learns from [Store.Identify] which payment it is about. It calls
// [Store.Read] for each subject, and after its verdict [Store.AddCheck] and [Store.Add]. [Store.End],
// [Store.Approve], [Store.Correct] and [Store.AddSetback] apply what becomes known later. The rest of the interface saves
// the store, or passes its payments to the institution's other nodes.
//
// Subjects are spread over shards. A shard has one lock and two tables without pointers:
//
//   - the counts (subjects.go). A subject's payments lie together in a block (blocks.go), which is exact in every
//     window (recent.go). A busy subject gets buckets instead (promote.go, busy.go). The oldest payments make room
//     for new ones (evict.go).
//   - a habit for each subject and currency (habits.go)
//
// Two more tables recognise repeated checks. One tells the payments with the same transaction id apart
// (attempts.go), and one has the subjects that have counted each (paymenttable.go). All tables grow up to a limit.
//
// A payment changes the tables by sums and maxima only, so nodes that get the same payments in
// different orders agree. The model in the tests of package check is the reference for all facts.
package counters
