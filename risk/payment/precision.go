package payment

// MinFindings is the number of findings below which a precision is too noisy to show.
const MinFindings = 20

// Precision is the share of fraud among a rule's payments that have a finding.
type Precision struct {
	Frauds uint64 // payments that were confirmed as fraud or charged back
	Good   uint64 // payments that were confirmed as good
}

// Findings returns the number of payments with a finding.
func (p Precision) Findings() uint64 { return p.Frauds + p.Good }

// Share returns the precision, from 0 to 1. ok is false below [MinFindings].
func (p Precision) Share() (share float64, ok bool) {
	if p.Findings() < MinFindings {
		return 0, false
	}
	return float64(p.Frauds) / float64(p.Findings()), true
}
