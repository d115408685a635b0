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
	return q.Foreign == nil && c.isOwnInstitution(q.Institution)
}

func (c *Checker) isOwnInstitution(name string) bool {
	own := c.config.Institution
	return name == own || name == "" || own == ""
}
