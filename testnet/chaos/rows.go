//go:build chaos

package chaos

import (
	"context"
	"fmt"
	"time"

	"github.com/risknet/risknet/node/base/config"
)

// rows returns one row for each kind of fault, in the order of the results page.
func rows() []row {
	threeVoters, fiveVoters := networkOptions{nodes: 3, voters: 3}, networkOptions{nodes: 5, voters: 5}
	// With a short Raft log, the writers must be slow. Otherwise the log would be truncated again
	// while a node installs a snapshot, and the node would never catch up.
	shortLog := networkOptions{nodes: 3, voters: 3, tune: truncateLogOften, writePause: 200 * time.Millisecond}
	manyWrites := shortLog
	manyWrites.institutions = []string{"hub", "member-1", "hub"} // siblings copy their logs
	manyWrites.tune = func(c *config.Config) {
		truncateLogOften(c)
		withFewCounters(c)
	}
	return []row{
		{name: "kill", description: "SIGKILL of a random node", options: threeVoters, fault: killOne},
		{name: "kill-leader", description: "SIGKILL of the leader", options: threeVoters, fault: killLeader},
		{name: "kill-all", description: "SIGKILL of all nodes at once", options: fiveVoters, fault: killAll},
		{name: "hub-down", description: "all voters are down for over 30 s, and one of a member's two nodes restarts; its payments must be decided as usual", options: hubDownOptions, fault: stopAllVoters},
		{name: "pause", description: "SIGSTOP of a random node for 1 to 60 s", options: threeVoters, fault: pauseOne},
		{name: "rolling", description: "rolling restart", options: threeVoters, fault: rollingRestart},
		{name: "clock", description: "a node's clock jumps", options: clockOptions, fault: startWithClockAhead},
		{name: "cut", description: "two-way partition of one or two of five nodes", options: fiveVoters, fault: partition},
		{name: "cut-real", description: "the same partition, made by the kernel", options: fiveVoters, checkSupport: checkNamespaceSupport, prepare: createNamespaces, fault: partitionInKernel},
		{name: "cut-one-way", description: "one-way partitions made by the kernel, including at the leader", options: fiveVoters, checkSupport: checkNamespaceSupport, prepare: createNamespaces, fault: cutOneWay},
		// An image is a Raft snapshot.
		{name: "slow-image", description: "a slow link during a snapshot transfer", options: shortLog, checkSupport: checkNamespaceSupport, prepare: createNamespaces, fault: slowImage},
		{name: "points", description: "SIGKILL at the named crash points", options: manyWrites, needsMoreRuns: crashPointsNeedHits, fault: hitCrashPoints},
		{name: "old-backup", description: "a voter's data is replaced with an old copy", options: threeVoters, fault: restoreOldData},
		{name: "recovered", description: "all voters are lost, and the network is recovered from an old backup", options: networkOptions{nodes: 5, voters: 3}, fault: recoverOldBackup},
		{name: "lost", description: "a voter's data is deleted", options: threeVoters, fault: lostData},
		{name: "swapped", description: "two nodes' data directories are swapped", options: fiveVoters, fault: swapDataDirs},
		// The next two rows flip bits.
		{name: "damaged", description: "bit flips in the files of one or two of five nodes, while they are stopped", options: fiveVoters, fault: damageFewNodes},
		{name: "damaged-most", description: "bit flips in the files of all nodes but one, while they are stopped", options: threeVoters, fault: damageMostNodes},
		{name: "full-disk", description: "a node's disk fills up until half of its reserve is left", options: threeVoters, checkSupport: canMount, prepare: onSmallDisk, fault: fullDisk},
		{name: "last-byte", description: "another process fills a node's disk completely", options: threeVoters, checkSupport: canMount, prepare: onSmallDisk, fault: fillDiskCompletely},
		{name: "older-program", description: "a version that is too old for the network is started by mistake", options: networkOptions{nodes: 3, voters: 3}, checkSupport: checkReleaseAvailable, prepare: buildRelease, fault: startOlderProgram},
		{name: "bad-disk", description: "a node's writes and syncs fail with EIO or ENOSPC", options: threeVoters, checkSupport: canTrace, fault: badDisk},
		{name: "slow-disks", description: "every fsync on all voters takes 200 or 500 ms, and the leader is killed", options: threeVoters, checkSupport: canTrace, fault: slowDownDisks},
		{name: "link-gaps", description: "ten 300 ms outages of the leader's link, which must not cause an election", options: threeVoters, checkSupport: checkNamespaceSupport, prepare: createNamespaces, fault: interruptLink},
		{name: "descriptors", description: "more connections than file descriptors, and then no descriptors at all", options: threeVoters, checkSupport: canLimitDescriptors, fault: exhaustDescriptors},
	}
}

// truncateLogOften makes a node truncate its Raft log frequently. A node that was down for a few
// seconds then needs a snapshot to catch up.
func truncateLogOften(c *config.Config) {
	c.Raft.TrailingLogs, c.Raft.SnapshotThreshold, c.Raft.SnapshotInterval = 64, 64, 500*time.Millisecond
}

// randomDuration returns a random duration in [low, high).
func (r *rig) randomDuration(low, high time.Duration) time.Duration {
	return low + time.Duration(r.random.Int64N(int64(high-low)))
}

// isSecondVariant alternates from run to run. The seed decides about the first run.
func (r *rig) isSecondVariant() bool { return (r.result.Seed+uint64(r.run))%2 == 0 }

func (r *rig) randomNode() string { return r.names()[r.random.IntN(len(r.Nodes))] }

func killOne(ctx context.Context, r *rig) error {
	name := r.randomNode()
	if err := r.kill(name); err != nil {
		return err
	}
	wait(ctx, r.randomDuration(0, 3*time.Second))
	return r.startNodes(ctx, name)
}

// killLeader kills and restarts the leader. It records the time from the kill until a new write is
// acknowledged.
func killLeader(ctx context.Context, r *rig) error {
	name, err := r.leader(ctx)
	if err != nil {
		return err
	}
	killed := time.Now()
	if err := r.kill(name); err != nil {
		return err
	}
	ackedAt, err := r.load.awaitWriteStartedAfter(ctx, killed)
	if err != nil {
		return err
	}
	r.result.Failover = append(r.result.Failover, ackedAt.Sub(killed).Milliseconds())
	return r.startNodes(ctx, name)
}

func killAll(ctx context.Context, r *rig) error {
	if err := r.kill(r.names()...); err != nil {
		return err
	}
	return r.startNodes(ctx, r.names()...)
}

// pauseOne suspends a random node for a few seconds, and in every fifth run for a minute.
func pauseOne(ctx context.Context, r *rig) error {
	name := r.randomNode()
	duration := r.randomDuration(time.Second, 6*time.Second)
	if r.run%5 == 0 {
		duration = time.Minute
	}
	r.expectFailures(name)
	if err := r.Pause(name); err != nil {
		return err
	}
	wait(ctx, duration)
	if err := r.Resume(name); err != nil {
		return err
	}
	return r.awaitReady(ctx, name)
}

func rollingRestart(ctx context.Context, r *rig) error {
	for _, name := range r.names() {
		r.expectFailures(name)
		if err := r.Stop(name); err != nil {
			return err
		}
		if err := r.startNodes(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// partition disconnects one or two nodes from the others. Clients can still reach these nodes, so
// the nodes keep answering. After staleAfter, they mark their answers as stale.
func partition(ctx context.Context, r *rig) error {
	names := r.names()
	r.random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	names = names[:1+r.random.IntN(2)]
	for _, name := range names {
		if err := r.Cut(name); err != nil {
			return err
		}
	}
	wait(ctx, r.randomDuration(time.Second, 8*time.Second))
	for _, name := range names {
		if err := r.Heal(name); err != nil {
			return fmt.Errorf("heal: %w", err)
		}
	}
	return nil
}
