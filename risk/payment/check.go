package payment

import (
	"cmp"
	"math"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
)

const (
	secondMillis = int64(1000)
	minuteMillis = 60 * secondMillis

	// RepeatWindowMillis is how long after a payment's first check another check can repeat it.
	RepeatWindowMillis = 24 * 60 * minuteMillis
	// PhaseWindowMillis is the same for its first check in phase in.
	PhaseWindowMillis = 7 * RepeatWindowMillis
)

// Check is one risk check, with the outcomes that are stored for it.
type Check[S any] struct {
	// Source is the caller's own data, such as the stored decision.
	Source S

	TransactionID string // empty if it is missing or a placeholder
	Currency      string // see [CurrencyCode]
	Amount        int64  // in minor units
	AtMs          int64  // when the node answered
	TimeMs        int64  // the payment time in the request; may be zero
	Parties       Parties
	Outcomes      []Outcome // oldest first

	Phase    risk.Phase
	Purpose  risk.Purpose
	IsRefund bool
	IsPast   bool // a row of a file of past payments

	IsOnlyFinding   bool // made from a finding, so the amount is unknown and the time is only a date
	HasLostOutcomes bool // its outcomes may have been deleted

	Advice       risk.Advice
	IsAboveLimit bool // the amount exceeds the limit of a matching rule
	IsUnenforced bool // the advice was not binding
}

// Outcome is a result with its time.
type Outcome struct {
	Result outcome.Result
	AtMs   int64
}

// CurrencyCode returns one code for all names of a currency, such as CNY for RMB.
func CurrencyCode(name string) string {
	code, _ := risk.Currencies.Canonical(name)
	return cmp.Or(code, name)
}

// Stops reports whether advice stops a payment.
func Stops(advice risk.Advice) bool { return advice > risk.Observe }

// Refuses reports whether advice rules out a payment at the requested amount.
func Refuses(advice risk.Advice, isAboveLimit bool) bool {
	return advice == risk.Deny || advice == risk.Limit && isAboveLimit
}

// IsPayment reports whether the check is about a pending payment.
func (c *Check[S]) IsPayment() bool {
	return !c.IsRefund && IsCounted(c.Phase, c.Purpose, c.Amount != 0 || c.TransactionID != "")
}

// IsRefused reports whether the check was denied, or was above a limit.
func (c *Check[S]) IsRefused() bool { return Refuses(c.Advice, c.IsAboveLimit) }

// PaidAtMs returns the payment time, or else the time of the check.
func (c *Check[S]) PaidAtMs() int64 { return cmp.Or(c.TimeMs, c.AtMs) }

// IsRowOf reports whether c, a row of a file of past payments, is about the payment of an earlier check.
// A row without a time matches any time.
func (c *Check[S]) IsRowOf(earlier *Check[S]) bool {
	if c.TimeMs != 0 && distance(c.TimeMs, earlier.PaidAtMs()) >= RepeatWindowMillis || c.isOtherRefund(earlier) {
		return false
	}
	return c.TransactionID == earlier.TransactionID && c.Amount == earlier.Amount && c.Currency == earlier.Currency &&
		!c.Parties.Differ(earlier.Parties)
}

// groupingOrder puts a record that was made from a finding last, so that it can join any check of its payment.
func (c *Check[S]) groupingOrder() int64 {
	if c.IsOnlyFinding {
		return math.MaxInt64
	}
	return c.AtMs
}

// eventMs returns the time with which the time of an outcome is compared.
func (c *Check[S]) eventMs() int64 {
	if c.IsPast {
		return min(c.PaidAtMs(), c.AtMs)
	}
	return c.AtMs
}

// Follows reports whether the check was certainly made after an outcome.
func (c *Check[S]) Follows(o Outcome) bool { return c.eventMs() > o.latestMs() }

// isWithin compares the payment times if both checks have one, and otherwise accepts either time.
// A row of a file without a time matches any.
func (c *Check[S]) isWithin(millis int64, other *Check[S]) bool {
	if c.IsPast && c.TimeMs == 0 || distance(c.PaidAtMs(), other.PaidAtMs()) <= millis {
		return true
	}
	return (c.TimeMs == 0 || other.TimeMs == 0) && distance(c.AtMs, other.AtMs) <= millis
}

// isBlank reports whether the payer had yet to enter the amount.
func (c *Check[S]) isBlank() bool { return c.Amount == 0 && c.Currency == "" }

func (c *Check[S]) has(o Outcome) bool { return slices.Contains(c.Outcomes, o) }

func (c *Check[S]) hasAuthorization() bool {
	return slices.ContainsFunc(c.Outcomes, Outcome.isAuthorization)
}

func (o Outcome) isAuthorization() bool { return o.Result.IsAuthorization() }

// latestMs returns the latest moment at which the outcome can have happened. Many systems truncate
// their times to seconds.
func (o Outcome) latestMs() int64 {
	if o.AtMs%secondMillis == 0 {
		return o.AtMs + secondMillis - 1
	}
	return o.AtMs
}

// IsCopyOf reports whether two stored outcomes can come from one report. If the report had no time,
// each node has stamped its own copy.
func (o Outcome) IsCopyOf(other Outcome) bool {
	return o.Result == other.Result && distance(o.AtMs, other.AtMs) < secondMillis
}

func distance(a, b int64) int64 { return max(a-b, b-a) }
