package node

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"path/filepath"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/velocity"
)

const (
	// Velocity counters track the number and amount of each subject's recent payments. Their disk
	// budget is velocityBytes, plus an allowance for each configured subject, payment and habit. A
	// habit is a subject's usual range of amounts.
	velocityBytes        = 64 << 20
	velocityBytesSubject = 4 << 10
	velocityBytesPayment = 64
	velocityBytesHabit   = 128

	// memoryShare determines the default number of habits, which is chosen so that all counters
	// together use 1/memoryShare of the node's memory.
	memoryShare = 8
)

// openVelocity creates the velocity counters and opens their directory on disk. If the directory
// cannot be opened, the counters are kept in memory only.
func (n *Node) openVelocity() *check.VelocityCounters {
	c := &n.cfg.Dynamics
	if c.Subjects == 0 {
		return nil
	}
	dynamics := check.NewVelocityCountersWithPayments(c.Subjects, c.Payments)
	habits := cmp.Or(c.Habits, dynamics.HabitCapacity(n.env.Memory()/memoryShare))
	dynamics.SetMaxHabits(habits)
	if !c.Persist {
		return dynamics
	}
	origin := sha256.Sum256(append(n.network[:], n.id[:]...))
	var err error
	n.rules.velocity, err = velocity.Open(filepath.Join(n.cfg.Data, "velocity"), dynamics, velocity.Options{
		Logger: n.log, Origin: binary.LittleEndian.Uint64(origin[:]), Hold: n.disk.readOnlyReason, Now: n.now,
		Bytes: velocityBytes + int64(c.Subjects)*velocityBytesSubject + int64(c.Payments)*velocityBytesPayment + int64(habits)*velocityBytesHabit,
	})
	if err != nil {
		n.log.Error("alarm", "error", fmt.Errorf("the velocity counters start at zero, and cannot be saved for the next start: %w", err))
	}
	return dynamics
}
