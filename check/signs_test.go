package check

import (
	"testing"
	"time"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
)

const dayMillis = int64(24 * time.Hour / time.Millisecond)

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
	d := newCountersWithHabits(4, 1000) // counters for 4 subjects, usual amounts for 1000
	st.checker = newChecker(t, newTestSource(), 0, Config{Dynamics: d, Now: func() time.Time { return time.UnixMilli(st.now) }, MaxAge: 1000 * time.Hour})
	st.checker.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(signRules)}}})
	k := newPhoneKey(1)
	st.payer = Subject{Kind: k.Kind, Role: risk.RolePayer, Asked: []risk.TokenLookup{{Kind: k.Kind, Token: k.Token}}}
	return st
}

// pay checks a payment, and returns the number of signs that the payer had before it, up to two.
func (st *singlePayerTest) pay(id string, amount int64, channel string) int {
	st.Helper()
	st.query.Subjects = []Subject{st.payer}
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

func TestSetStolenCardSign(t *testing.T) {
	for _, isStillInMainTable := range []bool{true, false} {
		st := newSinglePayerTest(t)
		d := st.checker.VelocityCounters()
		st.pay("usual", 100, "")
		st.pay("large", 20_000, "")
		paidAt := st.now
		st.now += dayMillis
		st.pay("usual too", 100, "")
		if !isStillInMainTable {
			for other := 10; other < 200; other++ {
				countAllowedPayment(d, newPhoneKey(other), st.now+int64(other), 1)
			}
		}
		d.SetStolenCardSign(&st.payer, paidAt, false)
		st.expect(0, "after the customer was identified")
		d.SetStolenCardSign(&st.payer, paidAt, true)
		st.expect(1, "after a fraud")
		d.SetStolenCardSign(&st.payer, st.now-8*dayMillis, true)
		st.expect(1, "after an old fraud")
		payee := Subject{Kind: st.payer.Kind, Role: risk.RolePayee, Asked: st.payer.Asked}
		d.SetStolenCardSign(&payee, st.now, true)
		st.expect(1, "after a fraud in which the customer was the payee")
	}
}

// A thief's payment is stopped. On the same day the cardholder is stopped too, but passes an
// identity check. The thief's sign must remain.
func TestClearingOneSignKeepsTheOther(t *testing.T) {
	for _, isStillInMainTable := range []bool{true, false} {
		st := newSinglePayerTest(t)
		d := st.checker.VelocityCounters()
		st.pay("usual", 100, "")
		st.pay("thief", 20_000, "")
		st.pay("holder", 30_000, "")
		st.expect(2, "after two stopped payments")
		if !isStillInMainTable {
			for other := 10; other < 200; other++ {
				countAllowedPayment(d, newPhoneKey(other), st.now+int64(other), 1)
			}
		}
		d.SetStolenCardSign(&st.payer, st.now, false)
		st.now += 6 * dayMillis
		st.expect(1, "after one of them was cleared")
		st.now += dayMillis
		st.expect(0, "a week later")
	}
}

// A payment that passes on a repeated check is no longer a sign, even if midnight has passed in
// between.
func TestClearedPaymentIsNotASign(t *testing.T) {
	k, d := newPhoneKey(1), newCountersWithHabits(4, 1000)
	payment := withID(paymentAt(k, startTime-1000, 20_000), 1)
	payment.HasUnusualAmount = true
	count := func(isUsual bool) int64 {
		payment.IsUsual = isUsual
		d.store.Add(payment)
		return velocityAt(d, k, payment.Now, 1).StolenCardSigns
	}
	if signs := count(false); signs != 1 {
		t.Errorf("stopped payment: got %d signs, want 1", signs)
	}
	payment.Now, payment.At = startTime+1000, startTime+1000
	if signs := count(true); signs != 0 {
		t.Errorf("cleared payment: got %d signs, want 0", signs)
	}
	if signs := count(false); signs != 1 {
		t.Errorf("payment stopped again: got %d signs, want 1", signs)
	}
}

func TestSignsSurviveRestart(t *testing.T) {
	d, saved, now := newCountersWithHabits(4, 1000), &savedPortions{}, startTime
	const payers = 20
	for day := range int64(3) {
		now += dayMillis
		for i := range payers {
			countAllowedPayment(d, newPhoneKey(i), now, 1000)
			for range (1 - i%2) * (2 - int(day)) { // two signs on the first day, one on the second
				d.store.Add(&counters.Payment{Subject: hashKey(newPhoneKey(i)), Now: now, At: now, Amount: 90_000, Currency: yuan, HasUnusualAmount: true})
			}
		}
		saved.save(d, now, false)
	}
	restarted := newCountersWithHabits(4, 1000)
	r := restarted.Restore(now)
	for i := len(saved.portions) - 1; i >= 0; i-- {
		if err := r.Add(saved.portions[i], saved.savedAt[i]); err != nil {
			t.Fatal(err)
		}
	}
	for i := range payers {
		want := int64(3 - i%2*3)
		for name, d := range map[string]*VelocityCounters{"before": d, "after": restarted} {
			if velocity := velocityAt(d, newPhoneKey(i), now, 1000); velocity.StolenCardSigns != want || velocity.Payments != 3 || velocity.Mean != 1000 {
				t.Errorf("payer %d %s the restart: got %d signs, want %d; got %d payments with mean %d, want 3 and 1000", i, name, velocity.StolenCardSigns, want, velocity.Payments, velocity.Mean)
			}
		}
	}
}
