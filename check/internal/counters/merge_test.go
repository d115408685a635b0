package counters

import (
	"math/rand/v2"
	"testing"

	"github.com/risknet/risknet/rules"
)

type plainPayment struct {
	at, amount int64
	currency   uint16
}

// sumSince needs the payments in the order of time.
func sumSince(payments []plainPayment, start int64, currency uint16) (count, amount int64, isBusy bool) {
	for i, p := range payments {
		if p.at < start {
			continue
		}
		if count++; p.currency == currency {
			amount += p.amount
		}
		isBusy = isBusy || count >= busyWindow || count >= busyDay && p.at-payments[i-busyDay+1].at < day
	}
	return count, amount, isBusy
}

func TestSlidingWindowIsExactUnlessItIsBusy(t *testing.T) {
	rng := rand.New(rand.NewPCG(176, 1))
	for _, window := range []int64{60 * second, day / 24, day, 7 * day, 30 * day, 366 * day} {
		s := NewStore(rules.CounterShape{Window: rules.Window{Millis: window}})
		var payments []plainPayment
		now, pause, exact, inexact, longest := testTime, window, 0, 0, 0
		for i := range uint64(6000) {
			if i%300 == 0 { // quiet periods follow busy ones
				pause = window / []int64{5, 15, 50, 100, 1000}[rng.IntN(5)]
			}
			now += rng.Int64N(pause)
			p := plainPayment{now, rng.Int64N(1 << rng.IntN(26)), uint16(rng.IntN(12) / 10)}
			e := &Event{Subject: 1, Payment: i, Now: now, Seen: now, At: now, Amount: p.amount, Currency: p.currency, State: Qualifies}
			var got Values
			s.Read(e, &got)
			payments = payments[max(0, len(payments)-2500):]
			count, amount, isBusy := sumSince(payments, s.shape.Window.Start(now), p.currency)
			maxCount, maxAmount := count, amount
			if isBusy {
				maxCount, maxAmount, _ = sumSince(payments, s.shape.Window.Start(now)-window/8, p.currency)
			} else {
				exact++
			}
			if got.Count < count || got.Count > maxCount || got.Amount < amount || got.Amount > maxAmount {
				t.Fatalf("window %d, payment %d: got %+v, want %d to %d payments of %d to %d", window, i, got, count, maxCount, amount, maxAmount)
			}
			if got.Count > count {
				inexact++
			}
			s.Apply(e)
			payments, longest = append(payments, p), max(longest, len(s.shards[1].tiles.Get(1)))
		}
		if exact < 500 || inexact < 100 || longest > 512 {
			t.Errorf("window %d: %d quiet and %d inexact readings, and up to %d words", window, exact, inexact, longest)
		}
	}
}

func TestRowsInAnyOrderKeepAQuietSubjectExact(t *testing.T) {
	s, rng := NewStore(rules.CounterShape{Window: rules.Window{Millis: 30 * day}}), rand.New(rand.NewPCG(176, 2))
	s.KeepAll()
	row := func(i int) *Event {
		return &Event{Subject: 1, Payment: uint64(i), Now: testTime, Seen: testTime, At: testTime - int64(i)*day/3, Amount: 100, State: Qualifies | IsRow}
	}
	for _, i := range rng.Perm(1000) {
		s.Apply(row(i))
	}
	for i := range 900 {
		var got Values
		e := row(i)
		e.Payment, e.At = 1<<20, e.At+1
		if s.Read(e, &got); got.Count != 90 || got.Amount != 9000 {
			t.Fatalf("row %d: got %+v, want 90 payments", i, got)
		}
	}
}
