package node

import (
	"fmt"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

const benchBatch = 64

// newNodeWithRules returns a node with a hundred typical rules plus extraRules. The node counts
// payments if counters is not nil.
func newNodeWithRules(b *testing.B, counters *check.VelocityCounters, extraRules string) *testNode {
	node := newTestNode(b)
	var text strings.Builder
	text.WriteString("name: bench\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n" + extraRules)
	for i := range 100 {
		when := fmt.Sprintf(`payment.mcc == "%d" && payment.amount > %d`, 5000+i%1000, 900_000+i)
		switch i % 4 {
		case 1:
			when = fmt.Sprintf(`payee.listed && payment.amount > %d`, 900_000+i)
		case 2:
			when = fmt.Sprintf(`any.reporters >= 2 && payment.country != "C%c"`, 'A'+rune(i%26))
		case 3:
			when = fmt.Sprintf(`payment.channel == "c%d" && payer.level == 1`, i)
		}
		fmt.Fprintf(&text, "- {id: b-%d, phase: in, when: '%s', advice: observe, reason: {en: b, zh: b}}\n", i, when)
	}
	var err error
	if node.checker, err = check.New(check.Config{Now: node.now, Dynamics: counters}); err != nil {
		b.Fatal(err)
	}
	if err := node.reloadState(); err != nil {
		b.Fatal(err)
	}
	if err := node.checker.Rebuild(b.Context()); err != nil { // build the filter of listed tokens, which a new checker lacks
		b.Fatal(err)
	}
	node.checker.MarkViewComplete(node.at)
	node.metrics = node.newMetrics()
	view := node.checker.Load()
	node.checker.ApplyBatch(check.Batch{Version: view.Version, Head: view.Head, Time: view.Time, Rules: []check.RuleSet{{Version: 1, Text: []byte(text.String())}}})
	if node.checker.Load().Program == nil {
		b.Fatal("the rules do not compile")
	}
	return node
}

// unlistedBatches returns encoded batch requests. Each check has six identifiers, none of them
// listed. The identifiers are sent as hashed tokens unless raw is true.
func (node *testNode) unlistedBatches(raw bool) (messages [][]byte) {
	keys := node.keys.Current()
	for m := range 32 {
		req := &apiv1.CheckBatchRequest{}
		for i := m * benchBatch; i < (m+1)*benchBatch; i++ {
			request := &apiv1.CheckRequest{ScopesVersion: keys.ScopesVersion, Payment: &apiv1.Payment{Amount: int64(i) * 17, Currency: "CNY",
				Mcc: fmt.Sprint(5000 + i%1000), Channel: "netsunion", Country: "CN", PayerCountry: "CN", Phase: "in"}}
			for _, s := range []struct{ kind, role, value string }{
				{"account", "payer", fmt.Sprintf("0102/%012x", i*7919)}, {"merchant", "payee", fmt.Sprintf("bench/%012x", i*7919)},
				{"ip", "", fmt.Sprintf("203.0.%d.%d", i>>8&255, i&255)}, {"device", "payer", fmt.Sprintf("bench-%012x", i*7919)},
				{"terminal", "payee", fmt.Sprintf("bench/%012x", i*7919)}, {"mini_program", "", fmt.Sprintf("bench-%012x", i*7919)},
			} {
				subject := &apiv1.Subject{Kind: s.kind, Role: s.role, Value: s.value}
				if kind, _ := risk.ParseKind(s.kind); !raw {
					tokens, err := keys.Ring.AppendLookups(nil, kind, s.value, token.ScopesInUse{})
					if err != nil {
						node.t.Fatal(err)
					}
					subject.Value = ""
					for _, a := range tokens {
						subject.Tokens = append(subject.Tokens, &apiv1.AskedToken{Scope: wire.Scope(a.Scope), Epoch: uint32(a.Epoch), Token: a.Token[:]})
					}
				}
				request.Subjects = append(request.Subjects, subject)
			}
			req.Checks = append(req.Checks, request)
		}
		data, err := req.MarshalVT()
		if err != nil {
			node.t.Fatal(err)
		}
		messages = append(messages, data)
	}
	return messages
}

// BenchmarkBatch measures everything that a node does with batches of 64 checks, except for the
// transport. It compares tokens with raw identifiers. It also turns on the recording of checks
// and the payment counters, neither of which should slow checks down. Times are for one check.
func BenchmarkBatch(b *testing.B) {
	newCounters := func() *check.VelocityCounters {
		counters := check.NewVelocityCounters(32_768, 0, 0)
		counters.UseLog(countlog.New(1 << 20))
		return counters
	}
	velocityRule := "- {id: m, phase: in, when: 'payer.count_1h > 100000', advice: observe, reason: {en: m, zh: m}}\n"
	for _, c := range []struct {
		name       string
		raw        bool
		decisions  bool
		counters   *check.VelocityCounters
		extraRules string
	}{
		{name: "tokens"},
		{name: "raw", raw: true},
		{name: "tokens/decisions", decisions: true},
		{name: "tokens/dynamics", counters: newCounters(), extraRules: velocityRule},
		{name: "tokens/dynamics that no rule reads", counters: newCounters()},
	} {
		b.Run(c.name, func(b *testing.B) {
			node := newNodeWithRules(b, c.counters, c.extraRules)
			if c.decisions {
				node.storeDecisions(b)
			} else {
				node.features.answers.Recorder = nil
			}
			service, messages := node.newChecks(), node.unlistedBatches(c.raw)
			response, caller := &wire.RawResponse{}, identity.Identity{Institution: "member", Role: identity.RoleHub}
			b.ReportAllocs()
			b.ResetTimer()
			for i := 0; i < b.N; i += benchBatch {
				if _, err := service.Batch(b.Context(), messages[i/benchBatch%len(messages)], caller, response); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
