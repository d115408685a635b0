package blame

import "github.com/risknet/risknet/risk"

// Report is the strength and the lifetime of a report. Times are Unix milliseconds.
type Report struct {
	Tier          risk.Tier
	MadeAt, Until int64
}

// Replaces reports whether r may take the place of an earlier report. Further frauds never lower or shorten
// a report in force.
func (r Report) Replaces(earlier Report) bool {
	return earlier.Until <= r.MadeAt || r.Tier > earlier.Tier || r.Tier == earlier.Tier && r.Until > earlier.Until
}

// Outranks reports whether r comes from a higher row of the reporting thresholds than other.
func (r Report) Outranks(other Report) bool {
	if r.Tier == other.Tier && r.Tier == NewPayee.Tier() {
		return r.Until-r.MadeAt > week && other.Until-other.MadeAt <= week
	}
	return r.Tier > other.Tier
}
