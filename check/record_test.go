package check

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/risknet/risknet/check/countlog"
)

// Whatever a sibling sends, the counters stay usable.
func FuzzRecord(f *testing.F) {
	tr := &traffic{rng: rand.New(rand.NewPCG(3, 176)), now: startTime}
	node := newCountingChecker(f, newLoggedCounters(1000, 0), modelRules, &tr.now)
	for range 20 {
		mustCheck(f, node, tr.next())
	}
	node.VelocityCounters().log.Replay(countlog.Positions{}, nil, func(_ countlog.Position, frame countlog.Frame) bool {
		f.Add(frame.Record())
		return true
	})
	f.Fuzz(func(t *testing.T, record []byte) {
		sibling := countlog.New(0)
		sibling.Append(tr.now, record)
		at, frames := sibling.Next(nil)
		if err := node.Receive(at, frames, func(*Query) {}); err != nil {
			t.Fatal(err)
		}
		mustCheck(t, node, tr.next())
		node.VelocityCounters().trimLog()
	})
}

func TestRecordHasNoIdentifierAndNoPersonalNumber(t *testing.T) {
	p, q := newPayers(t), paymentBy(1, 1, 100)
	q.Payment.TransactionID, q.Payment.Channel = "order-13912345678", "app 13912345678"
	p.repeat(q, "")
	_, frames := p.log(0).Next(nil)
	if !bytes.Contains(frames, []byte("app ")) || bytes.Contains(frames, []byte("13912345678")) || bytes.Contains(frames, q.Subjects[0].Asked[0].Token[:]) {
		t.Errorf("got the record %q", frames)
	}
}
