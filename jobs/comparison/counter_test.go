package comparison

import (
	"fmt"
	"runtime"
	"testing"
)

func BenchmarkMemoryPerPayment(b *testing.B) {
	const payments = 100_000
	for _, phases := range [][]string{{"pre"}, {"in", "pre"}} {
		b.Run(fmt.Sprint(len(phases), "-checks"), func(b *testing.B) {
			var bytes float64
			for b.Loop() {
				before := liveBytes()
				c := newCounter(now)
				for i := range payments {
					for _, phase := range phases {
						d := answer("T allow approved payee.merchant=a payer.card=x payer.phone=p phase=" + phase)
						d.Payment.TransactionId = fmt.Sprintf("T-%020d", i)
						c.addAnswer(d)
					}
				}
				bytes = liveBytes() - before
				c.finish()
			}
			b.ReportMetric(bytes/payments, "B/payment")
		})
	}
}

func liveBytes() float64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc)
}
