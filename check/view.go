package check

import (
	"context"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// View is one state of the network, from which a node answers checks. It is immutable, so any
// goroutine may keep it.
type View struct {
	Version uint64    // the Source's number for this state
	Head    risk.Head // of the ledger
	Time    int64     // the network's time, in Unix milliseconds

	RulesVersion   uint32         // the active rule set; 0 for none
	Program        *rules.Program // of the newest rule set that compiles; nil for none
	ProgramVersion uint32         // of Program; not RulesVersion if that does not compile

	rules       *activeRules          // the rule sets that run
	protocol    uint32                // the protocol in force
	policy      *risk.Policy          // how reports are weighed
	protections *risk.ProtectionIndex // the subjects under protection
	source      Source                // nil until there is a state
	generation  uint64                // number of replaced states; see Reset
	step        uint64                // of the last batch or reset; see members
	filter      filter
	exceptions  *Exceptions   // the institution's own
	identities  *Exceptions   // identity checks of payers; see identity.go
	next        chan struct{} // closed when a newer view is in place
}

// Policy returns the policy by which reports are weighed in this view.
func (v *View) Policy() *risk.Policy { return v.policy }

// Exceptions returns the institution's own exceptions.
func (v *View) Exceptions() *Exceptions {
	if v.exceptions == nil {
		return &noExceptions
	}
	return v.exceptions
}

// Load returns the newest view.
func (c *Checker) Load() *View { return c.view.Load() }

// IsUnlisted reports whether a token has no listings in a version. true is certain. false may also mean
// that the newest view has another version.
func (c *Checker) IsUnlisted(version uint64, k Key) bool {
	v := c.Load()
	if v.Version != version || v.source == nil {
		return false
	}
	known, _ := v.filter.lookup(c.hasher.fingerprint(k), k)
	return known != hit
}

// ListingChecksum returns the sum over a token's listings in a version. It returns false if the sum is not
// known.
func (c *Checker) ListingChecksum(version uint64, k Key) (ListingChecksum, bool) {
	v := c.Load()
	if v.Version != version || v.source == nil {
		return 0, false
	}
	known, sum := v.filter.lookup(c.hasher.fingerprint(k), k)
	return sum, known == hit && sum != 0
}

// Wait waits until a view has at least size leaves, and returns it.
func (c *Checker) Wait(ctx context.Context, size uint64) (*View, error) {
	for {
		v := c.Load()
		if v.Head.Size >= size {
			return v, nil
		}
		select {
		case <-v.next:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// change replaces the newest view. edit gets a copy to change. If another goroutine replaces the
// view meanwhile, edit is called again. If edit returns false, the view stays, and change returns
// false.
func (c *Checker) change(edit func(next *View) bool) bool {
	for {
		old := c.view.Load()
		next := *old
		if !edit(&next) {
			return false
		}
		next.next = make(chan struct{})
		if c.view.CompareAndSwap(old, &next) {
			close(old.next)
			return true
		}
	}
}
