package check

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// BenchmarkStarterRulesWithCounters checks payments of customers with an account and a device, with
// the counters of a node's default settings.
func BenchmarkStarterRulesWithCounters(b *testing.B) {
	for _, customers := range []uint64{1000, 200_000} {
		b.Run(fmt.Sprintf("customers=%d", customers), func(b *testing.B) {
			d, now := newLoggedCounters(32_768, 0), time.UnixMilli(startTime)
			c := newChecker(b, newTestSource(), 0, Config{Dynamics: d, MaxAge: 1000 * time.Hour, Now: func() time.Time { return now }})
			c.ApplyBatch(Batch{Rules: []RuleSet{{1, industry.Source}}})
			q, v := &Query{}, &risk.Verdict{}
			for i, kind := range []risk.Kind{risk.KindAccount, risk.KindDevice, risk.KindMerchant, risk.KindTerminal} {
				role := []risk.Role{risk.RolePayer, risk.RolePayee}[i/2]
				q.Subjects = append(q.Subjects, Subject{Kind: kind, Role: role, Asked: []risk.TokenLookup{{Kind: kind}}})
			}
			q.Payment = risk.Payment{TransactionID: "T-20261222-00000001", Amount: 12_345, Currency: "CNY", MCC: "5411", Phase: risk.PhaseIn}
			rng := rand.New(rand.NewPCG(1, 2))
			pay := func() {
				if now = now.Add(time.Millisecond); now.UnixMilli()%10_000 == 0 {
					d.trimLog()
				}
				customer := (1 + rng.Uint64N(customers)) * 0x9e3779b97f4a7c15
				for i, number := range [...]uint64{customer, customer, rng.Uint64(), rng.Uint64()} {
					binary.BigEndian.PutUint64(q.Subjects[i].Asked[0].Token[:], number)
				}
				if err := c.Check(q, v); err != nil {
					b.Fatal(err)
				}
			}
			for range 600_000 { // until the tables have their size
				pay()
			}
			b.ReportAllocs()
			for b.Loop() {
				pay()
			}
		})
	}
}
