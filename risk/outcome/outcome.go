// Package outcome defines the results that an institution reports for a payment, and their precedence.
// It is separate from package payment so that api/v1 can use it without further dependencies.
package outcome

import "slices"

// Result is an authorization result or a later finding.
type Result uint8

// Approved, Declined and Reversed are authorization results. All others are findings.
const (
	None Result = iota
	Approved
	Declined
	// Reversed cancels a payment before its settlement, also an approved one. It is final.
	Reversed
	ChargedBack
	ConfirmedFraud
	ConfirmedGood
	// DisputeWon ends a chargeback. It says nothing about fraud, so the finding before that chargeback holds again.
	DisputeWon
)

var names = [...]string{"", "approved", "declined", "reversed", "charged_back", "confirmed_fraud", "confirmed_good", "dispute_won"}

// Names returns the API names of all results.
func Names() []string { return slices.Clone(names[1:]) }

// Parse returns the result with the given API name, or None.
func Parse(name string) Result { return Result(max(0, slices.Index(names[:], name))) }

// String returns the API name, which is empty for None.
func (r Result) String() string { return names[r] }

// IsAuthorization reports whether r is Approved, Declined or Reversed.
func (r Result) IsAuthorization() bool { return Approved <= r && r <= Reversed }

// IsFinding reports whether r is a step of a dispute, or the result of an investigation.
func (r Result) IsFinding() bool { return r >= ChargedBack }

// IsFraud reports whether r counts as fraud in counters and statistics. A chargeback does, but only
// ConfirmedFraud is enough evidence to report a payee or to change a habit.
func (r Result) IsFraud() bool { return r == ChargedBack || r == ConfirmedFraud }

// IsDisputeStep reports whether r is ChargedBack or DisputeWon.
func (r Result) IsDisputeStep() bool { return r == ChargedBack || r == DisputeWon }

// Standing is what a payment's outcomes say so far. O is the caller's type of outcome.
type Standing[O any] struct {
	Finding O      // zero if there is none; never a DisputeWon
	Dispute Result // its last step

	confirmation O
	confirmed    Result
}

// Add applies the next outcome in the order of time. A chargeback is the usual consequence of a fraud, so it does not
// replace the confirmation.
func (s *Standing[O]) Add(o O, r Result) {
	switch {
	case r == ChargedBack && s.confirmed != ConfirmedFraud:
		s.Finding, s.Dispute = o, r
	case r.IsDisputeStep():
		s.Finding, s.Dispute = s.confirmation, r
	case r.IsFinding():
		s.Finding, s.confirmation, s.confirmed = o, o, r
	}
}
