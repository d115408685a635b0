package check

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// Rotating the token key starts a new epoch, in which every subject has a new token. The payment
// counters must carry over.
func TestCountersSurviveKeyRotation(t *testing.T) {
	for name, slots := range map[string]int{"with free slots": 1000, "without free slots": 4} {
		t.Run(name, func(t *testing.T) {
			now := time.UnixMilli(startTime)
			// Dynamics is the table of per-subject payment counters.
			c := newChecker(t, newTestSource(), 0, Config{Dynamics: NewVelocityCounters(slots, 0, 0), Now: func() time.Time { return now }, MaxAge: 1000 * time.Hour})
			c.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(countingRules)}}})
			oldToken := risk.TokenLookup{Kind: risk.KindPhone, Epoch: 1, Token: risk.Token{1, 2, 3}}
			newToken := risk.TokenLookup{Kind: risk.KindPhone, Epoch: 2, Token: risk.Token{9, 8, 7}}
			queryCount := 0
			checkPayment := func(phone []risk.TokenLookup) rules.Velocity {
				queryCount++
				q := &Query{Payment: risk.Payment{TransactionID: fmt.Sprint(queryCount), Amount: 100, Currency: "CNY", Phase: risk.PhaseIn}, Subjects: []Subject{
					{Kind: risk.KindPhone, Role: risk.RolePayer, Asked: phone},
					{Kind: risk.KindMerchant, Role: risk.RolePayee, Asked: []risk.TokenLookup{{Kind: risk.KindMerchant, Token: risk.Token{5, byte(phone[0].Epoch)}}}}}}
				mustCheck(t, c, q)
				return q.Facts().ByRole[risk.RolePayer].Moves // the payer's payment counters
			}
			payments := int64(0)
			for _, phoneTokens := range [][]risk.TokenLookup{{oldToken}, {newToken, oldToken}, {newToken}} {
				for range 5 {
					velocity := checkPayment(phoneTokens)
					if velocity.Count[2] != payments || velocity.Amount[2] != 100*payments || velocity.Payments != payments || velocity.Parties[2] > 1 {
						t.Fatalf("with tokens for %d epochs: want %d payments, got %+v", len(phoneTokens), payments, velocity)
					}
					payments++
				}
				for otherSubject := range byte(3) { // fill the remaining slots with other subjects
					now = now.Add(time.Second)
					checkPayment([]risk.TokenLookup{{Kind: risk.KindPhone, Epoch: 1, Token: risk.Token{100 + otherSubject}}})
				}
			}
		})
	}
}

func TestOutcomeReachesAPaymentFromBeforeKeyRotation(t *testing.T) {
	for _, c := range []struct {
		mcc      string
		outcomes []Correction
		want     int64
	}{
		{deniedMCC, []Correction{Approved, Approved, Declined}, 200},
		{"", []Correction{Declined, Declined}, 100},
		{"", []Correction{Declined, NotDeclined}, 200},
	} {
		now := startTime
		p := newPair(t, &now)
		before, after := numberedSubject(risk.KindCard, risk.RolePayer, 1), numberedSubject(risk.KindCard, risk.RolePayer, 2)
		after.Asked[0].Epoch = 2
		after.Asked = append(after.Asked, before.Asked...)
		q := newPayment(1, before)
		q.Now, q.Payment.MCC = time.UnixMilli(now), c.mcc
		advice := mustCheck(t, p.nodes[0], q).Advice
		mustCheck(t, p.nodes[0], newPayment(2, after))
		p.exchange()
		p.restart(1)
		for _, correction := range c.outcomes {
			p.nodes[0].Correct(q, advice, correction)
			velocityOf(t, p.nodes[0], after)
		}
		p.exchange()
		for node, checker := range p.nodes {
			if got := velocityOf(t, checker, after).PaidAmountToday; got != c.want {
				t.Errorf("%s, then %v: node %d has %d paid, want %d", advice, c.outcomes, node, got, c.want)
			}
		}
	}
}

func TestCountsThatANewKeyHasCutShortSaySo(t *testing.T) {
	const never, hour = 0, int64(time.Hour / time.Millisecond)
	noon := startTime - startTime%(24*hour) + 36*hour
	for _, c := range []struct {
		name, fact               string
		oldestSince, newestSince int64
		wantNote                 bool
	}{
		{"the first key", "count_24h", never, never, false},
		{"counts while both keys are in use", "count_24h", never, noon - hour, false},
		{"counterparties while both keys are in use", "parties_24h", never, noon - hour, true},
		{"counterparties since the change", "parties_1h", never, noon - 2*hour, false},
		{"a window that began under the closed key", "count_24h", noon - 2*hour, noon - 2*hour, true},
		{"a window that began later", "count_1h", noon - 2*hour, noon - 2*hour, false},
		{"a daily limit on the day of the change", "paid_amount_today", noon - hour, noon - hour, true},
		{"a daily limit on the next day", "paid_amount_today", noon - 13*hour, noon - 13*hour, false},
		{"usual amounts after a week", "excess", noon - 7*24*hour, noon - 7*24*hour, true},
		{"a third key soon after the second", "count_24h", noon - 2*hour, noon - hour, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			now, d := noon, NewVelocityCounters(16, 0, 0)
			source := "name: one\nutc_offset: '+00:00'\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n" +
				"  - {id: one, phase: in, when: payer." + c.fact + " > 500, advice: deny, reason: {en: One., zh: 一。}}\n"
			checker := newCountingChecker(t, d, source, &now)
			d.SetKeyChanges(c.oldestSince, c.newestSince)
			v := mustCheck(t, checker, newPayment(1, numberedSubject(risk.KindPhone, risk.RolePayer, 1)))
			hasNote := slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Rule == risk.ReasonInput })
			if hasNote != c.wantNote || v.Advice != risk.Allow {
				t.Errorf("got %v with the reasons %+v; want allow, and a note: %v", v.Advice, v.Reasons, c.wantNote)
			}
		})
	}
}
