//go:build guides

package usecase_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// termination returns the lines of a termination's file. The phone may be empty.
func (l *lister) termination(merchant, phone string) (lines []string) {
	identifiers := map[risk.Kind]string{risk.KindMerchant: merchant, risk.KindPhone: phone}
	for _, row := range (risk.Termination{Identifiers: identifiers, Code: 12, LastDay: l.inDays(300)}).Table() {
		lines = append(lines, strings.Join(row, ","))
	}
	return lines
}

// wantKept verifies that the warnings name the command that ends the terminations of these merchants.
func (l *lister) wantKept(warnings usecase.Warnings, merchants ...string) {
	l.t.Helper()
	var ids []string
	for _, merchant := range merchants {
		l.want(merchant, 300)
		ids = append(ids, l.current(merchant)[0].Id)
	}
	slices.Sort(ids)
	isNamed := func(w usecase.Warning) bool {
		return w.Kind == usecase.WarnTerminationKept && strings.HasSuffix(w.Text.String(), "risknet list lift "+strings.Join(ids, " "))
	}
	if !slices.ContainsFunc(warnings, isNamed) {
		l.t.Errorf("no warning names %v: %v", ids, warnings)
	}
}

func TestASyncKeepsTheTerminationsOfOtherMerchants(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	l.apply(l.file("alone.csv", l.termination("0102/ALONE", "")...))
	l.apply(l.file("other.csv", l.termination("0102/OTHER", "13800138001")...))
	l.apply(l.file("same.csv", l.termination("0102/SAMEOWNER", "13800138002")...))
	result := l.apply(l.sync("new.csv", l.termination("0102/NEW", "13800138002")...))
	must(t, result.HeldBack)
	l.wantKept(result.Warnings, "0102/ALONE", "0102/OTHER", "0102/SAMEOWNER")
	if result.Lifted != 0 || len(l.current("0102/OTHER")[0].Identifiers) != 2 {
		t.Errorf("the sync has lifted something: %+v", result.ImportResult)
	}

	corrected := l.apply(l.sync("new.csv", l.termination("0102/NEW", "13800138003")...))
	if l.want("0102/NEW", 300); corrected.Lifted != 1 {
		t.Errorf("the sync has not replaced its own merchant's termination: %+v", corrected.ImportResult)
	}
}

func TestALiftOfThePaymentReportKeepsTheTermination(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	const merchant = "0102/ENDED"
	liftByNumber := func() *usecase.LiftPlan {
		plan, err := usecase.Lift{Kind: risk.KindMerchant, Identifier: merchant, Reason: risk.LiftWithdrawn}.Plan(t.Context(), l.c)
		must(t, err)
		_, err = plan.Apply(t.Context(), l.author, nil)
		must(t, err)
		return plan
	}
	importNotice := func() usecase.Warnings {
		result := l.apply(l.file("fraud.csv", "merchant,delisted", merchant+","+l.now.Format(time.DateOnly)))
		must(t, result.HeldBack)
		return result.Warnings
	}
	l.apply(l.file("termination.csv", l.termination(merchant, "13800138001")...))
	for _, lift := range []func() usecase.Warnings{
		func() usecase.Warnings { return liftByNumber().Warnings },
		func() usecase.Warnings { return l.lift(merchant).Warnings },
		importNotice,
	} {
		l.apply(l.file("fraud.csv", "merchant", merchant))
		l.wantKept(lift(), merchant)
	}

	l.wantKept(l.lift(merchant).Warnings, merchant)
	l.wantKept(importNotice(), merchant)
	liftByNumber()
	l.want(merchant)
}
