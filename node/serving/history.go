package serving

import (
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
)

// readHistory sets the query's History from the request.
func (s *Service) readHistory(scratch *checkScratch) error {
	q, name := &scratch.query, scratch.decoded.history
	q.History = check.History{}
	switch result := outcome.Parse(name); {
	case name == "":
	case name != apiv1.PaidHistory && !result.IsAuthorization():
		return rpcerror.Errorf(problem.Invalid, "history: is not known; use paid, approved, declined or reversed")
	case !q.IsPast || q.IsLookUp || q.Payment.IsRefund:
		return rpcerror.Errorf(problem.Invalid, "history: applies only to a past payment; set past, and neither look_up nor payment.refund")
	case q.Foreign != nil:
		return rpcerror.Errorf(problem.Forbidden, "history: another institution's node counts none of your payments; use your own node")
	case s.config.Decisions != nil:
		q.History = s.config.Decisions.History(&scratch.recorderState, result)
	default:
		q.History = check.History{IsSet: true, Result: result}
	}
	return nil
}

// noteHistory tells the caller what has become of a row of history.
func (s *Service) noteHistory(q *check.Query, response *apiv1.CheckResponse) {
	if !q.History.IsSet {
		return
	}
	if q.History.IsUnstored {
		response.DecisionId, response.HistoryNote = "", apiv1.HistoryUnstored
	}
	switch isKnown, isCovered := q.HistoryState(); {
	case isKnown:
		response.HistoryNote = apiv1.HistoryKnown
		if q.History.IsUnstored && q.History.Result == outcome.Approved { // an outcome may find no decision
			s.checker.Correct(q, risk.Allow, check.Approved)
		}
	case isCovered:
		response.HistoryNote = apiv1.HistoryCovered
	}
}
