package check

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/risknet/risknet/client/benchload"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// BenchmarkMillionCustomers checks payments with rules that read counts. The tables fill up while it runs, so
// compare runs of the same length, such as -benchtime 3000000x.
func BenchmarkMillionCustomers(b *testing.B) {
	d, now := newLoggedCounters(1, 1<<30), time.UnixMilli(startTime)
	c := newChecker(b, newTestSource(), 0, Config{Dynamics: d, MaxAge: 1000 * time.Hour, Now: func() time.Time { return now }})
	c.ApplyBatch(Batch{Rules: []RuleSet{{1, benchload.Rules(industry.Source)}}})
	q, v := &Query{}, &risk.Verdict{}
	for i, kind := range []risk.Kind{risk.KindAccount, risk.KindPhone, risk.KindDevice, risk.KindMerchant, risk.KindTerminal} {
		role := []risk.Role{risk.RolePayer, risk.RolePayee}[i/3]
		q.Subjects = append(q.Subjects, Subject{Kind: kind, Role: role, Asked: []risk.TokenLookup{{Kind: kind}}})
	}
	q.Payment = risk.Payment{Currency: "CNY", MCC: "5411", Phase: risk.PhaseIn}
	rng := rand.New(rand.NewPCG(1, 2))
	letters := make([]byte, 4<<20) // each twelve in a row are a transaction id
	for i := range letters {
		letters[i] = 'a' + byte(rng.IntN(26))
	}
	ids, start := string(letters), 0
	for b.Loop() {
		now = now.Add(15 * time.Microsecond)
		share := rng.Float64()
		customer, merchant := rng.Uint64N(1_000_000), uint64(share*share*50_000)
		for i, number := range [...]uint64{customer, customer, customer, merchant, merchant} {
			binary.BigEndian.PutUint64(q.Subjects[i].Asked[0].Token[:], (1+8*number+uint64(i))*0x9e3779b97f4a7c15)
		}
		q.Payment.Amount = 1 + rng.Int64N(90_000)
		q.Payment.TransactionID = ids[start : start+12]
		if start = (start + 1) % (len(ids) - 12); start%10_000 == 0 {
			d.trimLog()
		}
		if err := c.Check(q, v); err != nil {
			b.Fatal(err)
		}
	}
}
