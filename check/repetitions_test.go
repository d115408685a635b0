package check

import (
	"cmp"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

const limitRules = `
name: limits
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: daily, phase: [pre, in], advice: limit, reason: {en: a, zh: 一},
     when: payer.paid_amount_today + payment.amount > 1000, limit: 1000 - payer.paid_amount_today}
  - {id: shop, phase: [pre, in], advice: deny, reason: {en: a, zh: 一}, when: store.paid_amount_today + payment.amount > 1000 && store.present}
  - {id: denied, phase: in, when: payment.mcc == "0001", advice: deny, reason: {en: a, zh: 一}}
  - {id: reads, phase: in, advice: observe, mode: shadow, reason: {en: a, zh: 一}, when: device.parties_1h + device.count_1h + payer.count_1h + merchant.count_1h < 0}
`

// orderCheck reads a check such as "pre 700 card=1 merchant=2". All have one transaction id. The word
// mcc gets it denied, and file makes it a row of a file.
func orderCheck(text string) *Query {
	q := newPayment(1)
	words := strings.Fields(text)
	q.Payment.Phase, _ = risk.ParsePhase(words[0])
	_, _ = fmt.Sscan(words[1], &q.Payment.Amount)
	for _, word := range words[2:] {
		name, number, isSubject := strings.Cut(word, "=")
		if !isSubject {
			q.IsPast = q.IsPast || word == "file"
			q.Payment.MCC = cmp.Or(q.Payment.MCC, map[string]string{"mcc": deniedMCC}[word])
			continue
		}
		kind, _ := risk.ParseKind(name)
		role := map[string]risk.Role{"card": risk.RolePayer, "phone": risk.RolePayer, "device": risk.RoleOther}[name]
		if role == 0 {
			role = risk.RolePayee
		}
		q.Subjects = append(q.Subjects, numberedSubject(kind, role, int(number[0])))
	}
	return q
}

func TestWhatChecksOfOneOrderSpend(t *testing.T) {
	corrections := map[string]Correction{"approved": Approved, "declined": Declined, "failed": Declined}
	for name, c := range map[string]struct {
		steps       string // a check that ends in ! must get limit; an outcome reaches all earlier checks
		count, paid int64  // of card 1
	}{
		"retry":                         {"pre 700 card=1; pre 700 card=1; in 700 card=1 device=1", 1, 700},
		"more identifiers":              {"pre 700 card=1 account=1; in 700 card=1 phone=1 account=1 merchant=1", 1, 700},
		"fewer identifiers":             {"pre 700 card=1 merchant=1 terminal=1; in 700 card=1 terminal=1", 1, 700},
		"another device":                {"pre 700 card=1 device=1; in 700 card=1 device=2", 1, 700},
		"another terminal":              {"in 700 card=1 merchant=1 terminal=1; in 700 card=1 merchant=1 terminal=2 !", 2, 700},
		"lower amount":                  {"pre 700 card=1; in 650 card=1; in 650 card=1", 1, 700},
		"higher amount":                 {"pre 700 card=1; in 900 card=1; pre 700 card=1", 1, 900},
		"refused higher amount":         {"pre 700 card=1; in 1200 card=1 !", 1, 700},
		"then one that fits":            {"pre 700 card=1; in 1200 card=1 !; in 1000 card=1", 1, 1000},
		"refused pre, lower in":         {"pre 1200 card=1 !; in 400 card=1", 1, 400},
		"900, 899 and 898":              {"in 900 card=1; in 899 card=1 !; in 898 card=1 !", 3, 900},
		"the same in phase pre":         {"pre 900 card=1; pre 899 card=1 !; pre 898 card=1 !", 3, 900},
		"only one in after a pre":       {"pre 900 card=1; in 899 card=1; in 898 card=1 !", 2, 900},
		"approved":                      {"in 400 card=1; approved; in 400 card=1; in 400 card=1; approved; in 400 card=1 !", 3, 800},
		"declined after a raise":        {"pre 700 card=1; in 900 card=1; declined", 1, 0},
		"reversed after the approval":   {"in 900 card=1; approved; declined", 1, 900},
		"refusal frees no earlier one":  {"in 900 card=1; approved; in 899 card=1 !; declined", 2, 900},
		"failed identity check":         {"in 900 card=1; failed", 1, 0},
		"approved before a denial":      {"in 900 card=1; in 900 card=1 mcc; approved", 1, 900},
		"approved against the advice":   {"in 900 card=1 mcc; approved", 1, 900},
		"approved above the limit":      {"pre 700 card=1; in 1200 card=1 !; approved; approved; declined", 1, 1200},
		"the id again after a reversal": {"in 900 card=1; approved; declined; in 900 card=1 !", 2, 900},
		"a file denies it later":        {"in 900 card=1; in 900 card=1 mcc file", 1, 900},
		"a file allows it later":        {"in 900 card=1 file; declined; in 900 card=1 file", 1, 0},
		"approved after all":            {"in 900 card=1; failed; approved", 1, 900},
		"failed after the approval":     {"in 900 card=1; approved; failed", 1, 900},
	} {
		now := startTime
		checker := newCountingChecker(t, NewVelocityCounters(1000, 0, 0), limitRules, &now)
		answers := map[*Query]risk.Advice{}
		for step := range strings.SplitSeq(c.steps, "; ") {
			now += 1000
			if correction, isOutcome := corrections[step]; isOutcome {
				for q, advice := range answers {
					checker.Correct(q, advice, correction)
				}
				continue
			}
			text, wantsLimit := strings.CutSuffix(step, "!")
			q := orderCheck(text)
			q.Now = time.UnixMilli(now)
			if answers[q] = mustCheck(t, checker, q).Advice; (answers[q] == risk.Limit) != wantsLimit {
				t.Errorf("%s: %q got %s", name, step, answers[q])
			}
		}
		q := newPayment(2, orderCheck("in 1 card=1").Subjects...)
		mustCheck(t, checker, q)
		if got := q.Facts().ByRole[risk.RolePayer].Moves; got.Count[2] != c.count || got.PaidAmountToday != c.paid {
			t.Errorf("%s: got %d attempts and %d paid, want %d and %d", name, got.Count[2], got.PaidAmountToday, c.count, c.paid)
		}
	}
}

// There are more cards than a set has attempts, and each is checked twice.
func TestEachCardOnOneOrderIsAnAttempt(t *testing.T) {
	now := startTime
	c := newCountingChecker(t, NewVelocityCounters(1000, 0, 0), limitRules, &now)
	for card := range 15 {
		for _, phase := range []string{"pre", "in"} {
			now += 300
			q := orderCheck(fmt.Sprintf("%s 100 card=%c device=1 merchant=1", phase, 'a'+card))
			mustCheck(t, c, q)
			if got := q.Facts().ByKind[risk.KindDevice].Moves; got.Count[2] != int64(card) || got.Parties[2] != int64(card) {
				t.Fatalf("card %d, %s: the device has %+v", card, phase, got)
			}
		}
	}
}

func TestChecksAtTheSameMomentPassALimitOneByOne(t *testing.T) {
	now := startTime
	c := newCountingChecker(t, NewVelocityCounters(10_000, 0, 0), limitRules, &now)
	for n := range 2000 {
		limited := numberedSubject(risk.KindCard, risk.RolePayer, 1+n)
		if n%2 == 1 {
			limited = numberedSubject(risk.KindStore, risk.RolePayee, 1+n)
		}
		var passed atomic.Int32
		var group sync.WaitGroup
		for i := range 8 {
			group.Go(func() {
				q, v := newPayment(8*n+i, limited), &risk.Verdict{}
				q.Payment.Amount = 900
				if c.Check(q, v) == nil && v.Advice == risk.Allow {
					passed.Add(1)
				}
			})
		}
		if group.Wait(); passed.Load() != 1 {
			t.Fatalf("%d of 8 payments of %s %d have passed", passed.Load(), limited.Kind, n)
		}
	}
}

// Terminals number their payments from 1, so many of them use one id at the same time.
func TestMerchantsWithOneIDKeepTheirAttempts(t *testing.T) {
	now := startTime
	c := newCountingChecker(t, NewVelocityCounters(1000, 0, 0), limitRules, &now)
	for _, step := range []string{"pre 600", "in 500"} {
		for n := range 40 {
			now += 100
			if v := mustCheck(t, c, orderCheck(fmt.Sprintf("%s card=%c merchant=%[2]c", step, 'A'+n))); v.Advice != risk.Allow {
				t.Fatalf("%s at merchant %d got %s, because the payment was counted twice", step, n, v.Advice)
			}
		}
	}
}
