package rules

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// warnPercent is the threshold for a warning: a rule gets one if it stops at least this percentage
// of ordinary payments.
const warnPercent = 20

const (
	// samplePayments is the number of payments on which each rule of a small set is tried.
	samplePayments = 2_000
	// maxSampleRuns limits the total number of rule evaluations for a large set. Each rule is still
	// tried on at least minSamplePayments.
	maxSampleRuns     = 1_000_000
	minSamplePayments = 400
	// Two kinds of trial are slow: running a rule in the cel-go interpreter, and repeating a payment
	// with each optional field blank. They use only one in every slowTrialInterval payments.
	slowTrialInterval = 8
)

// tally counts the payments on which a rule was tried, and on which it fired or failed.
type tally struct{ tried, fired, failed int }

func (t *tally) percent(n int) int { return 100 * n / max(1, t.tried) }

// blankFieldCount is the number of payment fields that callers may leave out.
const blankFieldCount = 8

// blankFields describes each optional payment field: the names under which rules read it, a
// function that clears it, and a condition that is true only if it is set.
var blankFields = [blankFieldCount]struct {
	facts     []string
	clear     func(*risk.Payment)
	condition string
}{
	{[]string{"payment.amount"}, func(p *risk.Payment) { p.Amount = 0 }, "payment.amount > 0"},
	{[]string{"payment.currency"}, func(p *risk.Payment) { p.Currency = "" }, `payment.currency != ""`},
	{[]string{"payment.mcc"}, func(p *risk.Payment) { p.MCC = "" }, `payment.mcc != ""`},
	{[]string{"payment.channel"}, func(p *risk.Payment) { p.Channel = "" }, `payment.channel != ""`},
	{[]string{"payment.scene"}, func(p *risk.Payment) { p.Scene = "" }, `payment.scene != ""`},
	{[]string{"payment.country"}, func(p *risk.Payment) { p.Country = "" }, `payment.country != ""`},
	{[]string{"payment.payer_country"}, func(p *risk.Payment) { p.PayerCountry = "" }, `payment.payer_country != ""`},
	{[]string{"payment.hour", "payment.weekday"}, func(p *risk.Payment) { p.Time = 0 }, "payment.hour >= 0"},
}

// trySample evaluates all rules on a fixed sample of ordinary payments, in which nobody is
// listed.
func (v *review) trySample() {
	generator := newPaymentGenerator(v.program.set.UTCOffset)
	n := min(samplePayments, max(minSamplePayments, maxSampleRuns/max(1, len(v.rules))))
	for i := range n {
		f := generator.next()
		for _, r := range v.rules {
			if r.test != nil || i%slowTrialInterval == 0 {
				r.count(&r.ordinary, v.program.table, f)
			}
		}
		if i%slowTrialInterval != 0 {
			continue
		}
		for fieldIndex := range blankFields {
			complete := f.Payment
			blankFields[fieldIndex].clear(&f.Payment)
			for _, r := range v.rules {
				if r.readsAny(blankFields[fieldIndex].facts) {
					r.count(&r.blank[fieldIndex], v.program.table, f)
				}
			}
			f.Payment = complete
		}
	}
}

func (r *reviewedRule) readsAny(names []string) bool {
	return slices.ContainsFunc(r.reads, func(f *fact) bool { return slices.Contains(names, f.name) })
}

// count tries the rule on one payment, and counts the result in t.
func (r *reviewedRule) count(t *tally, factTable *factCatalog, f *Facts) {
	t.tried++
	f.Counters = r.readings
	if r.test != nil {
		if r.test(f) {
			t.fired++
		}
		return
	}
	if r.celProgram == nil {
		return
	}
	value, _, err := r.celProgram.Eval(activation{factTable, f})
	_, lacksFact := errors.AsType[lackingFactError](err)
	switch {
	case lacksFact: // the sample has no own facts, but real checks send the required ones
	case err != nil:
		t.failed++
	case value.Value() == true:
		t.fired++
	}
}

// adviceVerbs contains the verb that warnings use for each advice.
var adviceVerbs = [...]string{
	risk.Observe: "observe", risk.StepUp: "require step_up for", risk.Limit: "limit", risk.DelaySettlement: "delay the settlement of",
	risk.HoldFunds: "hold the funds of", risk.Deny: "deny",
}

// reportStopRate warns if a rule stops, or fails on, a large share of ordinary payments. It also warns
// if the rule stops far more payments when an optional field is blank.
func (v *review) reportStopRate(r *reviewedRule) {
	limit := warnPercent
	if r.Advice == risk.Observe {
		limit = 99 // a rule may observe many payments, but should not observe all
	}
	if share := r.ordinary.percent(r.ordinary.fired); share >= limit {
		r.stopsMany = true
		v.warn(r, "would %s %d%% of ordinary payments in which no party is listed; %s", i18n.Pair(adviceVerbs[r.Advice], r.Advice.Chinese()), share, r.suggestFix())
		return
	}
	if share := r.ordinary.percent(r.ordinary.failed); share >= warnPercent && !r.dividesByZero {
		phase, _ := risk.ParsePhase(r.PhaseNames()[0])
		v.warn(r, "fails to evaluate for %d%% of ordinary payments in which no party is listed, so on_error advises %s; %s", share, v.program.OnError(phase), r.suggestFix())
		return
	}
	for fieldIndex := range r.blank {
		t := &r.blank[fieldIndex]
		if share := t.percent(t.fired); share >= limit && share >= 2*r.ordinary.percent(r.ordinary.fired) {
			name := blankFields[fieldIndex].facts[0]
			if !r.readsAny([]string{name}) {
				name = blankFields[fieldIndex].facts[1]
			}
			v.warn(r, "would %s %d%% of the payments that omit %s; add the condition %s", i18n.Pair(adviceVerbs[r.Advice], r.Advice.Chinese()), share, name,
				strings.Replace(blankFields[fieldIndex].condition, blankFields[fieldIndex].facts[0], name, 1))
			return
		}
	}
}

// suggestFix returns a hint on correcting the rule. If the rule reads a listing fact, such as
// payee.level, the hint includes the fact's value for an unlisted subject.
func (r *reviewedRule) suggestFix() i18n.Text {
	for _, f := range r.reads {
		if f.declared != nil && !f.isRequired() {
			return i18n.Textf("%s is %s if a check lacks it; change the default or the condition, or declare the fact with required: true", f.name, f.declared.Default())
		}
		subject, attribute, _ := strings.Cut(f.name, ".")
		// Skip facts of the payment itself, and facts that do not depend on a listing.
		if f.subjectSet == 0 || f.isKnownIfUnlisted || attribute == "listed" {
			continue
		}
		emptyValue := "0"
		switch {
		case f.flag != nil:
			emptyValue = "false"
		case f.codes != nil:
			emptyValue = "empty"
		}
		return i18n.Textf("%s is %s if nothing is listed; add the condition %s.listed", f.name, emptyValue, subject)
	}
	return i18n.Textf("add a condition that is rarely true, such as payee.listed")
}

// paymentGenerator generates ordinary payments. The frequencies are rough, because they only have
// to separate rare payments from common ones.
type paymentGenerator struct {
	random *rand.Rand
	zone   *time.Location // time zone of payment.hour
	facts  Facts
}

func newPaymentGenerator(offset time.Duration) *paymentGenerator {
	return &paymentGenerator{random: rand.New(rand.NewPCG(4217, 3166)), zone: time.FixedZone("", int(offset.Seconds()))}
}

// weightedWord is a word and its frequency in percent.
type weightedWord struct {
	word   string
	weight int
}

var (
	usualCurrencies = []weightedWord{{"CNY", 88}, {"USD", 4}, {"HKD", 3}, {"EUR", 2}, {"JPY", 1}, {"THB", 1}, {"GBP", 1}}
	usualChannels   = []weightedWord{{"qr_dynamic", 19}, {"app", 19}, {"mini_program", 16}, {"qr_static", 14}, {"web", 10}, {"pos", 10}, {"transfer", 8}, {"ecny", 4}}
	usualScenes     = []weightedWord{{"domestic", 94}, {"inbound", 3}, {"outbound", 3}}
	usualCountries  = []weightedWord{{"CN", 94}, {"HK", 2}, {"TH", 1}, {"JP", 1}, {"SG", 1}, {"GB", 1}}
	usualCategories = []string{"5411", "5812", "5814", "5499", "5311", "5651", "5732", "5912", "5541", "4111", "4121", "4814", "4900", "5942",
		"5945", "5977", "7011", "7230", "7832", "8011", "8062", "8220", "9399", "5200", "5712"}
	// usualHours is the percentage of payments in each hour of the day.
	usualHours = [24]int{1, 1, 0, 0, 0, 1, 2, 4, 6, 6, 6, 8, 8, 6, 5, 5, 5, 6, 8, 7, 6, 5, 3, 1}
)

func (p *paymentGenerator) pick(choices []weightedWord) string {
	roll := p.random.IntN(100)
	for _, w := range choices {
		if roll -= w.weight; roll < 0 {
			return w.word
		}
	}
	return choices[0].word
}

func (p *paymentGenerator) hour() int {
	roll := p.random.IntN(100)
	for hour, weight := range usualHours {
		if roll -= weight; roll < 0 {
			return hour
		}
	}
	return 12
}

// medianFen is the median amount, 60 yuan, in fen (hundredths of a yuan).
const medianFen = 6_000

func (p *paymentGenerator) amount() int64 {
	switch p.random.IntN(200) {
	case 0: // an account verification
		return 0
	case 1: // a very large payment
		return p.random.Int64N(10_000_000_000)
	}
	return 1 + int64(medianFen*math.Exp(1.6*p.random.NormFloat64()))
}

// next returns the next payment, overwriting the previous result.
func (p *paymentGenerator) next() *Facts {
	f := &p.facts
	f.Reset()
	day := time.Date(2026, 3, 2+p.random.IntN(28), p.hour(), p.random.IntN(60), 0, 0, p.zone)
	f.Payment = risk.Payment{
		Time: day.UnixMilli(), Amount: p.amount(), Currency: p.pick(usualCurrencies), MCC: usualCategories[p.random.IntN(len(usualCategories))],
		Channel: p.pick(usualChannels), Scene: p.pick(usualScenes), Country: p.pick(usualCountries), PayerCountry: "CN",
		Phase: risk.PhaseIn, Purpose: risk.PurposeScreening, Products: "app palm pay_score", ProductsInUse: true,
	}
	if p.random.IntN(20) == 0 {
		f.Payment.PayerCountry = p.pick(usualCountries)
	}
	for role := risk.Role(1); role < risk.Roles; role++ {
		p.addSubject(&f.ByRole[role], 80)
	}
	for kind := risk.Kind(1); kind < risk.Kinds; kind++ {
		p.addSubject(&f.ByKind[kind], 40)
	}
	return f
}

// addSubject marks a subject as present with the given probability, and usually gives it a payment
// history.
func (p *paymentGenerator) addSubject(subject *SubjectFacts, percent int) {
	if p.random.IntN(100) >= percent {
		return
	}
	p.facts.Any.Present, subject.Present = true, true
	if p.random.IntN(4) == 0 {
		return // no history
	}
	velocity, monthlyCount := &subject.Moves, 1+p.random.Int64N(40) // Moves holds the payment history
	for w, windowsPerMonth := range [Windows]int64{43_200, 4_320, 720, 30, 4, 1} {
		velocity.Count[w] = (monthlyCount + p.random.Int64N(windowsPerMonth)) / windowsPerMonth
		velocity.Amount[w], velocity.Parties[w] = velocity.Count[w]*medianFen, (velocity.Count[w]+1)/2
	}
	velocity.Payments, velocity.Mean, velocity.Spread = monthlyCount, medianFen, medianFen
	velocity.Excess = max(0, int64(100*p.random.NormFloat64())) // how far the amount is above the mean
}
