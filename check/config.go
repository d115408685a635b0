package check

import (
	"fmt"
	"hash/maphash"
	"time"

	"github.com/risknet/risknet/risk"
)

// Config holds an institution's settings for answering checks. The zero value is ready to use.
type Config struct {
	// Seed is the secret used to hash tokens into fingerprints. It must never be shared or stored.
	// Zero selects a random seed.
	Seed maphash.Seed

	// Self is the reporter id of this node's institution. Rules use it to recognize the institution's
	// own listings. Zero means none.
	Self risk.ID

	// Guests holds the reporter ids of the other institutions that use this node as their own, by
	// name. For a guest's query, its id takes the place of Self.
	Guests map[string]risk.ID

	// Institution is the name of this node's institution. Its exceptions do not apply to a query that
	// names another institution. Empty means that no query is compared with it.
	Institution string

	// Dynamics holds this node's payment counters (the "transaction dynamics"), which rules can read.
	// Nil disables counting.
	Dynamics *VelocityCounters

	// Members is positive if [Checker.Member] will be used. [Checker.Warm] then loads the membership
	// expiry of all listed tokens. The number itself has no effect.
	Members int

	// The Nobody function reports whether a value is a placeholder that identifies nobody, such as
	// "unknown". It also returns a note for the answer. Listings that members report for a
	// placeholder are ignored, and a payer's identity check need not cover a placeholder. The function
	// is called only for these two decisions. Nil means that there are no placeholders.
	Nobody func(q *Query, subject int, asked *risk.TokenLookup) (note Note, nobody bool)

	// IsPlaceholder recognizes a placeholder without [Subject.IsPlaceholder], as in a decision that an
	// earlier release has stored. Unlike Nobody, it is called in most checks, so it must be fast. It may
	// be nil.
	IsPlaceholder func(q *Query, subject int) bool

	// Products returns the products that the payee's acquirer may use at time now. Rules can read the
	// result. Nil means that no acquirer may use any.
	Products func(q *Query, now int64) Products

	// OnFirstDayPayment is called for each of this institution's payments during a rule set's first
	// day. It runs on the check's goroutine and must not block. It is not called for lookups or in
	// the "post" phase. Nil means that rule sets are not compared with former ones.
	OnFirstDayPayment func(*FirstDayPayment)

	// Now is this node's clock. Checks use the later of this time and the network's time. This
	// prevents a slow clock on the caller or the node from hiding a listing, for example by keeping
	// an expired exception in force. Nil means the system's clock.
	Now func() time.Time

	// MaxAge is the age beyond which a view is stale. The age is the time since the view was last
	// known to be complete; see [Checker.MarkViewComplete]. Zero means 30 s.
	MaxAge time.Duration
	// StaleAdvice is the minimum advice for an answer from a stale view. The answer includes the
	// reason "stale". Zero means step_up.
	StaleAdvice risk.Advice
	// DamageAdvice is the minimum advice if a listing cannot be read, or if a rule set is active but
	// no set compiles. It must be stricter than allow. Zero means deny.
	DamageAdvice risk.Advice

	// RecentKeys is how many recently changed keys trigger a rebuild of the filter. Zero means 65,536
	// or 1/64 of the keys in the filter, whichever is larger.
	RecentKeys int
	// RetryAfter is the pause after a failed build. Zero means 10 s.
	RetryAfter time.Duration

	// The Room function returns an error if memory has no room to build a new state's filter with the
	// given number of keys. The error is wrapped in a *BuildError. Nil means that there is always
	// enough.
	Room func(keys int) error

	// The Known function reports whether this institution has declared word as a custom value for a
	// payment field, such as payment.channel. It is called for values that are not documented and do
	// not appear in any rule. Nil means that there are no custom values.
	Known func(field, word string) bool
	// The Noted function is notified of each field with an unrecognized value. It runs on the check's
	// goroutine. It may be nil, because the answer also reports the value.
	Noted func(field string)

	// Alarm is called with a *DamageError, *RulesError or *BuildError. It must not block, because it
	// may run on a check's goroutine. It may be nil, because the counters show these errors too.
	Alarm func(error)
}

const minRecentKeys = 65_536

func (c *Config) applyDefaultsAndValidate() error {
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
		return fmt.Errorf("max_age: %v is negative; use a positive duration", c.MaxAge)
	case c.RetryAfter < 0:
		return fmt.Errorf("retry_after: %v is negative; use a positive duration", c.RetryAfter)
	case c.RecentKeys < 0:
		return fmt.Errorf("recent_keys: %d is negative; use a positive number", c.RecentKeys)
	case !c.StaleAdvice.Valid():
		return fmt.Errorf("stale_advice: %s is not valid advice; use a value from allow to deny", c.StaleAdvice)
	case !c.DamageAdvice.Valid() || c.DamageAdvice == risk.Allow:
		return fmt.Errorf("damage_advice: %s would let a listed subject pass; use a value from observe to deny", c.DamageAdvice)
	}
	return nil
}

// recentKeys returns the number of changes that triggers a rebuild. base is the number of keys in
// the filter.
func (c *Config) recentKeys(base int) int {
	if c.RecentKeys > 0 {
		return c.RecentKeys
	}
	return max(minRecentKeys, base/64)
}
