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
//
// # Additions to hashicorp/raft
//
//   - Raft follows any server that claims a higher term. Here, a server follows only the leader that it voted
//     for, or one that enough voters confirm (claims.go). A losing candidate can still mislead the one server
//     that voted for it, but a comparison of ledger roots reveals that. A new server cannot know the voters,
//     so it follows any server until it has caught up once.
//   - Each peer has its own transport, because raft's transport does not report on which connection a message
//     arrived. Sizes are checked before anything is decoded.
//   - Requests to confirm the leader share rounds of heartbeats. The rounds are spaced out, and go only to
//     voters, over their own connections (confirm.go).
//   - A slow disk can take longer to store a vote than raft's election timer allows. So an election lasts
//     until the voters have responded, and no second candidate gets a pre-vote meanwhile (election.go).
//   - Late messages break raft's guarantees in four ways. So only raft's main loop changes term and role
//     (heartbeat.go). A follower commits only entries that are known to match the leader's log, and a late
//     image deletes no acknowledged entry (follower.go). A failed leadership transfer is retried only after
//     its target has caught up (transfer.go).
//   - The log has an end marker. Without it, raft-wal would mistake damage in the last batch for an
//     incomplete write.
//   - While an image is in transit, its sender keeps the entries that follow it. Otherwise the log could be
//     truncated faster than images arrive.
//   - Raft drops batches at random while it shuts down. So no entry is applied once the shutdown has begun,
//     and the rest is applied after the next start.
package consensus
