package lookback

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/risk"
)

// Each check queues a note about the payment, which is written to a journal in the background. When
// a listing changes, the node searches the journal and creates alerts for the affected payments.

// BenchmarkCheckWithJournal measures checks with the journal on and off. The percentage of dropped
// notes shows how well the journal keeps up.
func BenchmarkCheckWithJournal(b *testing.B) {
	for _, mode := range []string{"off", "on"} {
		b.Run("journal="+mode, func(b *testing.B) {
			d := newTestNode(b)
			journal := d.keeper
			ctx, stop := context.WithCancel(context.Background())
			done := make(chan struct{})
			go func() { d.keeper.writeLoop(ctx); close(done) }()
			defer func() { stop(); <-done }()
			if mode == "off" {
				stop()
				<-done
				d.startService(nil)
			}
			next := atomic.Int64{}
			b.ReportAllocs()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					i := next.Add(1)
					req := &apiv1.CheckRequest{Payment: &apiv1.Payment{TransactionId: fmt.Sprint("T-", i), Amount: 9900, Currency: "CNY"},
						Subjects: []*apiv1.Subject{
							{Kind: "phone", Role: "payee", Value: fmt.Sprintf("138%08d", i%1_000_000)},
							{Kind: "merchant", Role: "payee", Value: fmt.Sprintf("0102/M%07d", i%5000)},
							{Kind: "device", Role: "payer", Value: fmt.Sprintf("device-%d", i%300_000)},
							{Kind: "ip", Role: "payer", Value: fmt.Sprintf("203.0.%d.%d", i>>8&255, i&255)},
						}}
					if _, err := d.service.Answer(b.Context(), req, identity.Identity{Institution: "member", Role: identity.RoleHub}); err != nil {
						b.Error(err)
						return
					}
				}
			})
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "checks/s")
			b.ReportMetric(100*float64(journal.Dropped())/float64(b.N), "%dropped")
		})
	}
}

// BenchmarkExamineNote measures the cost of each note when the whole journal is searched, such as after a crash.
func BenchmarkExamineNote(b *testing.B) {
	d := newTestNode(b)
	for i := range b.N {
		d.checkPayment("member", fmt.Sprint("T-", i), fmt.Sprintf("138%08d", i))
		if len(d.keeper.queue) == maxNotesPerBatch {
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

func TestPauseGrowsWithWriteTime(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{
		time.Millisecond:      99 * time.Millisecond, // determined by minTimePerNote
		10 * time.Millisecond: 90 * time.Millisecond,
		30 * time.Millisecond: 270 * time.Millisecond, // determined by pauseFactor
	} {
		if got := notePause(500, took); got != want {
			t.Errorf("500 notes in %v: got a pause of %v, want %v", took, got, want)
		}
	}
}
