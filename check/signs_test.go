package check

import (
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

const dayMillis = int64(24 * time.Hour / time.Millisecond)

// signRules stop unusual amounts. A stopped payment is a "sign" that the card may be stolen. The
// two shadow rules reveal how many signs the payer has.
const signRules = `
name: signs
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: large, phase: in, when: payment.amount > 10000, advice: step_up, reason: {en: Large., zh: 大额。}}
  - {id: static, phase: in, when: payment.channel == "qr_static" && payment.amount > 500, advice: limit, reason: {en: Code., zh: 静态码。}}
  - {id: sign, phase: in, when: payer.signs_7d >= 1, advice: step_up, mode: shadow, reason: {en: Sign., zh: 可疑。}}
  - {id: signs, phase: in, when: payer.signs_7d >= 2, advice: step_up, mode: shadow, reason: {en: Signs., zh: 多次可疑。}}
`

// signTest checks the payments of one customer.
type signTest struct {
	*testing.T
	now     int64
	checker *Checker
	payer   Subject
	query   Query
}

func newSignTest(t *testing.T) *signTest {
	w := &signTest{T: t, now: startTime}
	d := newDynamicsWithHabits(4, 1000)
	w.checker = newChecker(t, newTestSource(), 0, Config{Dynamics: d, Now: func() time.Time { return time.UnixMilli(w.now) }, MaxAge: 1000 * time.Hour})
	w.checker.Absorb(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(signRules)}}})
	k := newPhoneKey(1)
	w.payer = Subject{Kind: k.Kind, Role: risk.RolePayer, Asked: []risk.TokenLookup{{Kind: k.Kind, Token: k.Token}}}
	return w
}

// pay checks a payment, and returns the number of signs that the payer had before it, up to two.
func (w *signTest) pay(id string, amount int64, channel string) int {
	w.Helper()
	w.query.Subjects = []Subject{w.payer}
	w.query.Payment = risk.Payment{TransactionID: id, Amount: amount, Currency: "CNY", Phase: risk.PhaseIn, Channel: channel}
	var v risk.Verdict
	if err := w.checker.Check(&w.query, &v); err != nil {
		w.Fatal(err)
	}
	return len(v.Shadow)
}

func (w *signTest) expect(want int, when string) {
	w.Helper()
	if got := w.pay("", 1, ""); got != want {
		w.Errorf("%s: got %d signs, want %d", when, got, want)
	}
}

func TestPaymentStoppedForItsAmountIsASignForAWeek(t *testing.T) {
	w := newSignTest(t)
	w.expect(0, "before any payment")
	w.pay("limited", 5000, "qr_static")
	w.expect(0, "after a payment above the limit of a printed code")
	w.pay("first", 20_000, "")
	w.expect(1, "after a stopped payment")
	w.now += 3 * dayMillis
	w.pay("second", 20_000, "")
	w.expect(2, "after two days with stopped payments")
	w.now += 4 * dayMillis
	w.expect(1, "a week after the first one")
	w.now += 3 * dayMillis
	w.expect(0, "a week after the second one")
}

func TestOutcomeAddsAndEndsSigns(t *testing.T) {
	for _, isInSlot := range []bool{true, false} {
		w := newSignTest(t)
		d := w.checker.VelocityCounters()
		w.pay("usual", 100, "")
		w.pay("large", 20_000, "")
		paidAt := w.now
		w.now += dayMillis
		w.pay("usual too", 100, "")
		if !isInSlot {
			for other := 10; other < 60; other++ {
				countUsual(d, newPhoneKey(other), w.now+int64(other), 1)
			}
		}
		d.SetStolenCardSign(&w.payer, paidAt, false)
		w.expect(0, "after the customer was identified")
		d.SetStolenCardSign(&w.payer, paidAt, true)
		w.expect(1, "after a fraud")
		d.SetStolenCardSign(&w.payer, w.now-8*dayMillis, true)
		w.expect(1, "after an old fraud")
		payee := Subject{Kind: w.payer.Kind, Role: risk.RolePayee, Asked: w.payer.Asked}
		d.SetStolenCardSign(&payee, w.now, true)
		w.expect(1, "after a fraud in which the customer was the payee")
	}
}

// A thief's payment is stopped. On the same day the cardholder is stopped too, but passes an
// identity check. The thief's sign must remain.
func TestClearedPaymentLeavesTheOtherSignOfItsDay(t *testing.T) {
	for _, isInSlot := range []bool{true, false} {
		w := newSignTest(t)
		d := w.checker.VelocityCounters()
		w.pay("usual", 100, "")
		w.pay("thief", 20_000, "")
		w.pay("holder", 30_000, "")
		w.expect(2, "after two stopped payments")
		if !isInSlot {
			for other := 10; other < 60; other++ {
				countUsual(d, newPhoneKey(other), w.now+int64(other), 1)
			}
		}
		d.SetStolenCardSign(&w.payer, w.now, false)
		w.now += 6 * dayMillis
		w.expect(1, "after one of them was cleared")
		w.now += dayMillis
		w.expect(0, "a week later")
	}
}

// A payment that passes on a repeated check is no longer a sign, even if midnight has passed in
// between.
func TestClearedPaymentIsNotASign(t *testing.T) {
	k, d := newPhoneKey(1), newDynamicsWithHabits(4, 1000)
	payment := subjectPayment{now: startTime - 1000, amount: 20_000, currency: encodeCurrency("CNY"), hash: 1 << 40, hasID: true, hasUnusualAmount: true}
	count := func(isUsual bool) int64 {
		payment.isUsual = isUsual
		payment.place = d.payments.find(payment.hash, payment.now, true)
		d.countPayment(hashKey(k), &payment)
		return velocityAt(d, k, payment.now, 1).Signs
	}
	if signs := count(false); signs != 1 {
		t.Errorf("stopped payment: got %d signs, want 1", signs)
	}
	payment.now = startTime + 1000
	if signs := count(true); signs != 0 {
		t.Errorf("cleared payment: got %d signs, want 0", signs)
	}
	if signs := count(false); signs != 1 {
		t.Errorf("payment stopped again: got %d signs, want 1", signs)
	}
}

func TestSignsSurviveRestart(t *testing.T) {
	d, saved, now := newDynamicsWithHabits(4, 1000), &savedPortions{}, startTime
	const payers = 20 // more than there are slots
	for day := range int64(3) {
		now += dayMillis
		for i := range payers {
			countUsual(d, newPhoneKey(i), now, 1000)
			for range (1 - i%2) * (2 - int(day)) { // two signs on the first day, one on the second
				d.countPayment(hashKey(newPhoneKey(i)), &subjectPayment{now: now, amount: 90_000, currency: encodeCurrency("CNY"), hasUnusualAmount: true})
			}
		}
		saved.save(d, now, false)
	}
	restarted := newDynamicsWithHabits(4, 1000)
	r := restarted.Restore(now)
	for i := len(saved.portions) - 1; i >= 0; i-- {
		if err := r.Add(saved.portions[i], saved.savedAt[i]); err != nil {
			t.Fatal(err)
		}
	}
	for i := range payers {
		want := int64(3 - i%2*3)
		for name, dynamics := range map[string]*VelocityCounters{"before": d, "after": restarted} {
			if m := velocityAt(dynamics, newPhoneKey(i), now, 1000); m.Signs != want || m.Payments != 3 || m.Mean != 1000 {
				t.Errorf("payer %d %s the restart: %d signs instead of %d, %d payments with the mean %d", i, name, m.Signs, want, m.Payments, m.Mean)
			}
		}
	}
}
