package blame

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestATenthOfThePayersDecides(t *testing.T) {
	for _, c := range []struct {
		payers        Payers
		place, online risk.Tier
	}{
		{Payers{}, 0, 0},
		{Payers{Defrauded: 1, All: 1}, 2, 0},
		{Payers{Defrauded: 1, All: 10}, 2, 0},
		{Payers{Defrauded: 1, All: 11}, 0, 0},
		{Payers{Defrauded: 2, All: 20}, 2, 2},
		{Payers{Defrauded: 2, All: 21}, 0, 0},
	} {
		place := Find([]Fraud{{At: 1}}, false, 0).HoldBack(c.payers)
		_, online := JudgeOnlineMerchant(c.payers)
		if place.EvidenceTier != c.place || place.Code != PlaceCode || online != c.online {
			t.Errorf("%+v: a place gets %+v and an online merchant tier %d; want tiers %d and %d", c.payers, place, online, c.place, c.online)
		}
	}
}

func TestALateChargebackIsJudgedAmongThePayersOfItsTime(t *testing.T) {
	const fraud = 100 * Window
	for _, now := range []int64{fraud, fraud + Window/2, fraud + 9*Window} {
		if from, to := Period(fraud, now); from >= fraud || to < fraud || to > now || to-from != 2*Window {
			t.Errorf("at %d, the period is from %d to %d", now, from, to)
		}
	}
}
