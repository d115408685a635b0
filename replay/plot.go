package replay

import "github.com/risknet/risknet/internal/backtest/summary"

// Plot draws what each policy catches against what it stops, as SVG or PNG by the
// file's name.
func (r *Result) Plot(path string) error {
	return summary.Chart{Payments: r.Payments, Frauds: r.Total(), Policies: summary.Policies(true), Tallies: r.Policies}.Save(path)
}
