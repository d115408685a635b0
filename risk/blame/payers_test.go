package blame

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestReportingThresholds(t *testing.T) {
	for payers, want := range map[Payers]Reason{
		{}:                                                 FewVictims,
		{Defrauded: 3, All: 10}:                            ManyVictims,
		{Defrauded: 3, All: 11}:                            FewVictims,
		{Defrauded: 12, All: 100}:                          ManyVictims,
		{Defrauded: 11, All: 100}:                          FewVictims,
		{Defrauded: 4, Elsewhere: 2, All: 10}:              ManyVictims,
		{Defrauded: 4, Elsewhere: 3, All: 10}:              FewVictims,
		{Defrauded: 3, All: 10, IsNew: true}:               ManyVictims,
		{Defrauded: 2, Elsewhere: 2, All: 20, IsNew: true}: NewPayee,
		{Defrauded: 2, All: 21, IsNew: true}:               FewVictims,
		{Defrauded: 1, All: 4, IsNew: true}:                FewVictims,
		{Defrauded: 2, All: 2}:                             SomeVictims,
		{Defrauded: 1, All: 3}:                             SomeVictims,
		{Defrauded: 1, Elsewhere: 1, All: 1}:               SomeVictims,
		{Defrauded: 1, Elsewhere: 1, All: 2}:               FewVictims,
	} {
		if got := payers.Judge(); got != want {
			t.Errorf("%+v: got %s, want %s", payers, got.Text(), want.Text())
		}
	}
}

func TestEachRowOutranksTheNext(t *testing.T) {
	var above Report
	for i, want := range []Report{{2, 0, 30 * day}, {2, 0, week}, {1, 0, week}, {0, 0, 30 * day}} {
		row := ManyVictims + Reason(i)
		got := row.Report(0, 30*day)
		if got != want || (row.Advice(risk.Deny) == risk.StepUp) != (row == SomeVictims) {
			t.Errorf("%s: got %+v and %s", row.Text(), got, row.Advice(risk.Deny))
		}
		if i > 0 && (!above.Outranks(got) || got.Outranks(above) || !above.Replaces(got) || row.Report(day, 30*day).Replaces(above)) {
			t.Errorf("%s does not rank below the row above", row.Text())
		}
		above = got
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
