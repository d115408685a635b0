package node

import (
	"context"
	"slices"
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/controls/brake"
	"github.com/risknet/risknet/node/history/lookback"
	"github.com/risknet/risknet/node/history/trials"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/node/tasks/links"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/store"
)

// newChecks creates the service that answers payment checks.
func (n *Node) newChecks() *serving.Service {
	return serving.New(serving.Config{
		Institution: n.creds.Identity.Institution,
		Words:       n.cfg.Words, // custom values for payment fields
		CheckWait:   n.cfg.Limits.CheckWait,
		SizeWait:    n.cfg.Limits.SizeWait, // maximum wait for the ledger to reach a requested size
		Now:         n.now,
		Checker:     n.checker,
		Keys:        n.keys,
		Metrics:     n.metrics.checks,

		StageOf: func(caller identity.Identity) (*serving.AnswerUsage, error) {
			return n.access.usageOf(caller, &n.institution.answerUsage)
		},
		CallerOf:   callerOf,
		IsServed:   n.access.isServed,
		MaySendRaw: func(caller identity.Identity) error { return n.access.mayUse(caller, doorRaw) }, // unhashed identifiers
		Record:     newAnswerRecorder(n.features.lookback, n.rules.brake, n.features.links),
		Prefetch:   n.rules.brake.PrefetchPayer,
		Payments:   n.features.paymentCounts,

		IsCatchingUp: &n.isCatchingUp,

		Decisions: n.features.answers.Recorder, ResponseCodes: serving.NewResponseCodes(&n.cfg.ResponseCodes),
	})
}

// newAnswerRecorder returns a callback that passes each answer to the components that record
// payments. The callback reports whether the journal of past answers dropped the record.
func newAnswerRecorder(journal *lookback.Keeper, ruleBrake *brake.Keeper, merchants *links.Keeper) func(*identity.Identity, *check.Query, *risk.Verdict) {
	return func(caller *identity.Identity, q *check.Query, v *risk.Verdict) {
		if v.Advice == risk.Allow {
			ruleBrake.RecordPayer(q)
		}
		if q.Payment.Purpose == risk.PurposeOnboarding {
			merchants.RecordOnboarding(caller, q)
		}
		journal.Record(caller, q, v)
	}
}

// NewPast returns a service that answers checks from st as of the given time. keys holds the available
// token keys; st determines which of them are used.
func NewPast(ctx context.Context, st *store.Store, keys []serving.TokenKey, at time.Time) (*serving.Historical, error) {
	return serving.NewHistorical(ctx, st, keys, at)
}

// outcomeCounting applies outcomes to counters: the node's own, and those that a trial rebuilds.
type outcomeCounting struct{}

// Connect sets the archive's callbacks.
func (outcomeCounting) Connect(archive *decisions.Archive, checker *check.Checker) {
	archive.OnFinding = newFindingRecorder(checker)
	archive.OnPaymentFinding = newHabitRecorder(checker)
	archive.OnAuthorization = newAuthorizationRecorder(checker)
	archive.OnReport = newReportRecorder(checker)
}

// newFindingRecorder returns a callback that updates the payment counters when an institution
// reports a finding about a payment, such as confirmed_fraud. The callback receives the node's last
// decision about the payment and the new finding.
//
// The rule variable payer.signs_7d counts a payer's payments that suggest a stolen card. A finding
// can add a payment to that count or remove it.
func newFindingRecorder(checker *check.Checker) func(d *apiv1.Decision, result string) {
	return func(d *apiv1.Decision, result string) {
		stop, oldFinding, newFinding := stopReason(checker, d.Answer), parseFinding(d.LastFinding().GetResult()), parseFinding(result)
		if d.History {
			stop.ForAmount = false
		}
		suggestsTheft := blame.SuggestsStolenCard(stop, newFinding)
		switch suggestedTheft := blame.SuggestsStolenCard(stop, oldFinding); {
		case suggestsTheft && !suggestedTheft:
			correctCounters(checker, d, check.Suspicious)
		case !suggestsTheft && suggestedTheft:
			correctCounters(checker, d, check.NotSuspicious)
		}
	}
}

// newHabitRecorder returns a callback that adds a payment's amount to the payer's habit, or removes it,
// when the finding about the payment changes. The callback receives the payment's last answer.
func newHabitRecorder(checker *check.Checker) func(last *apiv1.Decision, oldResult, newResult string) {
	return func(last *apiv1.Decision, oldResult, newResult string) {
		switch wasUsual, isUsual := belongsToHabit(last, oldResult), belongsToHabit(last, newResult); {
		case wasUsual && !isUsual:
			correctCounters(checker, last, check.Fraud)
		case !wasUsual && isUsual:
			correctCounters(checker, last, check.NotFraud)
		}
	}
}

// belongsToHabit reports whether the amount of a payment with this last answer and finding is usual for
// the payer. A stopped payment must be confirmed as good, and any other must not be a confirmed fraud.
func belongsToHabit(last *apiv1.Decision, finding string) bool {
	if stopsPayment(last.Answer.GetAdvice()) && !last.History {
		return parseFinding(finding) == blame.OutcomeGood
	}
	return parseFinding(finding) != blame.OutcomeFraud
}

// newAuthorizationRecorder returns a callback that takes a declined payment out of paid_count_today and
// paid_amount_today, and puts it back if it is approved after all. Only a reversal undoes an approval.
func newAuthorizationRecorder(checker *check.Checker) func(*apiv1.Decision, string, payment.Counted) {
	isApproval := func(o *apiv1.PaymentOutcome) bool { return outcome.Parse(o.Result) == outcome.Approved }
	q := new(check.Query) // an archive makes one call at a time
	return func(d *apiv1.Decision, result string, before payment.Counted) {
		advice := readQuery(q, d)
		switch q.Before = before; {
		case result == "declined", result == decisions.Unverified:
			checker.Correct(q, advice, check.Declined)
		case result == outcome.Reversed.String():
			checker.Correct(q, advice, check.Reversed)
		case d.Authorization().GetResult() == "declined" && !slices.ContainsFunc(d.Outcomes, isApproval):
			checker.Correct(q, advice, check.NotDeclined)
		default:
			checker.Correct(q, advice, check.Approved)
		}
	}
}

// newReportRecorder returns a callback that counts a decline or a fraud of a counted payment.
func newReportRecorder(checker *check.Checker) func(d *apiv1.Decision, report check.Report) {
	return func(d *apiv1.Decision, report check.Report) {
		q, _ := queryOfAnswer(d)
		checker.CountReport(q, report)
	}
}

// correctCounters applies a correction to the payment of a stored answer.
func correctCounters(checker *check.Checker, d *apiv1.Decision, correction check.Correction) {
	if d.Answer.GetOtherInstitution() != nil {
		return // the payment was not counted
	}
	q, advice := queryOfAnswer(d)
	checker.Correct(q, advice, correction)
}

// queryOfAnswer returns the check of a stored answer, and the advice with which it was counted.
func queryOfAnswer(d *apiv1.Decision) (*check.Query, risk.Advice) {
	q := new(check.Query)
	return q, readQuery(q, d)
}

// readQuery is like queryOfAnswer, but overwrites q and reuses the memory of its subjects.
func readQuery(q *check.Query, d *apiv1.Decision) risk.Advice {
	c := stored.WithoutParties(d, d)
	*q = check.Query{Institution: d.Institution, Now: time.UnixMilli(d.AtMs), DecisionID: d.Id, Subjects: q.Subjects}
	q.IsPast = c.IsPast && c.TransactionID == "" // such a row is in no counter
	q.Payment, q.OwnFacts, q.ClampedFacts = trials.ReadPayment(d.Payment), trials.AppendOwnFacts(nil, d), d.ClampedFacts
	q.Before.IsRow = c.IsPast
	q.Payment.Currency, q.Payment.Phase = c.Currency, c.Phase
	q.Subjects, _ = trials.AppendSubjects(q.Subjects[:0], d)
	if c.IsRefused() {
		return risk.Deny // it was counted as not paid
	}
	return c.Advice
}

// stopReason reports whether an answer stopped its payment because of the amount or a listing.
//
// An answer may list reasons to stop a payment and still allow it, because the payer has proven
// their identity. In that case stop.ForAmount is false. But a listing still sets stop.ByListing, so
// that a later fraud is blamed on the listed identifier and not on a stolen card.
func stopReason(checker *check.Checker, answer *apiv1.CheckResponse) (stop blame.Stop) {
	for _, r := range answer.GetReasons() {
		if stopsPayment(r.AdviceBeforeVerification()) {
			stop.ByListing = stop.ByListing || r.Listing != ""
			stop.ForAmount = stop.ForAmount || stopsPayment(answer.Advice) && checker.IsAmountRule(r.Rule)
		}
	}
	return stop
}

func stopsPayment(adviceName string) bool {
	advice, err := risk.ParseAdvice(adviceName)
	return err == nil && payment.Stops(advice)
}

func parseFinding(finding string) blame.Outcome {
	switch outcome.Parse(finding) {
	case outcome.ConfirmedGood:
		return blame.OutcomeGood
	case outcome.ConfirmedFraud:
		return blame.OutcomeFraud
	}
	return blame.OutcomeUnknown
}
