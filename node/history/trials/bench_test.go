package trials

import (
	"encoding/binary"
	"fmt"
	"runtime"
	"syscall"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/rules/industry"
)

// BenchmarkTrial replays a million recorded payments against the starter rules plus one new rule,
// without the throttling that a node applies.
func BenchmarkTrial(b *testing.B) { benchmarkTrial(b, risk.PhaseIn) }

// BenchmarkTwoPhases is like BenchmarkTrial, but each payment was checked twice.
func BenchmarkTwoPhases(b *testing.B) { benchmarkTrial(b, risk.PhasePre, risk.PhaseIn) }

func benchmarkTrial(b *testing.B, phases ...risk.Phase) {
	const paymentCount = 1_000_000
	archive := recordAnswers(b, paymentCount, phases)
	active, err := rules.Compile(industry.Source)
	if err != nil {
		b.Fatal(err)
	}
	merged, err := rules.Merge(industry.Source, []byte("{id: large, phase: [pre, in], when: payment.amount >= 950000, advice: deny, reason: {en: x, zh: x}}"))
	if err != nil {
		b.Fatal(err)
	}
	candidate, err := rules.Compile(merged.Source)
	if err != nil {
		b.Fatal(err)
	}
	b.ResetTimer()
	started := cpuTime(b)
	for range b.N {
		trial := New(active, candidate, 5, func(uint32) *rules.NeededFacts { return active.NeededFacts() })
		// The walk calls See for each recorded decision, and continues while More returns true.
		walk := &decisions.Walk{Institution: "acme", To: time.Now().UnixMilli() + 1, See: trial.Add, More: func(int64) bool { return !trial.Full() }}
		if _, err := archive.Walk(b.Context(), walk); err != nil {
			b.Fatal(err)
		}
		// Reach describes the payments that the trial covered. All.All is the total row, with any outcome.
		if result := trial.Result(); result.Reach.Payments.Payments != paymentCount || result.Stopped.All.All.Payments != paymentCount/20 {
			b.Fatalf("got %v payments and %v stopped", result.Reach.Payments.Payments, result.Stopped.All.All.Payments)
		}
		var memory runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&memory)
		b.ReportMetric(float64(memory.HeapAlloc)/(1<<20), "MiB-held")
		runtime.KeepAlive(trial)
	}
	b.ReportMetric((cpuTime(b)-started).Seconds()/float64(b.N), "cpu-s/op")
}

// cpuTime returns the CPU time used by this process. Unlike wall time, it is unaffected by other
// load on the machine.
func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// recordAnswers records allowed payments with four subjects each.
func recordAnswers(b *testing.B, paymentCount int, phases []risk.Phase) *decisions.Archive {
	logs, err := decisions.Open(b.TempDir(), decisions.Options{Keep: 24 * time.Hour, Bytes: 8 << 30, Now: time.Now})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = logs.Close() })
	checker, err := check.New(check.Config{})
	if err != nil {
		b.Fatal(err)
	}
	if err := checker.Reset(b.Context(), emptySource{}, check.Batch{Version: 1, Head: risk.Head{Size: 7}}); err != nil {
		b.Fatal(err)
	}
	recorder := decisions.NewRecorder(decisions.NodeIDPrefix{1}, logs, 1_000_000)
	var requestState decisions.RequestState
	q, verdict, caller := &check.Query{}, risk.Verdict{}, &identity.Identity{Institution: "acme", Name: "gateway"}
	for number := range paymentCount * len(phases) {
		i, phase := number/len(phases), phases[number%len(phases)]
		// Let the disk catch up regularly. The Advised log normally holds only answers stricter than
		// allow. The benchmark uses it because it has no rate limit.
		if number%10_000 == 0 {
			if err := logs.Advised.Flush(); err != nil {
				b.Fatal(err)
			}
		}
		q.Payment = risk.Payment{TransactionID: fmt.Sprint("20260301-", i), Amount: int64(i%1000) * 1000, Currency: "CNY", MCC: "5411", Channel: "app", Country: "CN", Phase: phase}
		q.Subjects = q.Subjects[:0]
		for n, kind := range []risk.Kind{risk.KindMerchant, risk.KindPhone, risk.KindDevice, risk.KindCard} {
			var token risk.Token
			binary.LittleEndian.PutUint64(token[:], uint64(i%50_000+1)*0x9e3779b97f4a7c15>>n)
			q.Subjects = append(q.Subjects, check.Subject{Kind: kind, Role: []risk.Role{risk.RolePayee, risk.RolePayer}[min(n, 1)], Asked: []risk.TokenLookup{{Kind: kind, Epoch: 1, Token: token}}})
		}
		if err := checker.Check(q, &verdict); err != nil {
			b.Fatal(err)
		}
		answer, buffer := &apiv1.CheckResponse{Advice: "allow", RulesVersion: 1, RulesHash: make([]byte, 32), Root: make([]byte, 32), Size: 7}, decisions.IDText{}
		requestState.Begin(time.Now())
		recorder.AssignID(&requestState, answer, &buffer)
		recorder.Record(&requestState, caller, q, answer, false)
	}
	return decisions.NewArchive(logs, "n1", func() int64 { return time.Now().UnixMilli() }, nil)
}
