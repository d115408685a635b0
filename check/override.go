package check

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
