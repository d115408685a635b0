// Package counters stores the counters that rules read, whether a set declares them or they are built in.
//
// A [Registry] has a [Counter] for each definition, and each Counter has its own [Store], so it can be measured, saved
// and dropped alone. A check calls [Store.Read] for each subject. Every record of the count log then goes through
// [Store.Apply], whichever node has written it.
//
// Subjects are spread over shards. A shard has one lock, and tables without pointers:
//
//   - tiles.go: a subject's payments. A tile is one payment, usually in eight bytes.
//   - merge.go: sums up the older tiles of a busy subject.
//   - totals.go: in their place, a count and a sum for each calendar period. Signs of a stolen card are kept so too.
//   - habits.go: in their place, the usual amounts.
//   - sightings.go: the distinct identifiers.
//   - links.go: a subject's key under the previous token key.
//   - recent.go: what each payment of the last day has contributed to each subject. So nodes that get the same events
//     in different orders agree (state.go).
//   - periods.go: the times from which the store has payments, so that a row is not loaded twice.
//   - lost.go: upper bounds for the subjects that were evicted.
//
// Shards are saved one after another while checks go on, so each names its own positions in the log (file.go).
//
// The models in the tests of package check are the reference for all values. A sliding window can be an eighth longer
// if it has 128 payments of the subject, or 32 within a day.
package counters
