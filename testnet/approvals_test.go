//go:build guides

package testnet

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// shuffle sends checks and outcomes of the payment to both nodes, without waiting for their feeds. At least one
// outcome is an approval. No check follows it, because that would be another payment.
func (p shopPayment) shuffle(random *rand.Rand) (steps []string) {
	var sent []*apiv1.PaymentOutcome
	isApproved := false
	for len(steps) < 8 || !isApproved {
		name := habitNodes[random.IntN(2)]
		c := p.clientAt("hub", name)
		if len(p.answers) == 0 || !isApproved && random.IntN(2) == 0 {
			q := p.question([]string{"pre", "in"}[random.IntN(2)], []string{"5411", "0001", "0002"}[random.IntN(3)], 900)
			answer, err := c.Check(p.ctx, q)
			p.must(err)
			p.awaitDecision(c, answer.DecisionId)
			p.answers = append(p.answers, answer.DecisionId)
			steps = append(steps, name+" "+answer.Advice)
			continue
		}
		o := &apiv1.PaymentOutcome{TransactionId: fmt.Sprint("T-", p.number), Result: []string{"approved", "declined"}[random.IntN(2)]}
		switch form := random.IntN(4); {
		case form == 0: // so the times are in another order than the reports
			o.AtMs = time.Now().UnixMilli() + 1 + random.Int64N(5000)
		case form == 1:
			o.TransactionId, o.DecisionId = "", p.answers[random.IntN(len(p.answers))]
		case form == 2 && len(sent) > 0:
			o = sent[random.IntN(len(sent))]
		}
		results, err := c.ReportOutcomes(p.ctx, []*apiv1.PaymentOutcome{o})
		if p.must(err); results[0].Error != "" {
			p.t.Fatal(results[0].Error)
		}
		sent, steps = append(sent, o), append(steps, fmt.Sprint(name, " ", o))
		isApproved = isApproved || o.Result == "approved"
	}
	return steps
}

func TestAcknowledgedApprovalsCountOnceInAnyOrder(t *testing.T) {
	zone := fmt.Sprintf("utc_offset: \"%+03d:00\"\n", 12-time.Now().UTC().Hour())
	n := startCountingNetwork(t, zone+setbackRules)
	paymentOf := func(seed int) shopPayment {
		return shopPayment{&habitPayment{habitNetwork: n, institution: "hub", number: seed}}
	}
	steps := make([][]string, 60)
	for seed := range steps {
		steps[seed] = paymentOf(seed).shuffle(rand.New(rand.NewPCG(uint64(seed), 1)))
	}
	expectOnce := func(when string) {
		for seed := range steps {
			for _, name := range habitNodes {
				if f := paymentOf(seed).facts(name); f.PaidCountToday != 1 || f.PaidAmountToday != 900 {
					t.Errorf("seed %d, %s: %s has %d payments of %d in total after %q", seed, when, name, f.PaidCountToday, f.PaidAmountToday, steps[seed])
				}
			}
		}
	}
	n.awaitFeeds()
	expectOnce("once synchronized")
	n.restart()
	expectOnce("once ready again")
}
