package check

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

func BenchmarkUnlistedCheck(b *testing.B) {
	for _, n := range []numberedSource{10_000, 1_000_000, 10_000_000} {
		c, query := newUnlistedCheck(b, n)
		b.Run(fmt.Sprintf("subjects=6/keys=%d", n), func(b *testing.B) {
			q, v := query(), &risk.Verdict{}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				changeTokens(q, i)
				if err := c.Check(q, v); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run(fmt.Sprintf("subjects=6/keys=%d/parallel", n), func(b *testing.B) {
			b.ReportAllocs()
			b.RunParallel(func(pb *testing.PB) {
				q, v := query(), &risk.Verdict{}
				for i := rand.Int(); pb.Next(); i++ {
					changeTokens(q, i)
					if err := c.Check(q, v); err != nil {
						b.Error(err)
						return
					}
				}
			})
		})
	}
}

// changeTokens puts other tokens into a query, so that the needed parts of the filter are not in
// the CPU cache.
func changeTokens(q *Query, i int) {
	for j := range q.Subjects {
		a := &q.Subjects[j].Asked[0]
		a.Token = keyNumber(1<<40 + 6*i + j).Token
	}
}

func BenchmarkListedCheck(b *testing.B) {
	source := newTestSource()
	c := newChecker(b, source, 0, Config{})
	c.ApplyBatch(source.list(keysFrom(0, 1000)...))
	q, v := queryFor(keyNumber(7)), &risk.Verdict{}
	b.ReportAllocs()
	for b.Loop() {
		if err := c.Check(q, v); err != nil || !v.Listed {
			b.Fatal(err)
		}
	}
}

func BenchmarkFilterMiss(b *testing.B) {
	for _, n := range []int{1_000_000, 10_000_000} {
		c := newChecker(b, numberedSource(n), 0, Config{})
		f := &c.Load().filter
		b.Run(fmt.Sprintf("keys=%d", n), func(b *testing.B) {
			for i := uint64(1); b.Loop(); i++ {
				f.lookup(i*0x9e3779b97f4a7c15, Key{})
			}
			b.ReportMetric(c.Stats().FalsePositiveRate, "fpr")
		})
	}
}

func BenchmarkBuild(b *testing.B) {
	for _, n := range []numberedSource{1_000_000, 10_000_000} {
		b.Run(fmt.Sprintf("keys=%d", n), func(b *testing.B) {
			c := newChecker(b, n, 0, Config{})
			for b.Loop() {
				if err := c.Rebuild(context.Background()); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(c.Stats().Bytes)/float64(n), "bytes/key")
		})
	}
}

func toKeySums(keys []Key) []KeySum {
	list := make([]KeySum, len(keys))
	for i, k := range keys {
		list[i] = KeySum{k, 1}
	}
	return list
}

// BenchmarkApplyBatch adds 512 listings. The filter stores its keys in layers, and the newest layer
// is nearly full.
func BenchmarkApplyBatch(b *testing.B) {
	c := newChecker(b, numberedSource(1_000_000), 0, Config{})
	c.ApplyBatch(Batch{Version: 1, Linked: toKeySums(keysFrom(1<<40, 60_000))})
	full := c.Load()
	batch := Batch{Version: 2, Linked: toKeySums(keysFrom(1<<41, risk.MaxItems))}
	b.ReportAllocs()
	for b.Loop() {
		c.view.Store(full)
		full.next = make(chan struct{})
		c.ApplyBatch(batch)
	}
}

// BenchmarkIndexBuilder builds an index of 10 million keys that are already in memory.
func BenchmarkIndexBuilder(b *testing.B) {
	const n = 10_000_000
	for b.Loop() {
		var g indexBuilder
		for i := range uint64(n) {
			g.add((i+1)*0x9e3779b97f4a7c15, ListingChecksum(i|1))
		}
		x := g.build()
		if err := g.verify(x); err != nil {
			b.Fatal(err)
		}
		b.ReportMetric(float64(x.size())/n, "B/key")
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/n, "ns/key")
}

// On its first day, a rule set runs together with the former one. All payments of this benchmark
// pass, as nearly all do in reality.
func BenchmarkFirstDayCheck(b *testing.B) {
	for _, first := range []bool{false, true} {
		b.Run(fmt.Sprintf("first=%v", first), func(b *testing.B) {
			c, query := newUnlistedCheck(b, numberedSource(10_000))
			if first {
				c.config.OnFirstDayPayment = func(*FirstDayPayment) {}
				c.ApplyBatch(Batch{Rules: []RuleSet{{2, industry.Source}}, FormerSet: RuleSet{1, industry.Source}, ActiveSince: c.config.Now().UnixMilli()})
			}
			q, v := query(), &risk.Verdict{}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				changeTokens(q, i)
				if err := c.Check(q, v); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkListedCheckWithStarterRules checks a payment with four subjects at night, when most rules match.
func BenchmarkListedCheckWithStarterRules(b *testing.B) {
	suspicion := func(l *risk.ListingDetail) { l.Body.Tier = 0 }
	victim := func(l *risk.ListingDetail) { l.Body.Part = risk.CaseRoleVictim }
	first, second := newFirstHandReport(merchantKey, 1, 46, risk.Deny), newFirstHandReport(merchantKey, 2, 46, risk.Deny)
	card := situationKeys[2]
	for _, c := range []struct {
		name     string
		listings []risk.ListingDetail
	}{
		{"none", nil},
		{"one", []risk.ListingDetail{first}},
		{"confirmed", []risk.ListingDetail{first, second}},
		{"mule", []risk.ListingDetail{newFirstHandReport(card, 1, 1013, risk.HoldFunds), newFirstHandReport(card, 2, 1013, risk.HoldFunds)}},
		{"mixed", []risk.ListingDetail{
			first, second, newFirstHandReport(accountKey, 3, 12, risk.Deny, suspicion), newFirstHandReport(card, 3, 1004, risk.StepUp, victim),
		}},
	} {
		b.Run(c.name, func(b *testing.B) {
			source := newTestSource()
			source.write(func(byKey map[Key][]risk.ListingDetail) {
				for _, l := range c.listings {
					key := Key{l.Listing.Item.Kind, l.Body.Token}
					byKey[key] = append(byKey[key], l)
				}
			}, nil, nil)
			now := time.UnixMilli(reportTime).Add(17 * time.Hour)
			checker := newChecker(b, source, 1, Config{Now: func() time.Time { return now }})
			checker.ApplyBatch(Batch{Version: 1, Protocol: risk.ProtocolVersion, Rules: []RuleSet{{1, industry.Source}}})
			q, v := queryFor(situationKeys...), &risk.Verdict{}
			q.Subjects[2].Role, q.Subjects[3].Role = risk.RolePayer, risk.RolePayer
			q.Payment = risk.Payment{Amount: 12_345, Currency: "CNY", MCC: "5411", Channel: "app", Phase: risk.PhaseIn}
			b.ReportAllocs()
			for b.Loop() {
				if err := checker.Check(q, v); err != nil || v.Listed != (c.listings != nil) {
					b.Fatal(err, v)
				}
			}
		})
	}
}
