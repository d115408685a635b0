package check

import (
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// signRules stop unusual amounts. A payment that the rule "large" stops counts as a "sign" that the card
// may be stolen. The two shadow rules do not affect the advice, and only reveal how many signs the payer
// has.
const signRules = `
name: signs
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: large, phase: in, when: payment.amount > 10000, advice: step_up, reason: {en: Large., zh: 大额。}}
  - {id: static, phase: in, when: payment.channel == "qr_static" && payment.amount > 500, advice: limit, reason: {en: Code., zh: 静态码。}}
  - {id: sign, phase: in, when: payer.signs_7d >= 1, advice: step_up, mode: shadow, reason: {en: Sign., zh: 可疑。}}
  - {id: signs, phase: in, when: payer.signs_7d >= 2, advice: step_up, mode: shadow, reason: {en: Signs., zh: 多次可疑。}}
`

// singlePayerTest checks the payments of one customer.
type singlePayerTest struct {
	*testing.T
	now     int64
	checker *Checker
	payer   Subject
	query   Query
}

func newSinglePayerTest(t *testing.T) *singlePayerTest {
	st := &singlePayerTest{T: t, now: startTime}
	st.checker = newChecker(t, newTestSource(), 0, Config{Dynamics: NewVelocityCounters(4, 0, 0), Now: func() time.Time { return time.UnixMilli(st.now) }, MaxAge: 1000 * time.Hour})
	st.checker.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(signRules)}}})
	st.payer = numberedSubject(risk.KindPhone, risk.RolePayer, 1)
	return st
}

// pay checks a payment, and returns the number of signs that the payer had before it, up to two.
func (st *singlePayerTest) pay(id string, amount int64, channel string) int {
	st.Helper()
	st.query.Subjects = []Subject{st.payer, numberedSubject(risk.KindDevice, risk.RoleOther, 1)}
	st.query.Payment = risk.Payment{TransactionID: id, Amount: amount, Currency: "CNY", Phase: risk.PhaseIn, Channel: channel}
	var v risk.Verdict
	if err := st.checker.Check(&st.query, &v); err != nil {
		st.Fatal(err)
	}
	return len(v.Shadow)
}

func (st *singlePayerTest) expect(want int, when string) {
	st.Helper()
	if got := st.pay("", 1, ""); got != want {
		st.Errorf("%s: got %d signs, want %d", when, got, want)
	}
}

func TestStolenCardSignExpiresAfterAWeek(t *testing.T) {
	st := newSinglePayerTest(t)
	st.expect(0, "before any payment")
	st.pay("limited", 5000, "qr_static")
	st.expect(0, "after a payment above the limit for static QR codes")
	st.pay("first", 20_000, "")
	st.expect(1, "after a stopped payment")
	st.now += 3 * dayMillis
	st.pay("second", 20_000, "")
	st.expect(2, "after two days with stopped payments")
	st.now += 4 * dayMillis
	st.expect(1, "a week after the first one")
	st.now += 3 * dayMillis
	st.expect(0, "a week after the second one")
}

func (p *payers) expectSigns(want int64, when string) {
	if p.t.Helper(); p.facts(1).StolenCardSigns != want {
		p.t.Errorf("%s: got %d signs, want %d", when, p.facts(1).StolenCardSigns, want)
	}
}

func TestFindingsSetAndClearASign(t *testing.T) {
	p := newPayers(t)
	old := p.pay(1, 100, "")
	p.clock += 7 * dayMillis
	large := p.pay(1, 20_000, largeMCC)
	p.clock += 2 * dayMillis
	p.correct(large, NotSuspicious)
	p.expectSigns(0, "after the customer was identified")
	p.correct(large, Suspicious)
	p.expectSigns(1, "after a fraud")
	p.correct(old, Suspicious)
	p.expectSigns(1, "after an old fraud")
	p.correct(p.repeat(newPayment(100, numberedSubject(risk.KindAccount, risk.RolePayee, 1)), ""), Suspicious)
	p.restart(0)
	p.expectSigns(1, "after a fraud in which the customer was the payee")
}

// A thief's payment is stopped. On the same day the cardholder is stopped too, but passes an
// identity check. The thief's sign must remain.
func TestClearingOneSignKeepsTheOther(t *testing.T) {
	p := newPayers(t)
	p.pay(1, 20_000, largeMCC)
	holder := p.pay(1, 30_000, largeMCC)
	p.expectSigns(2, "after two stopped payments")
	p.correct(holder, NotSuspicious)
	p.clock += 6 * dayMillis
	p.expectSigns(1, "after one of them was cleared")
	p.clock += dayMillis
	p.expectSigns(0, "a week later")
}

// A payment that passes on a repeated check is no longer a sign, even if midnight has passed in
// between.
func TestClearedPaymentIsNotASign(t *testing.T) {
	st := newSinglePayerTest(t)
	st.now -= 1000
	st.pay("1", 20_000, "")
	st.expect(1, "after a stopped payment")
	st.now += 2000
	saveIdentityCheck(st.checker, &st.query, 1, farFuture)
	st.pay("1", 20_000, "")
	st.expect(0, "after it has passed")
}
