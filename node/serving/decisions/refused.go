package decisions

import (
	"bytes"
	"cmp"
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/risk"
)

// WalkAdvised is like [Archive.Walk], but reads only the Advised log, which holds the answers
// stricter than "allow". It passes each answer to the visitor w.See. It never calls w.More, the
// callback that can end a walk early. It returns the time of the oldest answer, or w.To if there was none.
func (a *Archive) WalkAdvised(ctx context.Context, w *Walk) (since int64, err error) {
	since = w.To
	err = a.walkLog(ctx, w, a.logs.Advised, nil, func(d *apiv1.Decision) error {
		since = min(since, d.AtMs)
		return w.See(d)
	})
	return since, err
}

// WalkVerifiedPayers calls w.See for each answer whose payer had passed an identity check. It
// searches the Allowed and Advised logs, and ignores w.More.
func (a *Archive) WalkVerifiedPayers(ctx context.Context, w *Walk) error {
	reason := []byte(risk.ReasonIdentity)
	return cmp.Or(a.walkLog(ctx, w, a.logs.Allowed, reason, w.See), a.walkLog(ctx, w, a.logs.Advised, reason, w.See))
}

// walkLog calls visit for the institution's answers in a log, newest first. It skips records that
// do not contain substring.
func (a *Archive) walkLog(ctx context.Context, w *Walk, log *recordlog.Log, substring []byte, visit func(*apiv1.Decision) error) error {
	institution := []byte(w.Institution)
	var visitErr error
	err := log.Scan(ctx, w.From, w.To, func(_ string, _ int64, record []byte) bool {
		if !isDecision(record) || !bytes.Contains(record, substring) {
			return true
		}
		var d *apiv1.Decision
		if bytes.Contains(record, institution) {
			d = a.decodeDecision(record)
		}
		if d.GetInstitution() != w.Institution {
			w.sawOtherInstitution = true
			return true
		}
		visitErr = visit(d)
		return visitErr == nil
	})
	return cmp.Or(visitErr, err)
}
