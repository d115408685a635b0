// Package consensus puts the commands of the network in one order, and delivers them in this order
// on every server. It proposes, stamps, replicates and delivers entries, and changes the set of
// servers. It does not interpret the entries.
//
// It is based on github.com/hashicorp/raft and github.com/hashicorp/raft-wal, but callers see
// neither. Servers have string ids and host:port addresses, the state is a [Machine], and a running
// server is a [Replica].
//
// The package guarantees the following:
//
//   - If Propose returns without an error, the entry is on the disks of a majority. Every server
//     applies it exactly once, at the same index and in the same order.
//   - Stamps never decrease in the order of the log, whatever the leader's clock does. A new leader
//     stamps nothing before it has applied all entries of earlier terms.
//   - The log is only cut up to the entries that [Machine.Sync] has made durable. The machine takes
//     the place of raft's snapshots: a restart needs its position and the log after it. Both are
//     compared before anything runs.
//   - An image from another server replaces the state only after the machine has verified it. If
//     the machine refuses it, the old state stays.
//   - The log returns exactly what was written to it. Every entry has a checksum, and missing
//     entries at the end are noticed.
//   - A server that has lost its disk and comes back under a new id is never mistaken for the old
//     one, because every connection names the server for which it is meant.
//   - If a disk hangs or fails, only its own server is affected. It disconnects, so that the others
//     can elect a leader. After a failed write, it no longer takes part.
//   - Another server can neither change applied entries here, nor stop this server with a malformed
//     message.
//
// If a server cannot go on, [Replica.Failed] delivers [ErrDisk], [ErrDamaged], [ErrRestart] or the
// machine's own error. Nothing is delivered to the machine afterwards. [Inspect] shows what is left
// of a log, and [Recover] makes a network of one server if the majority is lost.
//
// Raft tolerates crashes, but not malicious servers: a malicious leader can delay entries, and can
// reorder entries that are not committed. The caller must keep strangers away. Listener and Dial
// must authenticate both ends.
//
// All methods of [Replica] can be called from any goroutine. Raft's goroutines call the machine as
// described at [Machine]. [Replica.Stop] waits for all goroutines.
package consensus
