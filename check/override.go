package check

import (
	"fmt"

	"github.com/risknet/risknet/risk"
)

// Override is an institution's own temporary exception for one token. Its advice replaces the
// advice from the subject's listings, and the listings are hidden from the rules. However, the
// listings still apply if one comes from an authority and is strong enough for deny. An override
// may be stricter than the listings, and it also applies to an unlisted subject.
type Override struct {
	Kind    risk.Kind
	Token   risk.Token
	Advice  risk.Advice
	Expires int64 // Unix milliseconds; required
	Comment string
}

// SetOverrides replaces all exceptions. If two exceptions have the same key, the stricter one is
// used.
func (c *Checker) SetOverrides(list []Override) error {
	changes := make([]ExceptionChange, len(list))
	for i, o := range list {
		switch {
		case !o.Kind.Valid():
			return fmt.Errorf("overrides[%d].kind: %s is not known", i, o.Kind)
		case !o.Advice.Valid():
			return fmt.Errorf("overrides[%d].advice: %s is not a valid advice; use a value from allow to deny", i, o.Advice)
		case o.Expires <= 0:
			return fmt.Errorf("overrides[%d].expires: is missing; every exception needs an expiry time", i)
		}
		changes[i] = ExceptionChange{Tokens: []risk.Token{o.Token},
			Exception: Exception{Kind: o.Kind, Advice: o.Advice, Expires: o.Expires, Comment: o.Comment, Keep: o.Expires}}
	}
	set, _ := c.EmptyExceptions().With(0, changes)
	c.SetExceptions(set)
	return nil
}

// EmptyExceptions returns an empty set of exceptions. The set, and any set derived from it, may be
// used only with this checker.
func (c *Checker) EmptyExceptions() *Exceptions { return &Exceptions{hasher: c.hasher} }

// noExceptions is the empty set, which is used for checks from other institutions.
var noExceptions Exceptions

// SetExceptions replaces the set of exceptions. It takes effect with the next check.
func (c *Checker) SetExceptions(set *Exceptions) {
	c.updateView(func(v *View) bool {
		v.exceptions = set
		return true
	})
}

// exceptionsApplyTo reports whether a query comes from the institution that made the exceptions.
func (c *Checker) exceptionsApplyTo(q *Query) bool {
	own := c.config.Institution
	return q.Foreign == nil && (q.Institution == own || q.Institution == "" || own == "")
}
