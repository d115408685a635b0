package node

import (
	"fmt"
	"math/rand/v2"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/rules/industry"
)

// tenCounters has one subject for each counter in a check of newPayments.
const tenCounters = `name: ten
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  a: {by: payer, only: paid, window: year}
  b: {by: payer, only: paid, window: month}
  c: {by: [payer, payee], only: passed, window: 30d}
  d: {by: [payer, device], only: passed, window: 90d}
  e: {by: payer, where: payment.amount <= 20000, window: 1h}
  f: {by: payer, distinct: payee, window: 8h}
  g: {by: ip, distinct: payer, window: 1h}
  h: {by: payee, window: 180d}
  i: {by: payer, only: passed, window: 90d}
  j: {by: payer, only: stopped, window: 1h}
rules:
  - id: all
    phase: in
    when: >-
      counters.a.amount + counters.b.amount + counters.c.count + counters.d.count + counters.e.count + counters.f.distinct +
      counters.g.distinct + counters.h.since_first + counters.i.largest + counters.j.count < 0
    advice: deny
    reason: {en: a, zh: a}
`

// newPayments returns batches of payments by 100,000 payers at 5,000 shops, with raw identifiers.
func newPayments(b *testing.B, count int) (messages [][]byte) {
	rng := rand.New(rand.NewPCG(1, 2))
	for first := 0; first < count; first += benchBatch {
		req := &apiv1.CheckBatchRequest{}
		for i := range benchBatch {
			payer := rng.IntN(100_000)
			req.Checks = append(req.Checks, &apiv1.CheckRequest{
				Payment: &apiv1.Payment{TransactionId: fmt.Sprint("T-", first+i), Amount: 1 + rng.Int64N(40_000), Currency: "CNY", Mcc: "5411", Channel: "app", Phase: "in"},
				Subjects: []*apiv1.Subject{
					{Kind: "account", Role: "payer", Value: fmt.Sprintf("0102/44001%07d", payer)},
					{Kind: "device", Role: "payer", Value: fmt.Sprint("handset-", payer)},
					{Kind: "ip", Value: fmt.Sprintf("58.20.%d.%d", payer/250%250, 1+payer%250)},
					{Kind: "merchant", Role: "payee", Value: fmt.Sprint("0102/", 100_000+rng.IntN(5000))},
				},
			})
		}
		data, err := req.MarshalVT()
		if err != nil {
			b.Fatal(err)
		}
		messages = append(messages, data)
	}
	return messages
}

// BenchmarkDeclaredCounters measures a batched check of a new payment with the starter rules, as BenchmarkBatch does.
// Use -benchtime 500000x, so that both cases have the same history.
func BenchmarkDeclaredCounters(b *testing.B) {
	ten, err := rules.CompileOwn([]byte(tenCounters))
	if err != nil {
		b.Fatal(err)
	}
	for _, own := range []*rules.Program{nil, ten} {
		b.Run(fmt.Sprint("declared=", own != nil), func(b *testing.B) {
			counters := check.NewVelocityCounters(100_000, 0, 1<<30)
			counters.UseLog(countlog.New(1 << 20))
			node := newNodeWithRules(b, counters, "")
			view := node.checker.Load()
			node.checker.ApplyBatch(check.Batch{Version: view.Version, Head: view.Head, Time: view.Time, Rules: []check.RuleSet{{Version: 2, Text: industry.Complete}}})
			node.checker.SetOwnRules(check.OwnRules{Program: own})
			node.storeDecisions(b)
			service, messages := node.newChecks(), newPayments(b, b.N)
			response, caller := &wire.RawResponse{}, identity.Identity{Institution: node.creds.Identity.Institution, Role: identity.RoleHub}
			b.ReportAllocs()
			b.ResetTimer()
			for _, message := range messages {
				if _, err := service.Batch(b.Context(), message, caller, response); err != nil {
					b.Fatal(err)
				}
			}
			if own != nil && len(counters.Registry().All()) < 10 {
				b.Fatal("the counters were not used")
			}
		})
	}
}
