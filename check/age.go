package check

import (
	"math"
	"time"
)

// LastGoodCopy lets checks rely on a view that no leader can confirm at the moment.
type LastGoodCopy struct {
	// ConfirmedAt is when the view was last known to be complete, possibly before a restart. Checks
	// measure their age from it until [Checker.MarkViewComplete] is called.
	ConfirmedAt time.Time
	// MaxAge replaces [Config.MaxAge].
	MaxAge time.Duration
}

// SetLastGoodCopy takes effect with the next check, and nil withdraws the copy. It does not affect
// [Checker.Age]. The caller must not change lastGood afterwards.
func (c *Checker) SetLastGoodCopy(lastGood *LastGoodCopy) { c.lastGood.Store(lastGood) }

// MarkViewComplete records when the view was last known to be complete, meaning that it contained
// everything committed by a leader with a quorum.
func (c *Checker) MarkViewComplete(at time.Time) { c.viewCompleteAt.Store(&at) }

// Age returns the time since the view was known to be complete. If the view has never been
// complete, Age returns the maximum Duration.
func (c *Checker) Age() time.Duration { return ageAt(c.config.Now(), c.viewCompleteAt.Load()) }

// AnswerAge returns the age that a check would report now, and the age beyond which it is stale.
func (c *Checker) AnswerAge() (age, limit time.Duration) {
	completeAt, limit := c.confirmation()
	return ageAt(c.config.Now(), completeAt), limit
}

// confirmation returns the time from which checks measure their age, or nil, and their age limit.
func (c *Checker) confirmation() (completeAt *time.Time, limit time.Duration) {
	completeAt, lastGood := c.viewCompleteAt.Load(), c.lastGood.Load()
	if lastGood == nil {
		return completeAt, c.config.MaxAge
	}
	if completeAt == nil {
		completeAt = &lastGood.ConfirmedAt
	}
	return completeAt, lastGood.MaxAge
}

func (c *Checker) isStaleAt(now time.Time) bool {
	completeAt, limit := c.confirmation()
	return ageAt(now, completeAt) > limit
}

// answerAge is [Checker.AnswerAge] with a cache, because all checks in a batch use the same timestamp.
func (w *workspace) answerAge(now time.Time) (age, limit time.Duration) {
	completeAt, limit := w.checker.confirmation()
	//nolint:staticcheck // unlike Equal, == compares both the wall clock and the monotonic clock
	if now != w.age.now || completeAt != w.age.completeAt || completeAt == nil {
		w.age = cachedAge{now, completeAt, ageAt(now, completeAt)}
	}
	return w.age.value, limit
}

// ageAt measures the age by the monotonic clock and by the wall clock, and returns the larger one.
// The monotonic clock stands still while the machine sleeps, and the wall clock can be set back.
func ageAt(now time.Time, completeAt *time.Time) time.Duration {
	if completeAt == nil {
		return math.MaxInt64
	}
	return max(0, now.Sub(*completeAt), now.Round(0).Sub(completeAt.Round(0)))
}
