package node

import (
	"cmp"
	"path/filepath"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/history/fills"
)

const (
	// By default, counts get a sixteenth of the node's memory, and habits a thirty-second.
	countsMemoryDivisor, habitsMemoryDivisor = 16, 32
	// maxCountedMemory keeps the tables small if the system reports no real limit.
	maxCountedMemory = 256 << 30
	// minLogBytes is the least that the count log may take on disk. Otherwise, that is twice the memory for counts.
	minLogBytes = 256 << 20
)

// counterBytes returns the memory for counts. Many files of settings spell out the default of
// dynamics.subjects, so only another value limits the memory.
func counterBytes(c *config.Velocity, memory uint64) int64 {
	forSubjects := int64(c.Subjects) * check.BytesPerSubject
	switch {
	case c.Bytes != 0:
		return c.Bytes
	case c.Subjects != config.Default().Dynamics.Subjects:
		return forSubjects
	}
	return max(forSubjects, int64(min(memory, maxCountedMemory)/countsMemoryDivisor))
}

// newCounters returns nil if counting is off. Unless the settings limit them, all counters together may take half of the
// memory beyond 1 GiB.
func newCounters(c *config.Velocity, memory uint64) *check.VelocityCounters {
	if c.Subjects == 0 {
		return nil
	}
	all, bytes := int64(min(memory, maxCountedMemory)), counterBytes(c, memory)
	payments, room := c.Payments, int64(0)
	habitBytes := int64(c.Subjects)*check.BytesPerHabit + cmp.Or(int64(c.Habits)*check.BytesPerHabit, all/habitsMemoryDivisor)
	if c.Bytes == 0 && c.Subjects == config.Default().Dynamics.Subjects {
		payments = cmp.Or(payments, int(bytes/2/check.BytesPerPayment))
		room = (all-1<<30)/2 - bytes - habitBytes // recent payments take that much
	}
	counters := check.NewVelocityCounters(c.Subjects, payments, bytes)
	counters.SetRoom(room, habitBytes)
	return counters
}

// openFills opens the count log, and the checkpoints of the counters.
func (n *Node) openFills() *fills.Keeper {
	dir := filepath.Join(n.cfg.Data, "velocity")
	return fills.Open(n.features.env, n.checker, dir, max(minLogBytes, 2*counterBytes(&n.cfg.Dynamics, n.env.Memory())))
}

// connectFills must be called once the state is loaded.
func (n *Node) connectFills() {
	f, hadState := &n.features, n.Head().Size > 0
	f.answers.Copies.Counts = f.fills
	f.fills.Dependencies = fills.Dependencies{
		Histories: f.trials, WriteError: n.disk.readOnlyReason, OnAllowed: n.rules.brake.RecordPayer,
		HasRules: func() bool { return (hadState || n.ready() == nil) && f.ownControls.Lack() == nil },
		OnFilled: func() {
			n.rules.brake.FollowFirstDay()
			n.rules.own.FollowFirstDay()
		},
	}
}
