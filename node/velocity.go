package node

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"path/filepath"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/controls/velocity"
	"github.com/risknet/risknet/node/history/fills"
)

const (
	// Velocity counters track the number and amount of each subject's recent payments. Their disk
	// budget is velocityBytes, plus an allowance for each byte of counts, payment and habit. A
	// habit is a subject's usual range of amounts.
	velocityBytes           = 64 << 20
	velocityBytesPerByte    = 5
	velocityBytesPerPayment = 64
	velocityBytesPerHabit   = 128

	// velocityMemoryDivisor determines the default number of habits, which is chosen so that all counters
	// together use 1/velocityMemoryDivisor of the node's memory.
	velocityMemoryDivisor = 8
	// By default, counts get half of that.
	countsMemoryDivisor = 2 * velocityMemoryDivisor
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

// declaredBytes returns how far declared counters may outgrow the memory for counts. Unless the settings limit it,
// all counters together may take half of the memory beyond 1 GiB.
func declaredBytes(c *config.Velocity, memory uint64) int64 {
	if c.Bytes != 0 || c.Subjects != config.Default().Dynamics.Subjects {
		return 0
	}
	all := int64(min(memory, maxCountedMemory))
	return (all-1<<30)/2 - max(all/velocityMemoryDivisor, all/countsMemoryDivisor+int64(c.Habits)*check.BytesPerHabit)
}

// defaultHabits gives habits the rest of the counters' share of the memory. A large dynamics.bytes can use all of
// that share, so habits then still get a quarter of it.
func defaultHabits(c *config.Velocity, counters *check.VelocityCounters, memory uint64) int {
	share := min(memory, maxCountedMemory) / velocityMemoryDivisor
	if c.Bytes == 0 {
		return counters.HabitCapacity(share)
	}
	return max(counters.HabitCapacity(share), int(share/4/check.BytesPerHabit))
}

// maxCountedMemory keeps the tables small if the system reports no real limit.
const maxCountedMemory = 256 << 30

// openVelocity creates the velocity counters and opens their directory on disk. If the directory
// cannot be opened, the counters are kept in memory only.
func (n *Node) openVelocity() *check.VelocityCounters {
	c := &n.cfg.Dynamics // the settings of the velocity counters
	if c.Subjects == 0 {
		return nil
	}
	bytes := counterBytes(c, n.env.Memory())
	counters := check.NewVelocityCounters(c.Subjects, c.Payments, bytes)
	habits := cmp.Or(c.Habits, defaultHabits(c, counters, n.env.Memory()))
	counters.SetMaxHabits(habits)
	counters.RaiseDeclaredBytes(declaredBytes(c, n.env.Memory()))
	counters.SetClockBounds(n.trustedTime.Bounds)
	if !c.Persist {
		return counters
	}
	origin := sha256.Sum256(append(n.network[:], n.id[:]...))
	var err error
	// The option Hold suspends writing while it returns an error.
	n.rules.velocity, err = velocity.Open(filepath.Join(n.cfg.Data, "velocity"), counters, velocity.Options{
		Logger: n.log, Origin: binary.LittleEndian.Uint64(origin[:]), Hold: n.disk.readOnlyReason, Now: n.now,
		Bytes: velocityBytes + bytes*velocityBytesPerByte + int64(c.Payments)*velocityBytesPerPayment + int64(habits)*velocityBytesPerHabit,

		TrustedTime: n.trustedTime, OwnData: n.features.env.OwnData,
	})
	if err != nil {
		n.log.Error("alarm", "error", fmt.Errorf("failed to open the saved velocity counters; counting starts from zero, and the counts will be lost on restart: %w", err))
	}
	return counters
}

// declaredCountersDir returns "" if the counters are not saved.
func (n *Node) declaredCountersDir() string {
	if n.rules.velocity == nil {
		return ""
	}
	return filepath.Join(n.cfg.Data, "velocity", "declared")
}

// connectFills must be called once the state is loaded.
func (n *Node) connectFills() {
	f, hadState := &n.features, n.Head().Size > 0
	f.fills.Dependencies = fills.Dependencies{
		Histories: f.trials, Sync: f.counterSync, WriteError: n.disk.readOnlyReason, SavedUntil: n.rules.velocity.SavedUntil,
		HasRules: func() bool { return (hadState || n.ready() == nil) && f.ownControls.Lack() == nil },
		OnFilled: func() {
			n.rules.brake.FollowFirstDay()
			n.rules.own.FollowFirstDay()
		},
	}
}
