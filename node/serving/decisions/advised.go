package decisions

import (
	"bytes"
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// VisitAdvised calls visit for an institution's answers that are stricter than "allow", newest
// first. It reads them from the Advised log. It covers the interval [from, to) in Unix
// milliseconds, and stops when visit returns false. The decisions' Outcomes are not filled in.
func (a *Archive) VisitAdvised(ctx context.Context, institution string, from, to int64, visit func(*apiv1.Decision) bool) error {
	institutionBytes := []byte(institution)
	return a.logs.Advised.Scan(ctx, from, to, func(_ string, _ int64, record []byte) bool {
		if !bytes.Contains(record, institutionBytes) {
			return true
		}
		d := a.decodeDecision(record)
		return d == nil || d.Institution != institution || visit(d)
	})
}
