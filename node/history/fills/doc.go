// Package fills gives a node's counters their history, and keeps its declared counters.
//
// For each declared counter and each node of the institution, the keeper knows the time up to which the counter has that
// node's checks. Whatever lies between that time and the start of live counting is a gap, and is replayed from the
// stored decisions. One mechanism thus fills a new counter, repairs a crash, and adds the history of a sibling that was
// down or cut off. Each node fills itself, and sends nothing of it to its siblings.
//
//   - keeper.go: follows the rules, and starts the jobs
//   - gaps.go, replay.go: find and close the gaps of declared counters
//   - builtins.go: fills built-in counters
//   - crash.go: counts again what built-in counters have lost in a crash
//   - siblings.go: lists and copies declared counters. A counter can reach further back than any stored decision.
//   - files.go: saves them. A save writes a whole counter, so a large one is saved rarely, and relies on the replay.
//   - restore.go: puts them into a backup, and takes them from one
//   - memory.go: keeps them within their memory, and retries a counter that did not fit
//   - status.go: the progress, and the alarm
//
// Renaming a declared counter keeps its contents. A node that is down delays no rule: the copies have its
// decisions so far. Any later ones are added when it returns, and until then responses have a note.
package fills
