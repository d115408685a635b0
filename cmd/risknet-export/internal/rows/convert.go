package rows

import (
	"cmp"
	"encoding/hex"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Batch has the rows of one page of a feed.
type Batch struct {
	Decisions []Decision
	Outcomes  []Outcome
}

// Of returns the rows of a page. No list or map in them is nil, so that JSON has no null in its place.
func Of(page *apiv1.ReadFeedResponse) Batch {
	batch := Batch{make([]Decision, len(page.Decisions)), make([]Outcome, len(page.Outcomes))}
	for i, d := range page.Decisions {
		batch.Decisions[i] = decisionOf(d)
	}
	for i, fed := range page.Outcomes {
		o := fed.GetOutcome()
		batch.Outcomes[i] = Outcome{
			ID: fed.Id, RecordedAt: timeOf(fed.RecordedAtMs), Time: timeOf(o.GetAtMs()), Node: page.Node,
			DecisionID: o.GetDecisionId(), TransactionID: o.GetTransactionId(), Result: o.GetResult(),
		}
	}
	return batch
}

func timeOf(millis int64) time.Time { return time.UnixMilli(millis).UTC() }

func decisionOf(d *apiv1.Decision) Decision {
	payment, answer := d.GetPayment(), d.GetAnswer()
	row := Decision{
		ID: d.Id, Time: timeOf(d.AtMs), Node: d.Node, Program: d.Program, TraceID: d.TraceId,

		TransactionID: payment.GetTransactionId(), Amount: payment.GetAmount(), Currency: payment.GetCurrency(),
		Channel: payment.GetChannel(), Scene: payment.GetScene(), MCC: payment.GetMcc(),
		Country: payment.GetCountry(), PayerCountry: payment.GetPayerCountry(),
		Phase: payment.GetPhase(), Purpose: payment.GetPurpose(), Refund: payment.GetRefund(),

		Advice: answer.GetAdvice(), NetworkAdvice: cmp.Or(answer.GetNetworkAdvice(), answer.GetAdvice()),
		Settlement: answer.GetSettlement(), Enforced: !answer.GetUnenforced(), Stale: answer.GetStale(),
		RulesVersion: int64(answer.GetRulesVersion()), OwnRuleSet: answer.GetOwnRules(),
		Reporters: int32(answer.GetReporters()), ShadowRules: append([]string{}, answer.GetShadow()...),

		Rules: []string{}, RiskCodes: []int32{}, Facts: d.OwnFacts, Counters: d.CounterValues(), Subjects: make([]Subject, 0, len(d.Subjects)),
	}
	if at := payment.GetTimeMs(); at != 0 {
		row.PaymentTime = new(timeOf(at))
	}
	if row.Facts == nil {
		row.Facts = map[string]string{}
	}
	row.addReasons(answer.GetReasons())
	for _, s := range d.Subjects {
		row.addSubject(s)
	}
	return row
}

// addReasons leaves out the ids of listings. Beside a token, they would outlive an erasure.
func (row *Decision) addReasons(reasons []*apiv1.Reason) {
	var strictest risk.Advice
	for _, r := range reasons {
		if r.Rule != "" {
			row.Rules = appendOnce(row.Rules, r.Rule)
			continue
		}
		row.RiskCodes = appendOnce(row.RiskCodes, int32(r.Code))
		if advice, err := risk.ParseAdvice(r.AdviceBeforeVerification()); err == nil && advice > strictest {
			strictest, row.ListingAdvice = advice, advice.String()
		}
	}
}

func appendOnce[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

// addSubject adds the first token of the subject's own kind under each key. The later ones stand for other
// spellings and wider ranges, and would count the payment again in a sum.
func (row *Decision) addSubject(s *apiv1.Subject) {
	first := len(row.Subjects)
	for _, t := range s.Tokens {
		hasEpoch := slices.ContainsFunc(row.Subjects[first:], func(added Subject) bool { return added.Epoch == int32(t.Epoch) })
		if hasEpoch || t.Kind != "" && t.Kind != s.Kind {
			continue
		}
		row.Subjects = append(row.Subjects, Subject{
			Role: s.Role, Kind: s.Kind, Epoch: int32(t.Epoch),
			Token: hex.EncodeToString(t.Token), Prefix: int32(t.Scope.GetLength()),
		})
	}
	if len(row.Subjects) == first {
		row.Subjects = append(row.Subjects, Subject{Role: s.Role, Kind: s.Kind})
	}
}
