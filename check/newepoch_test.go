package check

import (
	"fmt"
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
			c := newChecker(t, newTestSource(), 0, Config{Dynamics: newCountersWithHabits(slots, 100), Now: func() time.Time { return now }, MaxAge: 1000 * time.Hour})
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
