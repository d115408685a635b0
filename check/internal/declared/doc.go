// Package declared stores the counters that rule sets declare.
//
// A [Registry] has a [Counter] for each definition, and each Counter has its own [Store], so it can be measured, saved
// and dropped alone. A check calls [Store.Read] for each subject, and after its verdict [Store.Apply]. Outcomes, a
// sibling's checks and stored decisions go through Apply too.
//
// Subjects are spread over shards. A shard has one lock, and tables without pointers:
//
//   - tiles.go: a subject's payments. A tile is one payment, usually in eight bytes.
//   - merge.go: sums up the older tiles of a busy subject.
//   - totals.go: in their place, one count and sum for a calendar limit, which needs nothing else.
//   - sightings.go: the distinct identifiers.
//   - recent.go: what each payment of the last day has contributed. So applying an event twice changes nothing, and
//     nodes that get the same events in different orders agree (state.go).
//   - lists.go, arena.go: the table of which the first three are made.
//   - tables.go: the memory of the hash tables.
//   - lost.go: upper bounds for the subjects that were evicted.
//
// A shard is saved with its recent payments (file.go). Replaying the decisions since then therefore repairs a crash
// exactly, although the shards are saved one after another.
//
// TestDeclaredCountersAgreeWithAList in package check is the reference for all values.
//
// A sliding window can be an eighth longer if it has 128 payments of the subject, or 32 within a day. A quarter of the
// memory recognizes repeated checks.
package declared
