package decisions

import (
	"bytes"
	"cmp"
	"math"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk/outcome"
)

// loadPercent of a log's space can be filled by a load. The rest is for the live checks that arrive meanwhile.
const loadPercent = 90

// historyMark ends the record of a row of history. It is field 21, with the value 1.
const historyMark = "\xa8\x01\x01"

// MayBeHistory is a quick test of a check's record, which is true for every row of history.
func MayBeHistory(record []byte) bool { return bytes.HasSuffix(record, []byte(historyMark)) }

// History describes a row of loaded history with this result. The row is not stored if it would displace other records.
func (r *Recorder) History(req *RequestState, result outcome.Result) check.History {
	if !req.history.IsSet {
		req.history = check.History{IsSet: true, KeptFrom: math.MaxInt64, IsUnstored: true}
		if r.IsEnabled() {
			req.history.KeptFrom = max(r.logs.Allowed.CompleteSince(), r.logs.Advised.CompleteSince())
			req.history.IsUnstored = !hasRoom(r.logs.Allowed) || !hasRoom(r.logs.Outcomes)
		}
		req.history.KeptFrom = min(req.history.KeptFrom, req.now.UnixMilli())
	}
	req.history.Result = result
	return req.history
}

func hasRoom(log *recordlog.Log) bool {
	s := log.Stats()
	return !s.IsCapped && (s.FullBytes <= 0 || s.Bytes < s.FullBytes/100*loadPercent)
}

// recordHistory stores the result of a row as its outcome, which the counters have already. That needs no search, unless
// the payment was known.
func (r *Recorder) recordHistory(req *RequestState, caller *identity.Identity, q *check.Query, id ID) {
	if q.History.Result == outcome.None {
		return
	}
	if isKnown, _ := q.HistoryState(); isKnown {
		return
	}
	paidAt := min(cmp.Or(q.Payment.Time, req.nowMillis), req.nowMillis)
	o := apiv1.PaymentOutcome{
		DecisionId: q.DecisionID, TransactionId: truncate(q.Payment.TransactionID), Result: q.History.Result.String(), AtMs: paidAt, PaidFromMs: paidAt,
	}
	if record, err := checklog.EncodeOutcome(&o, caller.Institution, false); err == nil {
		r.logs.Outcomes.Append(req.nowMillis, [2]uint64{id.Key(), resultKey(o.Result)}, record)
	}
}
