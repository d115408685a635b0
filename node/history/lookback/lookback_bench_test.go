package lookback

import (
	"cmp"
	"context"
	"fmt"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/benchload"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// BenchmarkAmongFiveMillion records five million realistic checks, of which 1,000 pay one payee. It measures the
// disk space of a check, the time to the alerts about this payee, and the look-ups. Use -benchtime 1x.
func BenchmarkAmongFiveMillion(b *testing.B) {
	const checkCount, payeeCount = 5_000_000, 1_000
	d := &rulesNode{testNode: newTestNode(b), sources: map[uint32][]byte{}}
	// Counters that run out of memory would add a note to every record.
	d.restart(func(*config.Config) { d.counterBytes = 2 << 30 })
	d.activateSource(string(benchload.Rules(industry.Source)))
	// A running node builds its filter at startup. Without it, every token is read from the store.
	if err := d.checker.Rebuild(b.Context()); err != nil {
		b.Fatal(err)
	}
	payments := benchload.New(1_000_000, 0)
	var first *apiv1.CheckResponse
	for i := range checkCount {
		if i%(checkCount/payeeCount) == 0 {
			first = cmp.Or(first, d.checkPayment("member", fmt.Sprint("T-", i), phone))
			d.writeNotes()
			d.At = d.At.Add(time.Second)
			d.checker.MarkViewComplete(d.At)
		} else if _, err := d.service.Answer(b.Context(), payments.Next(), identity.Identity{Institution: "member"}); err != nil {
			b.Fatal(err)
		}
	}
	d.keeper.backlog.take()
	measure := func(unit string, work func()) {
		started := time.Now()
		work()
		b.ReportMetric(time.Since(started).Seconds()*1000, unit)
	}
	measure("ms/alerts", func() {
		d.reportPhones(d.Members[0], 1, phone)
		d.searchListingChanges()
	})
	measure("ms/look-up", func() {
		id, _ := decisions.ParseID(first.DecisionId)
		if _, err := d.answers.Archive.Get(b.Context(), id, "member"); err != nil {
			b.Fatal(err)
		}
	})
	measure("ms/full-search", d.searchEverything)
	if alerts := len(d.alerts(0)); alerts != payeeCount {
		b.Errorf("got %d alerts, want %d", alerts, payeeCount)
	}
	b.ReportMetric(float64(d.answers.Stats().Bytes)/checkCount, "B/check")
}

// BenchmarkExamineNote measures the cost of each note when the whole journal is searched, such as after a crash.
func BenchmarkExamineNote(b *testing.B) {
	d := newTestNode(b)
	for i := range b.N {
		d.checkPayment("member", fmt.Sprint("T-", i), fmt.Sprintf("138%08d", i))
		if i%1000 == 0 {
			d.writeNotes()
		}
	}
	d.writeNotes()
	d.keeper.backlog.add(0, true) // requests a full search
	b.ResetTimer()
	d.searchListingChanges()
}

// BenchmarkAlertLatency measures the time from adding or removing a listing until the alert is on
// disk, where clients can read it.
func BenchmarkAlertLatency(b *testing.B) {
	for _, change := range []string{"listed", "lifted"} {
		b.Run(change, func(b *testing.B) {
			d := newTestNode(b)
			var ids []risk.ListingID
			for i := range b.N {
				if change == "lifted" {
					ids = append(ids, d.reportPhones(d.Members[0], 1, fmt.Sprintf("138%08d", i)))
				}
				d.checkPayment("member", fmt.Sprint("T-", i), fmt.Sprintf("138%08d", i))
				d.writeNotes()
			}
			d.searchListingChanges()
			ctx, stop := context.WithCancel(context.Background())
			done := make(chan struct{})
			go func() { d.keeper.searchChanges(ctx); close(done) }()
			defer func() { stop(); <-done }()
			b.ResetTimer()
			for i := range b.N {
				alertAdded := d.keeper.journal.Changed()
				if change == "listed" {
					d.reportPhones(d.Members[0], 1, fmt.Sprintf("138%08d", i))
				} else {
					d.lift(d.Members[0], ids[i])
				}
				<-alertAdded
			}
		})
	}
}
