// Package losses notices when a node has lost its own data, and merges the own data of a backup.
//
// A node with a new data directory is undecided until the other nodes have said whether they have seen it
// before. If they have, or if a backup was restored, the node has an incident: an alarm and an inbox entry,
// until an operator closes the entry.
//
//   - state.go: what the node remembers in its data directory
//   - staging.go: unpacks a backup for a stopped node
//   - keeper.go: decides whether data were lost
//   - contacts.go: exchanges contacts with the institution's other nodes
//   - restore.go: merges an unpacked backup
//   - incident.go: the alarm and the inbox entry
//   - controls.go: whether the node has its own rules, lists and exceptions
//   - anchor.go: what it remembers of them outside its data directory
//
// The anchor records a version for each kind of own control. It is written after the data, so one comparison
// detects a lost, damaged or outdated file. A node that lacks its controls tells clients that it is not
// ready, but still takes part in the network. If a sibling is merely unreachable, the node only flags its
// decisions, because one sibling's outage must not stop all payments.
//
// A restore merges a backup like a copy from a sibling. Tombstones do not last forever, so a record that
// predates the siblings' last contact is restored only if some node still has it.
package losses
