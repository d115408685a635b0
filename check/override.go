package check

import (
	"fmt"

	"github.com/risknet/risknet/risk"
)

// Override is an institution's own exception for one token, until it expires. Its advice replaces
// the advice of the subject's listings, and rules do not see these listings. It has no such effect
// if an authority's listing allows the advice deny. The advice can be stricter than the advice of
// the listings, and it also counts if there are no listings.
type Override struct {
	Kind    risk.Kind
	Token   risk.Token
	Advice  risk.Advice
	Expires int64 // Unix milliseconds; each exception must end
	Comment string
}

// SetOverrides replaces all exceptions. If two exceptions have the same key, the one with the
// stricter advice counts.
func (c *Checker) SetOverrides(list []Override) error {
	changes := make([]ExceptionChange, len(list))
	for i, o := range list {
		switch {
		case !o.Kind.Valid():
			return fmt.Errorf("overrides[%d].kind: %s is not known", i, o.Kind)
		case !o.Advice.Valid():
			return fmt.Errorf("overrides[%d].advice: %s is no advice; use one of allow … deny", i, o.Advice)
		case o.Expires <= 0:
			return fmt.Errorf("overrides[%d].expires: is missing; an exception must end", i)
		}
		changes[i] = ExceptionChange{Tokens: []risk.Token{o.Token},
			Exception: Exception{Kind: o.Kind, Advice: o.Advice, Expires: o.Expires, Comment: o.Comment, Keep: o.Expires}}
	}
	set, _ := c.EmptyExceptions().With(0, changes)
	c.SetExceptions(set)
	return nil
}

// EmptyExceptions returns an empty set. Only this checker can use it, and the sets that are made from
// it.
func (c *Checker) EmptyExceptions() *Exceptions { return &Exceptions{hasher: c.hasher} }

// noExceptions is the set for checks by other institutions.
var noExceptions Exceptions

// SetExceptions replaces the set of exceptions. It takes effect with the next check.
func (c *Checker) SetExceptions(set *Exceptions) {
	c.change(func(v *View) bool {
		v.exceptions = set
		return true
	})
}
