package decisions

import (
	"bytes"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/outcome"
)

// isSuperseded reports whether an approval of c can be skipped, because that of the payment's last check has the
// same effect. This is the usual case: the checks in the phases pre and in differ in nothing else.
func (r *outcomeReport) isSuperseded(c *stored.Check) bool {
	last, firstAtMs := r.Payment.Last(), r.Payment.First().AtMs
	if r.result != outcome.Approved || c == last || c.AtMs > last.AtMs || len(c.Source.Answer.GetReasons()) > 0 {
		return false
	}
	isFirstOutcomeOf := func(c *stored.Check) bool {
		return isCounted(c) && len(c.Source.Outcomes) == 0 && slices.Contains(r.added, c)
	}
	// The counters use a payment's own time only if that is before its first check.
	isSameTime := min(c.TimeMs, firstAtMs) == min(last.TimeMs, firstAtMs) && c.IsPast == last.IsPast
	isSameAmount := c.Amount == last.Amount && c.Currency == last.Currency
	return isFirstOutcomeOf(c) && isFirstOutcomeOf(last) && isSameTime && isSameAmount && c.Advice == last.Advice &&
		c.Purpose == last.Purpose && slices.EqualFunc(c.Source.Subjects, last.Source.Subjects, isSameSubject)
}

func isSameSubject(a, b *apiv1.Subject) bool {
	return a == b || a.Kind == b.Kind && a.Role == b.Role && slices.EqualFunc(a.Tokens, b.Tokens, func(a, b *apiv1.AskedToken) bool {
		return a.Epoch == b.Epoch && bytes.Equal(a.Token, b.Token)
	})
}
