// Package outcome defines the results that an institution reports for a payment, and their precedence.
// It is separate from package payment so that api/v1 can use it without further dependencies.
package outcome

import "slices"

// Result is an authorization result or a later finding.
type Result uint8

// Approved and Declined are authorization results. The last three are findings.
const (
	None Result = iota
	Approved
	Declined
	ChargedBack
	ConfirmedFraud
	ConfirmedGood
)

var names = [...]string{"", "approved", "declined", "charged_back", "confirmed_fraud", "confirmed_good"}

// Names returns the API names of all results.
func Names() []string { return slices.Clone(names[1:]) }

// Parse returns the result with the given API name, or None.
func Parse(name string) Result { return Result(max(0, slices.Index(names[:], name))) }

// String returns the API name, which is empty for None.
func (r Result) String() string { return names[r] }

// IsAuthorization reports whether r is Approved or Declined.
func (r Result) IsAuthorization() bool { return r == Approved || r == Declined }

// IsFinding reports whether r is a chargeback or the result of an investigation.
func (r Result) IsFinding() bool { return r >= ChargedBack }

// IsFraud reports whether r counts as fraud in counters and statistics. A chargeback does, but only
// ConfirmedFraud is enough evidence to report a payee or to change a habit.
func (r Result) IsFraud() bool { return r == ChargedBack || r == ConfirmedFraud }

// Replaces reports whether r becomes the finding of a payment whose finding so far is earlier.
// A chargeback is the usual consequence of a fraud, so it does not replace the confirmation.
func (r Result) Replaces(earlier Result) bool {
	return r.IsFinding() && (r != ChargedBack || earlier != ConfirmedFraud)
}
