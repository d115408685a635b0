package decisions

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment/counted"
	"github.com/risknet/risknet/risk"
)

// A payment can be checked several times, and at several nodes. A finding is stored with single answers,
// and may reach them on different days. But it must change the payer's habit only once. So this file
// compares a new finding with the findings of all answers about the payment.

// TransactionOfFinding returns the transaction id of the answer that a finding names by its decision id.
// It returns "" for other outcomes, and if this node does not have the answer.
func (a *Archive) TransactionOfFinding(ctx context.Context, o *apiv1.PaymentOutcome, institution string) string {
	id, err := ParseID(o.DecisionId)
	if err != nil || apiv1.IsAuthorizationResult(o.Result) {
		return ""
	}
	d, _ := a.findByID(ctx, id, institution) // recording the outcome reports the error
	return d.GetPayment().GetTransactionId()
}

// reportPaymentFinding calls OnPaymentFinding. recorded holds the answers to which the finding o was
// attached, with their earlier outcomes. peerAnswers holds the other nodes' answers with the same
// transaction id.
func (a *Archive) reportPaymentFinding(ctx context.Context, recorded, peerAnswers []*apiv1.Decision, o *apiv1.PaymentOutcome) {
	if a.OnPaymentFinding == nil && a.OnReport == nil || apiv1.IsAuthorizationResult(o.Result) {
		return
	}
	recorded = filterAnswers(recorded, isCountedPayment)
	if len(recorded) == 0 {
		return
	}
	lastRecorded := slices.MinFunc(recorded, newestFirst)
	if o.DecisionId != "" {
		// The finding is stored already, so a caller who leaves must not cut the search short.
		recorded = append(recorded, a.findOtherAnswers(context.WithoutCancel(ctx), lastRecorded)...)
	}
	answers := filterAnswers(lastRecorded.FilterSamePayment(slices.Concat(recorded, peerAnswers)), func(d *apiv1.Decision) bool {
		return isRepetition(d, lastRecorded)
	})
	oldFinding := latestFinding(answers)
	if o.AtMs != 0 && o.AtMs < oldFinding.GetAtMs() {
		return
	}
	a.reportFraud(answers, oldFinding, o)
	if a.OnPaymentFinding == nil {
		return
	}
	last := asCounted(answers)
	if last.Answer == nil {
		// A node up to v0.4.0 does not send its advice. If it let the payment pass, the amount is in the
		// habit already, so confirmed_good must not add it.
		if advice, _ := risk.ParseAdvice(lastRecorded.Answer.GetAdvice()); advice > risk.Observe {
			return
		}
		last = lastRecorded
	}
	a.OnPaymentFinding(last, oldFinding.GetResult(), o.Result)
}

// asCounted returns the last answer about a payment, with the largest amount that was not refused. An answer that
// has only refused another amount is left out.
func asCounted(answers []*apiv1.Decision) *apiv1.Decision {
	answers = slices.SortedFunc(slices.Values(answers), newestFirst)
	amount, isAccepted := answers[len(answers)-1].Payment.GetAmount(), false
	for i, d := range answers {
		hasItsAmount := func(other *apiv1.Decision) bool { return other.Payment.GetAmount() == d.Payment.GetAmount() }
		isLastOfAmount := !slices.ContainsFunc(answers[:i], hasItsAmount)
		if isLastOfAmount && !isRefused(d) && (!isAccepted || d.Payment.GetAmount() > amount) {
			amount, isAccepted = d.Payment.GetAmount(), true
		}
	}
	last := answers[slices.IndexFunc(answers, func(d *apiv1.Decision) bool { return d.Payment.GetAmount() == amount || !isRefused(d) })]
	if last.Payment.GetAmount() != amount {
		last = proto.CloneOf(last)
		last.Payment.Amount = amount
	}
	return last
}

// isRefused reports whether an answer has denied its payment, or has offered a lower amount.
func isRefused(d *apiv1.Decision) bool {
	advice := d.Answer.GetAdvice()
	return advice == risk.Deny.String() || advice == risk.Limit.String() && len(exceededLimits(d)) > 0
}

func exceededLimits(d *apiv1.Decision) (limits []*apiv1.Reason) {
	for _, r := range d.Answer.GetReasons() {
		if r.LimitAmount != nil && d.Payment.GetAmount() > *r.LimitAmount {
			limits = append(limits, &apiv1.Reason{LimitAmount: r.LimitAmount})
		}
	}
	return limits
}

// findOtherAnswers returns this node's other answers with the transaction id of d, and their outcomes.
// It returns nil if the id identifies no payment, or if the answers cannot be read.
func (a *Archive) findOtherAnswers(ctx context.Context, d *apiv1.Decision) []*apiv1.Decision {
	transactionID := d.Payment.GetTransactionId()
	if transactionID == "" {
		return nil
	}
	answers, err := a.findWithOutcomes(ctx, transactionID, d.Institution)
	if err != nil {
		return nil
	}
	return filterAnswers(answers, func(other *apiv1.Decision) bool { return other.Id != d.Id })
}

// findWithOutcomes is like findByTransaction, but also fills in the outcomes.
func (a *Archive) findWithOutcomes(ctx context.Context, transactionID, institution string) ([]*apiv1.Decision, error) {
	answers, err := a.findByTransaction(ctx, transactionID, institution)
	if err != nil {
		return nil, err
	}
	for _, d := range answers {
		if err := a.addOutcomes(ctx, d); err != nil {
			return nil, err
		}
	}
	return answers, nil
}

// isCountedPayment reports whether the counters have counted the check as a payment.
func isCountedPayment(d *apiv1.Decision) bool {
	p := d.Payment
	hasAmountOrID := p.GetAmount() != 0 || p.GetTransactionId() != ""
	return d.Answer.GetOtherInstitution() == nil && counted.IsPaymentByName(p.GetPhase(), p.GetPurpose(), hasAmountOrID)
}

// isRepetition reports whether the counters take two checks with one transaction id for one payment.
func isRepetition(d, other *apiv1.Decision) bool {
	isInAfterPre := func(in, pre *apiv1.Decision) bool {
		isIn := func(d *apiv1.Decision) bool { return d.Payment.GetPhase() == risk.PhaseIn.String() }
		return isIn(in) && !isIn(pre) && in.AtMs >= pre.AtMs
	}
	hasFittingAmount := d.Payment.GetAmount() == other.Payment.GetAmount() || isInAfterPre(d, other) || isInAfterPre(other, d)
	hasSameCurrency := currencyCode(d.Payment.GetCurrency()) == currencyCode(other.Payment.GetCurrency())
	isSameDay := max(d.AtMs-other.AtMs, other.AtMs-d.AtMs) <= dayMillis
	isSameRow := d.Payment.GetTimeMs() != 0 && d.Payment.GetTimeMs() == other.Payment.GetTimeMs() // of a file that is checked again
	return isCountedPayment(d) && hasFittingAmount && hasSameCurrency && (isSameDay || isSameRow)
}

// latestFinding returns the latest finding of the answers, which must not be empty. It may be nil.
func latestFinding(answers []*apiv1.Decision) *apiv1.PaymentOutcome {
	return slices.MaxFunc(answers, func(a, b *apiv1.Decision) int {
		return cmp.Compare(a.LastFinding().GetAtMs(), b.LastFinding().GetAtMs())
	}).LastFinding()
}

// summaryForPeer returns the fields of an answer that another node needs to record an outcome.
func summaryForPeer(d *apiv1.Decision) *apiv1.Decision {
	summary := &apiv1.Decision{
		Id: d.Id, AtMs: d.AtMs, Institution: d.Institution, Node: d.Node, Payment: d.Payment, Subjects: d.Subjects,
		Answer: &apiv1.CheckResponse{Advice: d.Answer.GetAdvice(), OtherInstitution: d.Answer.GetOtherInstitution(), Reasons: exceededLimits(d)},
	}
	if finding := d.LastFinding(); finding != nil {
		summary.Outcomes = []*apiv1.PaymentOutcome{{Result: finding.Result, AtMs: finding.AtMs}}
	}
	return summary
}
