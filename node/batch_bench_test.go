package node

import (
	"context"
	"fmt"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

const benchBatch = 64

// newNodeWithRules returns a desk with a hundred typical rules, and the rules in more. It counts
// payments if dynamics is not nil.
func newNodeWithRules(b *testing.B, dynamics *check.VelocityCounters, more string) *testNode {
	d := newTestNode(b)
	var text strings.Builder
	text.WriteString("name: bench\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n" + more)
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
	if d.checker, err = check.New(check.Config{Now: d.now, Dynamics: dynamics}); err != nil {
		b.Fatal(err)
	}
	if err := d.reloadState(); err != nil {
		b.Fatal(err)
	}
	if err := d.checker.Rebuild(b.Context()); err != nil { // it begins without a filter
		b.Fatal(err)
	}
	d.checker.MarkViewComplete(d.at)
	d.metrics = d.newMetrics()
	view := d.checker.Load()
	d.checker.ApplyBatch(check.Batch{Version: view.Version, Head: view.Head, Time: view.Time, Rules: []check.RuleSet{{Version: 1, Text: []byte(text.String())}}})
	if d.checker.Load().Program == nil {
		b.Fatal("the rules do not compile")
	}
	return d
}

// unlistedBatches returns messages with checks of six subjects each. None of the subjects is listed.
func (d *testNode) unlistedBatches(raw bool) (messages [][]byte) {
	keys := d.keys.Current()
	for m := range 32 {
		req := &apiv1.CheckBatchRequest{}
		for i := m * benchBatch; i < (m+1)*benchBatch; i++ {
			one := &apiv1.CheckRequest{ScopesVersion: keys.ScopesVersion, Payment: &apiv1.Payment{Amount: int64(i) * 17, Currency: "CNY",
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
						d.t.Fatal(err)
					}
					subject.Value = ""
					for _, a := range tokens {
						subject.Tokens = append(subject.Tokens, &apiv1.AskedToken{Scope: wire.Scope(a.Scope), Epoch: uint32(a.Epoch), Token: a.Token[:]})
					}
				}
				one.Subjects = append(one.Subjects, subject)
			}
			req.Checks = append(req.Checks, one)
		}
		data, err := req.MarshalVT()
		if err != nil {
			d.t.Fatal(err)
		}
		messages = append(messages, data)
	}
	return messages
}

// BenchmarkBatch measures everything that a node does with batches of 64 checks, except for the
// transport. It does so with tokens and with raw identifiers, and with and without the journal and the
// dynamics, which should not slow checks down. Times are for one check.
func BenchmarkBatch(b *testing.B) {
	dynamics := func() *check.VelocityCounters {
		d := check.NewVelocityCounters(32_768)
		d.TrackChanges() // as in a node that keeps them on disk
		return d
	}
	moves := "- {id: m, phase: in, when: 'payer.count_1h > 100000', advice: observe, reason: {en: m, zh: m}}\n"
	for _, c := range []struct {
		name         string
		raw, journal bool
		decisions    bool
		dynamics     *check.VelocityCounters
		more         string
	}{
		{name: "tokens"},
		{name: "raw", raw: true},
		{name: "tokens/journal", journal: true},
		{name: "tokens/decisions", decisions: true},
		{name: "tokens/dynamics", dynamics: dynamics(), more: moves},
		{name: "tokens/dynamics that no rule reads", dynamics: dynamics()},
	} {
		b.Run(c.name, func(b *testing.B) {
			d := newNodeWithRules(b, c.dynamics, c.more)
			journal := d.features.lookback
			defer func() { d.features.lookback = journal }()
			if c.journal {
				ctx, stop := context.WithCancel(context.Background())
				done := make(chan struct{})
				go func() { _ = journal.Run(ctx); close(done) }()
				defer func() { stop(); <-done }()
			} else {
				d.features.lookback = nil
			}
			if c.decisions {
				d.storeDecisions(b)
			}
			service, messages := d.newChecks(), d.unlistedBatches(c.raw)
			response, caller := &wire.RawResponse{}, Identity{Institution: "member", Role: RoleHub}
			b.ReportAllocs()
			b.ResetTimer()
			for i := 0; i < b.N; i += benchBatch {
				if _, err := service.Batch(b.Context(), messages[i/benchBatch%len(messages)], caller, response); err != nil {
					b.Fatal(err)
				}
			}
			if c.journal {
				b.ReportMetric(100*float64(journal.Dropped())/float64(b.N), "%dropped")
			}
		})
	}
}
