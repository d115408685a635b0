package check

import "github.com/risknet/risknet/risk"

// tokenException is an [Exception] for a single token.
type tokenException struct {
	Kind    risk.Kind
	Token   risk.Token
	Advice  risk.Advice
	Expires int64 // Unix milliseconds
	Comment string
}

// setTokenExceptions replaces all exceptions.
func (c *Checker) setTokenExceptions(list []tokenException) {
	changes := make([]ExceptionChange, len(list))
	for i, e := range list {
		changes[i] = ExceptionChange{
			Tokens:    []risk.Token{e.Token},
			Exception: Exception{Kind: e.Kind, Advice: e.Advice, Expires: e.Expires, Comment: e.Comment, Keep: e.Expires},
		}
	}
	set, _ := c.EmptyExceptions().With(0, changes)
	c.SetExceptions(set)
}
