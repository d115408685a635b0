// Package audit is what somebody does who trusts no node: it reads a network's
// ledger over HTTP, applies the law to it again, and holds what nodes say and what
// they store to the result.
//
// It begins from two things that the auditor must have from elsewhere: the
// network's id, which is the hash of the founding command, and the log key of one
// node. Everything else (who may sign what, the other nodes' keys) follows from the
// leaves. A [Replica] is the result: a ledger and a state of the auditor's own, in
// a directory that is thrown away.
//
// Everything here runs on the caller's goroutine and ends with its context; a
// Replica has one user at a time.
//
// A Replica keeps its own Merkle tree, so it can tell bytes that changed in transit from a wrong history that
// a node has signed. It replays commands with the production state machine, not a copy.
//
// # When evidence misleads
//
// Evidence can be false in two cases. An attacker with a hub key can sign a false node record, which the
// accused node can refute with its real record in the ledger. Two institutions can also wrongly claim that a
// leaf is missing or backdated, either because they are lying or because both of their clocks are half a minute
// fast. "risknet audit prove --leaf" proves that a leaf is not missing.
//
// Even an honest leader breaks its promise to record a command if it loses its disk, if a snapshot replaces its
// log, or if there is no quorum for half a minute.
package audit
