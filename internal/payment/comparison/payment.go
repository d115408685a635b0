package comparison

import (
	"cmp"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment/scorecard"
	"github.com/risknet/risknet/risk"
)

// payment is the sum of all answers about one payment. It is stopped if any of them stopped it.
type payment struct {
	parties   parties
	causes    []scorecard.Cause
	amount    int64
	currency  string
	checkedMs int64 // of the newest answer

	authorizationMs, findingMs int64
	authorization              scorecard.OldDecision
	finding                    finding
	wasChargedBack             bool

	isChecked  bool // an answer came before the payment or during it
	isStopped  bool
	isEnforced bool // a stopping answer was binding
}

// finding is the latest chargeback or result of an investigation.
type finding uint8

const (
	noFinding finding = iota
	foundGood
	foundFraud
)

// isAboutPendingPayment is the test by which a node's counters tell a payment from other checks. It
// leaves out the admission test, whose checks have neither an amount nor a transaction id.
func isAboutPendingPayment(d *apiv1.Decision) bool {
	p := d.Payment
	switch p.GetPhase() {
	case risk.PhaseIn.String():
		return true
	case risk.PhasePost.String():
		return false
	}
	if p.GetPurpose() == risk.PurposeOnboarding.String() || p.GetPurpose() == risk.PurposeInvestigation.String() {
		return false
	}
	return p.GetAmount() != 0 || p.GetTransactionId() != ""
}

// isOtherThan reports whether an answer has another amount, and was given more than a day earlier.
func (p *payment) isOtherThan(d *apiv1.Decision) bool {
	amount := d.Payment.GetAmount()
	return amount != 0 && p.amount != 0 && amount != p.amount && p.checkedMs-d.AtMs > (24*time.Hour).Milliseconds()
}

// add takes only the outcomes from a check after the payment. Its advice came too late to stop the
// payment, and may rest on the report of this very fraud.
func (p *payment) add(d *apiv1.Decision) {
	for _, o := range d.Outcomes {
		p.addOutcome(o)
	}
	if !isAboutPendingPayment(d) {
		return
	}
	p.isChecked = true
	p.checkedMs = max(p.checkedMs, d.AtMs)
	if p.amount == 0 {
		p.amount = d.Payment.GetAmount()
		p.currency = canonicalCurrency(d.Payment.GetCurrency())
	}
	if parseAdvice(d.Answer.GetAdvice()) > risk.Observe {
		p.isStopped = true
		p.isEnforced = p.isEnforced || !d.Answer.GetUnenforced()
	}
	for _, reason := range d.Answer.GetReasons() {
		if advice := parseAdvice(reason.Advice); advice >= risk.Observe {
			p.addCause(scorecard.Cause{Rule: cmp.Or(reason.Rule, scorecard.Listings), Mode: modeOf(advice)})
		}
	}
	for _, rule := range d.Answer.GetShadow() {
		p.addCause(scorecard.Cause{Rule: rule, Mode: scorecard.Shadow})
	}
}

// addCause adds a cause once. A cause that both stops and observes, as two listings can, only stops.
func (p *payment) addCause(cause scorecard.Cause) {
	index := slices.IndexFunc(p.causes, func(other scorecard.Cause) bool { return isSameRule(cause, other) })
	switch {
	case index < 0:
		p.causes = append(p.causes, cause)
	case cause.Mode == scorecard.Stops:
		p.causes[index] = cause
	}
}

// isSameRule reports whether two causes name one rule, and both or neither are in shadow.
func isSameRule(a, b scorecard.Cause) bool {
	return a.Rule == b.Rule && (a.Mode == scorecard.Shadow) == (b.Mode == scorecard.Shadow)
}

var (
	authorizations = map[string]scorecard.OldDecision{"approved": scorecard.Approved, "declined": scorecard.Declined}
	findings       = map[string]finding{chargedBack: foundFraud, "confirmed_fraud": foundFraud, "confirmed_good": foundGood}
)

const chargedBack = "charged_back"

// addOutcome keeps the latest authorization and the latest finding.
func (p *payment) addOutcome(o *apiv1.PaymentOutcome) {
	if decision, ok := authorizations[o.Result]; ok && o.AtMs >= p.authorizationMs {
		p.authorization, p.authorizationMs = decision, o.AtMs
	}
	if found, ok := findings[o.Result]; ok && o.AtMs >= p.findingMs {
		p.finding, p.findingMs = found, o.AtMs
	}
	if o.Result == chargedBack {
		p.wasChargedBack = true
	}
}

func (p *payment) score() scorecard.Payment {
	scored := scorecard.Payment{
		Amount: p.amount, Currency: p.currency, Old: p.authorization, IsStopped: p.isStopped, Causes: p.causes,
	}
	if p.wasChargedBack { // only an approved payment can be charged back
		scored.Old = scorecard.Approved
	}
	switch {
	case p.finding == foundFraud:
		scored.Label = scorecard.Fraud
	case p.finding == noFinding && scored.Old == scorecard.Declined:
		scored.Label = scorecard.Neither
	default:
		scored.Label = scorecard.Good
	}
	return scored
}

func modeOf(advice risk.Advice) scorecard.Mode {
	if advice > risk.Observe {
		return scorecard.Stops
	}
	return scorecard.Observes
}

// parseAdvice returns zero for a word that is no advice.
func parseAdvice(word string) risk.Advice {
	advice, _ := risk.ParseAdvice(word)
	return advice
}

func canonicalCurrency(code string) string {
	if canonical, ok := risk.Currencies.Canonical(code); ok {
		return canonical
	}
	return code
}
