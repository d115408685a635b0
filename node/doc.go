// Package node implements a risknet node, the server that an institution runs to take part in the network.
//
// A node runs the mutual TLS servers, forwards commands to the leader, tracks how fresh its data is, and
// manages startup and shutdown. Packages store, check and consensus are independent of each other, and
// view.go and package statemachine connect them. Each component, such as recovery or replication, owns its
// state. [Node] opens, runs and closes the components. They share one package, because recovery and
// replication call each other.
//
// [New] opens a node, and [Node.Run] runs it until its context is done. Call each once. The other methods may
// be called from any goroutine.
//
// # Groups of packages
//
//   - base: settings, logs on disk, and copies of own data. It imports no other group.
//   - serving: answers checks, and stores decisions and outcomes. It imports base, as all later groups do.
//   - replica: queries of the shared state, the ledger, backups, certificates and alarms. It imports serving.
//   - tasks: the inbox, holds, escrows, complaints and drafts. It imports serving.
//   - controls: exceptions, own lists and rules, and the brake. It imports serving and tasks.
//   - history: searches, outcomes, the feed, look-back alerts and trials. It imports serving and controls.
//
// # Groups of files
//
//   - Assembly: node.go, base.go, environment.go, features.go, datadir.go, identity.go, fault.go
//   - Ports: server.go, http.go, redis.go
//   - Access: permissions.go, noderecords.go, guests.go, editors.go, defaulteditors.go, revoked.go, refusals.go
//   - Checks: checks.go, view.go, keys.go, freshness.go, siblinglead.go, velocity.go, loadingcounters.go,
//     paymentmemory.go, verified.go, unverified.go
//   - Replication: replication.go, raft.go, raftpeer.go, members.go, peers.go, commands.go, rulesoff.go,
//     promise.go, resubmit.go, importpace.go, initialsync.go, checkpoint.go
//   - Recovery: recovery.go, anchor.go, incarnation.go, datacheck.go, evidence.go, founding.go,
//     damagedstate.go, logreplay.go, ahead.go, supervise.go
//   - Watching for faults: clocks.go, ledgertime.go, clones.go, recordedaddress.go, cutoff.go,
//     otherleader.go, disk.go, recordspace.go, limits.go
//   - Repairs of a stopped node: recover.go, missingdata.go, rejoin.go, backup.go, restore.go, cleandata.go
//   - Status: status.go, readiness.go, metrics.go, ownmetrics.go, stage.go, owndata.go
//
// # Freshness
//
// By default, a node asks the leader for its commit index four times a second. Once the node has applied that
// index, the age of its data counts from the request. The leader responds only after a quorum has accepted a
// later heartbeat, so no clock needs to be trusted. Age does not depend on new commands: data stays fresh in
// an idle network, and ages in a paused process. Raft waits only for a quorum, so the leader delays imports
// while a node lags, and the slow node pauses badger's compactions (package compactiongate).
//
// # Trust
//
// SECURITY.md lists the attacks, defenses and tests.
//
//   - A node records the ledger's size in its anchor, a directory outside its data, before it signs a
//     checkpoint. So it cannot forget what it signed, even if it loses its data. It asks only a few nodes to
//     cosign, so its load does not grow with the network. If most voters contradict its checkpoint, it stops
//     signing and rebuilds its data.
//   - A leader could drop a command, and a Merkle log cannot prove absence. The leader therefore signs a
//     promise. Other nodes can sign that a command is absent, but only while they would still remember its
//     outcome. The first line of these notes ends in /promise or /absence, so they cannot be mistaken for
//     checkpoints.
//   - A voter that claims to lead a second network makes decisions stale until the hub removes its node
//     record. The alarm names that voter.
//   - A follower does not verify signatures on receipt, because Raft would resend a rejected entry forever.
//     All replicas ignore an unsigned command when they apply it. A follower does reject malformed entries,
//     and stamps that are more than 30 seconds ahead.
//   - Membership changes by one server at a time, and each change must follow from the node records in the
//     ledger. The TLS handshake does not use these records, because a node that is behind must accept nodes
//     that it does not know yet.
//
// # Recovery
//
// Each [fault.Point] marks where a test can kill the process. Its comment says what the next start finds.
//
//   - A server that has lost acknowledged entries must not rejoin under its old id, because the others assume
//     that it still has them. It moves its data aside and joins as a new server, its next incarnation.
//   - A damaged state is derived data. If the log is complete, the node replays it up to the anchor's
//     position, because only those entries are known to be committed. The result must have the anchored root.
//     The node keeps its log, votes and incarnation, so this needs no quorum.
//   - A damaged or missing log loses the node's votes, so the node needs a new incarnation. Only [Recover]
//     makes its intact state authoritative. If that state is older than the anchor, the operator must accept
//     the loss.
//   - Old data is detected at startup, from the anchor and from what other nodes last saw. The node discards
//     it only if a majority of the other voters has at least as much. So one peer can make the node wait, but
//     not lose data. Two cases go unnoticed: a whole machine that is rolled back within one term while no
//     leader is reachable, and a data directory that is replaced by a copy that lacks only the last quarter
//     of a second.
//   - A founding node without data may be new or may have lost its data, so it waits until all founding nodes
//     have reported whether the network exists.
//   - A read error is not damage. An unreadable file of own data may be intact, so it is never truncated or
//     replaced. Unreadable replicated data is moved aside and rebuilt.
//   - A lack of resources is not damage either. The node keeps reserves of disk space, of file descriptors,
//     and on the anchor's disk. The term must be in the anchor before the node votes, so without space for a
//     new anchor file, the node overwrites the old one.
//   - A deleted data directory still accepts writes to open files, which vanish with the process. The node
//     therefore hands over leadership and exits.
//   - A copy of a node would make one Raft server run twice. Peers accept only the process at the node's
//     recorded address, which they identify by a random number in its handshake.
//   - A wrong clock is detected by comparison with the median of the voters' clocks. Decisions use the node's
//     clock, but data is deleted by [env.Env.DeletionTime], which follows a jump only once it is confirmed. A
//     leader closes its connections if most other nodes reject its stamps. The command reset_time cannot fix
//     a ledger whose time is ahead: followers reject its stamp too, and it restores no deleted listing.
//   - Quorum loss requires an operator. Raft cannot detect that a network was rolled back, so a node compares
//     its ledger with the network's, and keeps its data if an accepted command would be lost.
//   - A program stops at a protocol version that it does not know.
//   - A rule set that does not compile cannot stop the state machine, which never runs CEL. The node keeps
//     the last good set and raises an alarm.
package node
