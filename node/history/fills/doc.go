// Package fills keeps a node's counters: it writes the count log and exchanges it with the siblings, saves checkpoints,
// and gives a counter its history.
//
// A counter gets new contents in one way. They begin as a checkpoint, from the node's disk or from a sibling, or else
// empty. The stored decisions add what precedes the log. The log is then replayed from the checkpoint's positions, and
// the contents replace the counter's. That loads a counter after a restart or a crash, fills a new one, and repairs one
// that has missed records.
//
//   - keeper.go: follows the rules, and starts the jobs
//   - fill.go: such a job
//   - log.go: writes the log to disk, and sends it to the siblings
//   - siblings.go: receives their logs, and says whom a starting node waits for
//   - copy.go: sends and receives checkpoints. A counter can reach further back than any stored decision.
//   - files.go: saves them. A save writes a whole counter, so a large one is saved rarely, and relies on the replay.
//   - upgrade.go: converts the files of v0.10.0 and earlier
//   - restore.go: puts the counters into a backup, and takes them from one
//   - edits.go: keeps a dropped counter for a rollback, and says what a changed one would lose
//   - memory.go: keeps them within their memory, and retries a counter that did not fit
//   - status.go: the progress, and the alarms
//
// Renaming a declared counter keeps its contents. A node that is down delays no new rule: its records are added when it
// returns.
package fills
