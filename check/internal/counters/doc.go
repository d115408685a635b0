// Package counters remembers the payments of subjects, and computes the facts that rules read about
// them: counts, amounts, counterparties and usual amounts (habits).
//
// A check takes its [Turn], and learns from [Store.Identify] which payment it is about. It calls
// [Store.Read] for each subject, and after its verdict [Store.AddCheck] and [Store.Add]. [Store.End],
// [Store.Correct] and [Store.AddSetback] apply what becomes known later. The rest of the interface saves
// the store, or passes its payments to the institution's other nodes.
//
// Subjects are spread over shards. A shard has one lock and three tables without pointers:
//
//   - a ring of its newest payments, which is exact in every window (recent.go)
//   - buckets for busy subjects, whose payments would flood the ring (busy.go)
//   - a habit for each subject and currency (habits.go)
//
// The tables grow by chunks, up to a limit (chained.go). Two more have a fixed size. One tells the payments with
// the same transaction id apart (attempts.go), and one has the subjects that have counted each (payments.go).
//
// A payment changes the tables by sums and maxima only, so nodes that get the same payments in
// different orders agree. The model in the tests of package check is the reference for all facts.
package counters
