package velocity

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// checkPayments checks count payments between random accounts, spread evenly over duration.
func checkPayments(b *testing.B, node *testNode, random *rand.Rand, subjects, count int, duration time.Duration) {
	q, v := &check.Query{Payment: risk.Payment{Currency: "CNY", Phase: risk.PhaseIn}}, &risk.Verdict{}
	tokens := make([]risk.TokenLookup, 2)
	for i, role := range []risk.Role{risk.RolePayer, risk.RolePayee} {
		tokens[i].Kind = risk.KindAccount
		q.Subjects = append(q.Subjects, check.Subject{Kind: risk.KindAccount, Role: role, Asked: tokens[i : i+1]})
	}
	id := make([]byte, 8)
	for range count {
		binary.LittleEndian.PutUint64(id, random.Uint64())
		q.Payment.TransactionID, q.Payment.Amount = string(id), 100+random.Int64N(1_000_000)
		for i := range tokens {
			binary.BigEndian.PutUint64(tokens[i].Token[:], (1+random.Uint64N(uint64(subjects)))*0x9e3779b97f4a7c15)
		}
		if err := node.checker.Check(q, v); err != nil {
			b.Fatal(err)
		}
		node.now = node.now.Add(duration / time.Duration(count))
	}
}

// BenchmarkStart measures startup with many saved counters. Checks must wait for Open, but not for
// Load.
func BenchmarkStart(b *testing.B) {
	for _, subjects := range []int{32_768, 2_000_000} {
		b.Run(fmt.Sprintf("subjects=%d", subjects), func(b *testing.B) {
			node := newTestNode(b, subjects)
			checkPayments(b, node, rand.New(rand.NewPCG(1, 1)), subjects, 3*subjects, 20*24*time.Hour)
			node.log.Save()
			// Each save also writes some unchanged counters. Save until the file holds all of them.
			for range maxSavesPerPass {
				node.log.Save()
			}
			node.checker = nil
			openTime, loadTime := time.Duration(0), time.Duration(0)
			for b.Loop() {
				start := time.Now()
				counters := check.NewVelocityCounters(subjects, 0, 0)
				l, err := Open(node.dir, counters, node.log.opts)
				if err != nil {
					b.Fatal(err)
				}
				openTime += time.Since(start)
				start = time.Now()
				l.Load(b.Context())
				loadTime += time.Since(start)
			}
			b.ReportMetric(openTime.Seconds()*1000/float64(b.N), "open-ms")
			b.ReportMetric(loadTime.Seconds()*1000/float64(b.N), "read-ms")
			b.ReportMetric(float64(node.log.size)/float64(subjects), "B/subject")
		})
	}
}

// BenchmarkBytesWrittenPerMinute measures the steady state at 1,000 payments a second.
func BenchmarkBytesWrittenPerMinute(b *testing.B) {
	for _, subjects := range []int{32_768, 2_000_000} {
		b.Run(fmt.Sprintf("subjects=%d", subjects), func(b *testing.B) {
			node, random := newTestNode(b, subjects), rand.New(rand.NewPCG(1, 1))
			checkPayments(b, node, random, subjects, 3*subjects, 20*24*time.Hour)
			for range maxSavesPerPass + 1 {
				node.log.Save()
			}
			written := int64(0)
			for b.Loop() {
				for range 2 {
					b.StopTimer()
					checkPayments(b, node, random, subjects, 30_000, maxSavePause)
					b.StartTimer()
					written += node.log.Save()
				}
			}
			b.ReportMetric(float64(written)/float64(b.N)/1e6, "MB/minute")
		})
	}
}
