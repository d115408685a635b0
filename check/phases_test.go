package check

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/rules"
)

const hourMillis = int64(60 * 60 * 1000)

// counterRun has one declared counter. It reads that for a payer's next payment.
type counterRun struct{ *declaredRun }

func newCounterRun(t *testing.T, definition string) counterRun {
	return counterRun{newDeclaredRun(t, limitSet(definition, "1000000"))}
}

func (r counterRun) read(q *Query) rules.Reading {
	r.advise(q)
	return q.Facts().Counters[0]
}

func (r counterRun) want(count, amount int64) {
	r.Helper()
	q := r.transfer(1, 1)
	q.IsLookUp = true
	if got := r.read(q); got.Count != count || got.Amount != amount {
		r.Errorf("got %d payments of %d, want %d of %d", got.Count, got.Amount, count, amount)
	}
}

func TestPhasesOfAPaymentCountOnceWithinAWeek(t *testing.T) {
	for hours, want := range map[int64]int64{2: 1, 26: 1, 167: 1, 170: 2} {
		r := newCounterRun(t, "{by: payer, only: paid, window: 30d}")
		q := r.transfer(1, 300)
		q.Payment.Phase = risk.PhasePre
		r.advise(q)
		r.now += hours * hourMillis
		r.nodes[0].VelocityCounters().SweepPayments(r.now)
		phone := Subject{Role: risk.RolePayer, Kind: risk.KindPhone, Asked: []risk.TokenLookup{{Kind: risk.KindPhone, Token: risk.Token{7}}}}
		q.Payment.Phase, q.Subjects = risk.PhaseIn, append(q.Subjects, phone)
		r.advise(q)
		r.advise(q)
		r.want(want, want*300)
		next := r.transfer(2, 1)
		if next.Subjects[0] = phone; r.read(next).Amount != 300 {
			t.Errorf("after %d hours, the phone of the in has %+v", hours, next.Facts().Counters)
		}
	}
}

func TestCheckBeforeSettlementLeavesOutItsPayment(t *testing.T) {
	for _, hours := range []int64{0, 30} {
		r := newCounterRun(t, "{by: payer, window: 7d}")
		q := r.transfer(1, 300)
		r.advise(r.transfer(1, 20))
		r.advise(q)
		q.Payment.Phase, q.Payment.Time = risk.PhasePost, r.now
		r.now += hours * hourMillis
		if got := r.read(q); got.Count != 1 || got.Amount != 20 {
			t.Errorf("after %d hours: got %+v", hours, got)
		}
	}
}

func TestFieldThatAPreLacksIsDecidedByItsIn(t *testing.T) {
	for _, window := range []string{"window: 1h", "only: paid, window: day"} {
		r := newCounterRun(t, "{by: payer, where: payment.amount <= 200, "+window+"}")
		for _, amount := range []int64{3000, 150} {
			q := r.transfer(1, 0)
			q.Payment.Phase, q.Payment.Currency = risk.PhasePre, ""
			r.advise(q)
			q.Payment.Phase, q.Payment.Amount, q.Payment.Currency = risk.PhaseIn, amount, "CNY"
			if got := r.read(q); got.Count != 0 {
				t.Errorf("%s: the payment of %d has found %+v", window, amount, got)
			}
		}
		r.want(1, 150)
	}
}

func TestInThatLacksAFieldTakesNoPaymentOutOfALimit(t *testing.T) {
	r := newCounterRun(t, `{by: payer, where: 'payment.mcc == "7995" && payment.country != "CN"', only: paid, window: 30d}`)
	q := r.transfer(1, 300)
	q.Payment.Phase, q.Payment.MCC = risk.PhasePre, "7995"
	r.advise(q)
	q.Payment.Phase, q.Payment.MCC = risk.PhaseIn, ""
	r.advise(q)
	r.want(1, 300)
}

func TestMoreIdentifiersMakeNoKnownPayeeNew(t *testing.T) {
	r := newCounterRun(t, "{by: [payer, payee], window: 30d}")
	pay := func(kinds ...risk.Kind) rules.Reading {
		q := r.transfer(1, 100)
		for _, kind := range kinds {
			q.Subjects = append(q.Subjects, Subject{Role: risk.RolePayee, Kind: kind, Asked: []risk.TokenLookup{{Kind: kind, Token: risk.Token{9}}}})
		}
		r.now += hourMillis
		return r.read(q)
	}
	got := []rules.Reading{pay(), pay(risk.KindAccount), pay(risk.KindAccount, risk.KindPerson), pay(risk.KindPerson)}
	if got[1].History != 0 || got[2].Count != 1 || got[2].History != 3600 || got[3].Count != 1 {
		t.Errorf("got %+v", got)
	}
}

func TestRowsCountOnceAlthoughTheirDecisionsAreGone(t *testing.T) {
	for _, isUnstored := range []bool{false, true} {
		r := newCounterRun(t, "{by: payer, only: paid, window: 366d}")
		start, keptFrom := r.now, int64(0)
		load := func(days ...int64) (covered []int64) {
			for _, day := range days {
				q := r.transfer(1, day)
				q.IsPast, q.Payment.Time = true, start-day*24*hourMillis
				q.History = History{IsSet: true, Result: outcome.Approved, KeptFrom: keptFrom, IsUnstored: isUnstored}
				r.advise(q)
				if _, isCovered := q.HistoryState(); isCovered {
					covered = append(covered, day)
				}
			}
			return covered
		}
		covered := load(10, 30, 20)
		if r.now += 50 * hourMillis; !isUnstored {
			keptFrom = r.now - hourMillis
		}
		if covered = append(covered, load(50, 30, 20, 10, 40)...); !slices.Equal(covered, []int64{30, 20, 10}) {
			t.Errorf("the skipped rows are %v days old", covered)
		}
		r.want(5, 150)
	}
}
