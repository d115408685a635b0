package check

import (
	"fmt"
	"hash/maphash"
	"time"

	"github.com/risknet/risknet/risk"
)

// Config has an institution's settings for its own answers. The zero value is ready to use.
type Config struct {
	// Seed is the secret of the fingerprints. It must not leave the process or outlive it. Zero
	// means a new random one.
	Seed maphash.Seed

	// Self is the reporting id of this node's institution, for rules about its own listings. Zero
	// means none.
	Self risk.ID

	// Dynamics has the payments that this node has counted, for rules that read counts. Nil means
	// that none are counted.
	Dynamics *VelocityCounters

	// Members is the size of the cache of listed tokens for [Checker.Member]. A token takes about
	// 20 bytes. Zero means no cache.
	Members int

	// Nobody reports whether a value names nobody in particular, such as a placeholder. Listings of
	// such a value by members do not count, and a payer's identity check does not have to cover it.
	// Nobody is called only in these two cases, and returns a note for the answer. Nil means that
	// all values name somebody.
	Nobody func(q *Query, subject int, asked *risk.TokenLookup) (note Note, nobody bool)

	// Products returns the products that the payee's acquirer may use at a time, for rules that
	// read them. Nil means that no acquirer may use any.
	Products func(q *Query, now int64) Products

	// OnFirstDayPayment is called for each payment of this node's own institution on the first day of a rule
	// set, on the goroutine of the check. It must return at once. It is not called for lookups, or
	// in the phase post. Nil means that rule sets are not compared with former ones.
	OnFirstDayPayment func(*FirstDayPayment)

	// Now is this node's clock. Listings are checked at this time, but never before the network's
	// time. So neither a caller's clock nor a slow clock of this node can hide a listing, such as
	// behind an exception that has ended. Nil means the system's clock.
	Now func() time.Time

	// MaxAge is the age from which a view is stale. The age counts from the last time when the view
	// was known to be complete; see [Checker.MarkViewComplete]. Zero means 30 s.
	MaxAge time.Duration
	// StaleAdvice is the least advice for an answer from a stale view. Its reason is "stale". Zero
	// means step_up.
	StaleAdvice risk.Advice
	// DamageAdvice is the least advice if a listing cannot be read, or if no rule set can run
	// although there is one. It must be stricter than allow. Zero means deny.
	DamageAdvice risk.Advice

	// RecentKeys is the number of changes after which the filter is built again. Zero means 65,536,
	// or a 64th of the keys in the filter if that is more.
	RecentKeys int
	// RetryAfter is the pause after a failed build. Zero means 10 s.
	RetryAfter time.Duration

	// Room returns an error if there is not enough memory for the filter of a new state with so
	// many keys. The error is wrapped in a *BuildError. Nil means that there is always enough.
	Room func(keys int) error

	// Known reports whether this institution uses a word in a field of its payments, such as
	// payment.channel. It is called for words that are neither documented nor in a rule. Nil means
	// that the institution has no such words.
	Known func(field, word string) bool
	// Noted is called with the field of each unknown word, on the goroutine of the check. It may be
	// nil, because the answer names the word too.
	Noted func(field string)

	// Alarm gets a *DamageError, *RulesError or *BuildError. It must return at once, because it may
	// be called on the goroutine of a payment. It may be nil, because the counters show these
	// errors too.
	Alarm func(error)
}

const minRecentKeys = 65_536

func (c *Config) complete() error {
	if c.Seed == (maphash.Seed{}) {
		c.Seed = maphash.MakeSeed()
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.MaxAge == 0 {
		c.MaxAge = 30 * time.Second
	}
	if c.RetryAfter == 0 {
		c.RetryAfter = 10 * time.Second
	}
	if c.StaleAdvice == 0 {
		c.StaleAdvice = risk.StepUp
	}
	if c.DamageAdvice == 0 {
		c.DamageAdvice = risk.Deny
	}
	if c.Noted == nil {
		c.Noted = func(string) {}
	}
	if c.Alarm == nil {
		c.Alarm = func(error) {}
	}
	switch {
	case c.MaxAge < 0:
		return fmt.Errorf("max_age: is %v; give a positive duration", c.MaxAge)
	case c.RetryAfter < 0:
		return fmt.Errorf("retry_after: is %v; give a positive duration", c.RetryAfter)
	case c.RecentKeys < 0:
		return fmt.Errorf("recent_keys: is %d; give a positive number", c.RecentKeys)
	case !c.StaleAdvice.Valid():
		return fmt.Errorf("stale_advice: %s is no advice; use one of allow … deny", c.StaleAdvice)
	case !c.DamageAdvice.Valid() || c.DamageAdvice == risk.Allow:
		return fmt.Errorf("damage_advice: %s would let a listed subject pass; use one of observe … deny", c.DamageAdvice)
	}
	return nil
}

// recentKeys returns the number of changes after which a filter with so many keys is built again.
func (c *Config) recentKeys(base int) int {
	if c.RecentKeys > 0 {
		return c.RecentKeys
	}
	return max(minRecentKeys, base/64)
}
