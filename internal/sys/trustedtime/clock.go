// Package trustedtime decides up to which time a node may delete data that it keeps by age. Answers
// follow the node's clock, right or wrong. Deleting cannot be undone, so it must not follow a clock
// that has jumped.
//
// The trusted time is the last reading of the node's clock that was trusted, plus the time for which
// the node has run since. Running time comes from the monotonic clock, which nobody can set. The
// trusted time is stored in a file, so a restart continues from it.
//
// The node's clock is trusted if it is within an hour of the trusted time. Otherwise data is deleted
// by the earlier of the two, until another node confirms the clock, or the node has run for 24 hours.
package trustedtime

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// MaxJump is how far the clock may be from the trusted time without a confirmation. It allows for
	// the time that a normal restart takes.
	MaxJump = time.Hour
	// maxWait is the running time after which an unconfirmed clock is trusted. A single node is never
	// confirmed, but it must delete personal data too.
	maxWait = 24 * time.Hour
	// warningDelay gives the other nodes time to confirm the clock before a warning is logged.
	warningDelay = 5 * time.Second

	updateInterval = time.Second
	saveInterval   = time.Minute
)

// Clock keeps a node's trusted time. It is safe for concurrent use. A nil Clock trusts every time.
type Clock struct {
	path      string
	now       func() time.Time
	log       *slog.Logger
	startedAt time.Time // for its monotonic reading only

	// trustedStart is the trusted time minus the running time, in Unix milliseconds. It is written
	// under mu, and read without it.
	trustedStart atomic.Int64

	mu        sync.Mutex // never held during disk I/O
	jump      *jump      // nil while the clock is trusted
	hasWarned bool
}

// jump is a reading of the clock that waits for a confirmation.
type jump struct {
	start    int64         // the reading minus the running time, in Unix milliseconds
	deadline time.Duration // the running time at which the reading is trusted
	seenAt   time.Duration // the running time at which the jump was noticed
}

// Open reads the trusted time from a data directory. Call it before anything else is created there.
// A new node trusts its clock. A node that has data but no stored time waits for a confirmation.
func Open(dir string, now func() time.Time, log *slog.Logger) *Clock {
	c := &Clock{path: filePath(dir), now: now, log: log, startedAt: time.Now()}
	stored, err := readFile(c.path)
	if err != nil {
		log.Warn("cannot read the time at which this node last ran; the file will be replaced", "error", err)
	}
	if stored.Trusted == 0 && !hasData(dir) {
		stored.Trusted = now().UnixMilli()
	}
	c.trustedStart.Store(stored.Trusted)
	if stored.Unconfirmed != 0 {
		remaining := time.Duration(stored.RemainingMillis) * time.Millisecond
		c.jump = &jump{start: stored.Unconfirmed, deadline: remaining}
	}
	return c
}

func (c *Clock) runningTime() time.Duration { return time.Since(c.startedAt) }

func (c *Clock) trustedTime() int64 { return c.trustedStart.Load() + c.runningTime().Milliseconds() }

// IsTrusted reports whether a reading of the node's clock, in Unix milliseconds, is trusted.
func (c *Clock) IsTrusted(now int64) bool {
	if c == nil {
		return true
	}
	difference := now - c.trustedTime()
	return max(difference, -difference) <= MaxJump.Milliseconds()
}

// DeletionTime returns the time up to which data may be deleted while the clock shows now. It is
// never after now. Both are Unix milliseconds.
func (c *Clock) DeletionTime(now int64) int64 {
	if c.IsTrusted(now) {
		return now
	}
	return min(now, c.trustedTime())
}

// Bounds returns the deletion time, and the latest date that stored data may rightly have. That date
// is after now if the clock was set back. Bounds neither locks nor allocates.
func (c *Clock) Bounds(now int64) (earliest, latest int64) {
	if c == nil {
		return now, now
	}
	return c.DeletionTime(now), max(now, c.trustedTime())
}

// SinceJumpAhead reports whether the clock has jumped ahead without a confirmation, and for how long this
// process has run since then.
func (c *Clock) SinceJumpAhead(now int64) (running time.Duration, hasJumped bool) {
	if c.DeletionTime(now) == now {
		return 0, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.jump == nil { // update has not seen it yet
		return 0, true
	}
	return c.runningTime() - c.jump.seenAt, true
}

// Confirm trusts the node's clock if it is within tolerance of otherTime, which another node's clock
// has just shown.
func (c *Clock) Confirm(otherTime time.Time, tolerance time.Duration) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now().Round(0) // without its monotonic reading, which would hide a jump
	if now.Sub(otherTime).Abs() <= tolerance {
		c.trust(now.UnixMilli())
	}
}

// trust makes now the trusted time. The caller holds c.mu.
func (c *Clock) trust(now int64) {
	c.trustedStart.Store(now - c.runningTime().Milliseconds())
	if c.hasWarned {
		c.log.Info("the clock is trusted again, so old data is deleted as usual")
	}
	c.jump, c.hasWarned = nil, false
}

// update follows small changes of the clock, and counts the running time since a jump.
func (c *Clock) update() {
	c.mu.Lock()
	defer c.mu.Unlock()
	now, running := c.now().UnixMilli(), c.runningTime()
	start := now - running.Milliseconds()
	if c.jump != nil && running >= c.jump.deadline {
		// Trust the reading that has waited, not the clock, which may have jumped again since.
		c.trustedStart.Store(min(c.jump.start, start))
		c.jump = nil
	}
	if c.IsTrusted(now) {
		c.trust(now)
		return
	}
	if c.jump == nil {
		c.jump = &jump{start: start, deadline: running + maxWait, seenAt: running}
		c.hasWarned = false
	}
	c.jump.start = min(c.jump.start, start)
	if deletionTime := c.DeletionTime(now); deletionTime < now && running >= c.jump.seenAt+warningDelay && !c.hasWarned {
		c.warn(now, deletionTime, c.jump.deadline-running)
	}
}

// warn logs that deleting waits. The caller holds c.mu.
func (c *Clock) warn(now, trusted int64, remaining time.Duration) {
	c.hasWarned = true
	reason, lastStored := "the clock is over an hour past the last time that this node stored", formatTime(trusted)
	if trusted < noStoredTime {
		reason, lastStored = "this node has stored no time to compare its clock with", "none"
	}
	c.log.Warn(reason+", and no other node has confirmed the clock. Deleting old data waits for a confirmation, "+
		"or until the node has run for 24 hours. If the clock is wrong, correct it before then",
		"clock", formatTime(now), "stored", lastStored, "deletes_in", remaining.Round(time.Minute))
}

// noStoredTime is the start of 1971, in Unix milliseconds. A node without a stored time counts from
// zero, so its trusted time is earlier than that.
const noStoredTime = int64(365 * 24 * time.Hour / time.Millisecond)

func formatTime(millis int64) string { return time.UnixMilli(millis).UTC().Format(time.RFC3339) }

// Run watches the clock and stores the trusted time, until ctx is done.
func (c *Clock) Run(ctx context.Context) error {
	updates, saves := time.NewTicker(updateInterval), time.NewTicker(saveInterval)
	defer updates.Stop()
	defer saves.Stop()
	isFailing := false
	save := func() {
		c.update()
		err := writeFile(c.path, c.snapshot())
		if err != nil && !isFailing {
			c.log.Warn("cannot store the time; after a restart, deleting old data may wait for a day", "error", err)
		}
		isFailing = err != nil
	}
	for save(); ; {
		select {
		case <-ctx.Done():
			save()
			return nil
		case <-saves.C:
			save()
		case <-updates.C:
			c.update()
		}
	}
}

// snapshot returns the state from which the next process continues.
func (c *Clock) snapshot() storedState {
	c.mu.Lock()
	defer c.mu.Unlock()
	running := c.runningTime()
	stored := storedState{Trusted: c.trustedStart.Load() + running.Milliseconds()}
	if c.jump != nil {
		stored.Unconfirmed = c.jump.start + running.Milliseconds()
		stored.RemainingMillis = (c.jump.deadline - running).Milliseconds()
	}
	return stored
}
