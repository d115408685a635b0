package scorecard

import (
	"reflect"
	"testing"
)

func TestARowIsAloneIfNothingElseStopsThePayment(t *testing.T) {
	large, listed, trial := Cause{"large", Stops}, Cause{Listings, Stops}, Cause{"own/trial", Shadow}
	var card Card
	for _, p := range []Payment{
		{Label: Fraud, IsStopped: true, Causes: []Cause{large, listed, trial}},
		{Label: Fraud, IsStopped: true, Causes: []Cause{large}},
		{Label: Good, IsStopped: true, Causes: []Cause{listed, trial}},
		{Label: Fraud, Causes: []Cause{trial}},
		{Label: Good, Causes: []Cause{large}}, // an identity check has let it go on
	} {
		card.Add(&p)
	}
	got := map[Cause][4]int{}
	for _, r := range card.Rows {
		got[r.Cause] = [4]int{r.Matched.Frauds.Payments, r.Matched.Good.Payments, r.Alone.Frauds.Payments, r.Alone.Good.Payments}
	}
	want := map[Cause][4]int{large: {2, 1, 1, 0}, listed: {1, 1, 0, 1}, trial: {2, 1, 1, 0}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if card.Old != nil {
		t.Errorf("no payment has an old decision, but the card compares: %+v", card.Old)
	}
}

func TestTheOldSystemIsComparedWhereItsDecisionIsKnown(t *testing.T) {
	var card Card
	for _, p := range []Payment{
		{Label: Fraud, Old: Declined, IsStopped: true, Amount: 1, Currency: "EUR"},
		{Label: Neither, Old: Declined, Amount: 2, Currency: "EUR"},
		{Label: Good, Old: Approved, IsStopped: true, Amount: 4, Currency: "CNY"},
		{Label: Fraud, Old: Approved, Amount: 8, Currency: "EUR"},
		{Label: Fraud, Amount: 16, Currency: "CNY"},
	} {
		card.Add(&p)
	}
	one := func(currency string, amount int64) Sum { return Sum{1, map[string]int64{currency: amount}} }
	want := &Comparison{
		Both: Split{Frauds: one("EUR", 1)}, OnlyOld: Split{Neither: one("EUR", 2)},
		OnlyRisknet: Split{Good: one("CNY", 4)}, None: Split{Frauds: one("EUR", 8)},
	}
	if !reflect.DeepEqual(card.Old, want) {
		t.Errorf("got %+v, want %+v", card.Old, want)
	}
	if want := (Sum{3, map[string]int64{"EUR": 9, "CNY": 16}}); !reflect.DeepEqual(card.All.Frauds, want) {
		t.Errorf("all frauds: got %+v, want %+v", card.All.Frauds, want)
	}
}

func TestAShareIsNeverRoundedToNothingOrAll(t *testing.T) {
	for part, want := range map[int]string{0: "0%", 1: "<0.01%", 370: "0.37%", 5700: "5.7%", 99_999: "99.9%", 100_000: "100%"} {
		if got := Share(part, 100_000); got != want {
			t.Errorf("%d of 100,000: got %s, want %s", part, got, want)
		}
	}
}
