package counters

import (
	"testing"
	"time"
)

func numberedPayment(n int, now int64) *Payment {
	return &Payment{Subject: MixHashes(uint64(n), 1), Key: MixHashes(mixBits(uint64(n)), 2), Now: now, At: now}
}

func countForgotten(s *Store, from, to int, now int64) (forgotten int) {
	for n := from; n < to; n++ {
		forgotten += int(byteOf(!s.IsRepetition(numberedPayment(n, now))))
	}
	return forgotten
}

// transfer loads a copy or a full save of one store into another.
func transfer(t *testing.T, from, to *Store, now int64, isCopy bool) {
	t.Helper()
	from.TrackChanges()
	for group := range from.GroupCount() {
		from.MarkGroupChanged(group)
	}
	r := to.Restore(now)
	defer r.Done()
	r.isCopy = isCopy
	for next := 0; next != from.GroupCount(); {
		var portion []byte
		if isCopy {
			portion, next = from.AppendCopy(nil, next, now)
		} else {
			portion, next = from.AppendChanges(nil, next, from.GroupCount(), now)
		}
		if len(portion) > MaxPortion || len(portion) > 0 && r.Add(portion, now) != nil {
			t.Fatalf("a portion of %d bytes is invalid", len(portion))
		}
	}
}

func TestTableOfPaymentsGrowsToHoldADay(t *testing.T) {
	const capacity, daily = 1 << 17, 1 << 17 * 3 / 4
	s, now := New(1<<20, capacity/32, capacity, 1), startTime
	for n := range 3 * daily {
		now = startTime + int64(n)*day/daily
		s.addPayment(numberedPayment(n, now), 0)
	}
	newer, all := countForgotten(s, 5*daily/2, 3*daily, now), countForgotten(s, 2*daily, 3*daily, now)
	t.Logf("forgot %d of the last day's %d payments; complete for %v", all, daily, s.RepeatRetention(now))
	if newer > 0 || all > daily/100 || s.RepeatRetention(now) < 12*time.Hour {
		t.Errorf("forgot %d payments of the last 12 hours", newer)
	}
}

func TestAttemptsSurviveGrowth(t *testing.T) {
	const orders = 8000
	s := New(1<<20, 1<<10, 1<<17, 1)
	for n := range uint64(orders) {
		s.AddCheck(&Check{Order: MixHashes(mixBits(n), 3), Hash: n + 1, Now: startTime}, false)
	}
	restored := New(1<<20, 1<<10, 1<<18, 1)
	transfer(t, s, restored, startTime, false)
	for n := range uint64(orders) {
		c := Check{Order: MixHashes(mixBits(n), 3), Now: startTime}
		if restored.Identify(&c); c.Hash != n+1 {
			t.Fatalf("order %d is forgotten", n)
		}
	}
}

func TestResizeForgetsNoPayment(t *testing.T) {
	const payments = 3000
	// Each pair is a table's first and largest size. Every store gets the payments of the one before.
	sizes := [][2]int{{512, 16_384}, {512, 65_536}, {50_000, 0}, {45_000, 0}, {512, 32_768}, {400_000, 0}}
	for _, isCopy := range []bool{false, true} {
		s := New(1<<20, 512, 0, 1)
		for i, size := range sizes {
			resized := New(1<<20, size[0], size[1], 1)
			transfer(t, s, resized, startTime, isCopy)
			if s = resized; countForgotten(s, 0, i*payments, startTime) > 0 {
				t.Fatalf("size %v has lost %d payments", size, countForgotten(s, 0, i*payments, startTime))
			}
			for n := range payments {
				s.addPayment(numberedPayment(i*payments+n, startTime), 0)
			}
		}
		if s.RepeatRetention(startTime + day + minute); s.resized[0].Load() != nil {
			t.Error("a resized table is kept for more than a day")
		}
	}
}
