//go:build guides

package usecase_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// watchedNode counts an import's exports, and can fail its comparisons.
type watchedNode struct {
	*client.Client
	failsComparison bool
	exports         int
}

func (n *watchedNode) PrepareImport(ctx context.Context, im *client.Importer, reporter risk.ID) error {
	err := n.Client.PrepareImport(ctx, im, reporter)
	im.Past, im.Comparer = n, n
	return err
}

func (n *watchedNode) ExportByReporter(ctx context.Context, reporter risk.ID, ended bool, each func(*apiv1.Listing) error) error {
	n.exports++
	return n.Client.ExportByReporter(ctx, reporter, ended, each)
}

func (n *watchedNode) CompareReports(ctx context.Context, c *risk.Comparison) (risk.ComparisonResult, error) {
	if n.failsComparison {
		return risk.ComparisonResult{}, errors.New("the node is busy")
	}
	return n.Client.CompareReports(ctx, c)
}

func (l *lister) applyAt(node *watchedNode, request usecase.Import) usecase.ImportResult {
	l.t.Helper()
	plan, err := request.Plan(l.t.Context(), node)
	must(l.t, err)
	result, err := plan.Apply(l.t.Context(), l.author, usecase.ImportWatcher{})
	must(l.t, err)
	return result
}

func TestPreview(t *testing.T) {
	t.Parallel()
	n := startNetwork(t, 1)
	run := func(name string, test func(t *testing.T, l *lister)) {
		t.Run(name, func(t *testing.T) { test(t, newLister(t, n, "hub")) })
	}

	run("counts each kind of change, and keeps the counts of a dry run", func(t *testing.T, l *lister) {
		row := func(name string, days int, note string) string {
			return "0102/" + name + "," + l.inDays(days) + "," + note
		}
		const titles = "merchant,expires,note"
		l.apply(l.sync("all.csv", titles, row("SAME", 9, "a"), row("LATER", 9, "a"), row("NOTE", 9, "a"), row("EARLIER", 9, "a"), row("GONE", 9, "a"), row("WRONG", 9, "a")))
		l.loseAppeal(risk.KindMerchant, "0102/WRONG", risk.WrongFacts)
		request := l.sync("all.csv", titles, row("SAME", 9, "a"), row("LATER", 20, "a"), row("NOTE", 9, "b"), row("EARLIER", 3, "a"),
			row("NEW", 9, "a"), row("NEW", 9, "a"), row("WRONG", 9, "a"))
		want := client.Changes{New: 1, Unchanged: 2, Extended: 1, Changed: 1, EndingEarlier: 1, Rejected: 1, Lifted: 1}
		request.DryRun = true
		dry := l.apply(request)
		l.wantChanges(dry, want)
		if dry.Accepted != 6 || dry.Unchanged != 1 || dry.Revised+dry.Extended+dry.Rejected != 0 || dry.CanUndo {
			t.Errorf("the dry run's result: %+v", dry.ImportResult)
		}
		if got := l.applyAt(&watchedNode{Client: l.c, failsComparison: true}, request); got.Changes != nil || !got.Warnings.Has(usecase.WarnNotCompared) {
			t.Errorf("a failed comparison has predicted %+v", got.Changes)
		}
		l.wantChanges(l.applyAsPreviewed(request), want)
	})

	run("shows a change in a subject's second row", func(_ *testing.T, l *lister) {
		l.apply(l.file("second.csv", "merchant,tier", "0102/SECOND,2"))
		l.wantChanges(l.applyAsPreviewed(l.file("second.csv", "merchant,tier", "0102/SECOND,2", "0102/SECOND,0")), client.Changes{Unchanged: 1, Changed: 1})
	})

	run("agrees with a sync that drops one of three identifiers", func(_ *testing.T, l *lister) {
		l.apply(l.sync("three.csv", "merchant,device,phone", "0102/THREE,three,13800138009"))
		l.wantChanges(l.applyAsPreviewed(l.sync("three.csv", "merchant,device,phone", "0102/THREE,three,")), client.Changes{Changed: 1})
		l.wantUnlisted(risk.KindPhone, "13800138009")
	})

	run("counts what an earlier end for a long, changed file shortens", func(t *testing.T, l *lister) {
		const count = 11 * risk.MaxItems // not every command of such a file is compared
		table := func(note string, days int) usecase.Import {
			lines := []string{"device,note"}
			for i := range count {
				lines = append(lines, fmt.Sprintf("long-%d,%s", i, note))
			}
			request := l.file("devices.csv", lines...)
			request.Template.Kind, request.HasChosenExpiry = 0, true
			must(t, request.Template.Set("expires", l.inDays(days)))
			return request
		}
		l.apply(table("a", 20))
		l.wantChanges(l.applyAsPreviewed(table("b", 10)), client.Changes{EndingEarlier: count})
	})
}

func TestAWonAppealStaysWon(t *testing.T) {
	t.Parallel()
	n := startNetwork(t, 1)
	for i, test := range []struct {
		name, titles, row string // the row has the merchant and the phone as arguments
		nextRow, nextFile string
		failsComparison   bool
	}{
		{name: "the phone is second", titles: "商户号,手机号", row: "%s,%s"},
		{name: "the phone is first", titles: "手机号,商户号", row: "%[2]s,%[1]s"},
		{name: "the comparison fails", titles: "手机号,商户号", row: "%[2]s,%[1]s", failsComparison: true},
		{name: "a later fraud", titles: "手机号,商户号,occurred_to", row: "%[2]s,%[1]s,2026-01-01", nextRow: "%[2]s,%[1]s,2026-02-01"},
		{name: "a renamed file", titles: "商户号,手机号", row: "%s,%s", nextFile: "renamed.csv"},
		{name: "another cell changes", titles: "商户号,手机号,device", row: "%s,%s,first", nextRow: "%s,%s,second"},
		{name: "an account with a card", titles: "手机号,商户号,account", row: "%[2]s,%[1]s,102/6222020000000007"},
	} {
		t.Run(test.name, func(t *testing.T) {
			l := newLister(t, n, "hub")
			merchant, phone := fmt.Sprint("0102/WON", i), fmt.Sprint("1380013810", i)
			l.apply(l.file("fraud.csv", test.titles, fmt.Sprintf(test.row, merchant, phone)))
			l.loseAppeal(risk.KindPhone, phone, risk.NotMe)
			for _, days := range []int{60, 90} {
				request := l.file(cmp.Or(test.nextFile, "fraud.csv"), test.titles, fmt.Sprintf(cmp.Or(test.nextRow, test.row), merchant, phone))
				request.HasChosenExpiry = true
				must(t, request.Template.Set("expires", l.inDays(days)))
				result := l.applyAt(&watchedNode{Client: l.c, failsComparison: test.failsComparison}, request)
				l.wantUnlisted(risk.KindPhone, phone)
				namesCell := func(w usecase.Warning) bool {
					return w.Kind == usecase.WarnCleared && strings.HasPrefix(w.Text.String(), `line 2, column "手机号"`)
				}
				isRenewed := func(listing *apiv1.Listing) bool { return listing.ExpiresAtMs == request.Template.Item.Expiry }
				if !slices.ContainsFunc(result.Warnings, namesCell) || !slices.ContainsFunc(l.current(merchant), isRenewed) {
					t.Errorf("got %+v, the warnings %v and the listings %v", result.Changes, result.Warnings, l.current(merchant))
				}
			}
		})
	}

	for i, source := range []string{"again.csv", "alone.csv"} {
		t.Run("a report with new evidence in "+source+" starts and ends by itself", func(t *testing.T) {
			l := newLister(t, n, "hub")
			merchant, phone := fmt.Sprint("0102/AGAIN", i), fmt.Sprint("1380013821", i)
			lines := []string{"merchant,phone,reference", merchant + "," + phone + ",K-1"}
			l.apply(l.file("again.csv", lines...))
			l.loseAppeal(risk.KindPhone, phone, risk.NotMe)
			l.wantChanges(l.apply(l.file(source, "phone,merchant,reference", phone+",,K-2")), client.Changes{New: 1})
			l.wantChanges(l.applyAsPreviewed(l.file("again.csv", lines...)), client.Changes{Unchanged: 1})
			if listings := l.currentOf(risk.KindPhone, phone); len(listings) != 1 || listings[0].CaseId != "" {
				t.Fatalf("the phone has returned to its case: %v", listings)
			}
			removal := l.file(source, "merchant,phone,reference,delisted", ","+phone+",,"+l.inDays(-1))
			if source == "again.csv" {
				removal = l.file(source, "merchant,phone,reference,delisted", lines[1]+",", ","+phone+",,"+l.inDays(-1))
			}
			l.applyAsPreviewed(removal)
			l.applyAsPreviewed(l.file("again.csv", lines...))
			l.wantUnlisted(risk.KindPhone, phone)
			l.want(merchant, defaultDays)
		})
	}

	t.Run("another merchant's case keeps the phone until its row goes", func(t *testing.T) {
		l := newLister(t, n, "hub")
		lines := []string{"merchant,phone", "0102/FIRST,13800138220", "0102/SECOND,13800138220"}
		l.apply(l.sync("shared.csv", lines[:2]...))
		first := l.currentOf(risk.KindPhone, "13800138220")[0]
		l.apply(l.sync("shared.csv", lines...))
		l.concede(first, risk.NotMe)
		l.wantChanges(l.applyAsPreviewed(l.sync("shared.csv", lines...)), client.Changes{Unchanged: 2})
		if listings := l.currentOf(risk.KindPhone, "13800138220"); len(listings) != 1 || listings[0].CaseId != l.current("0102/SECOND")[0].CaseId {
			t.Fatalf("the phone's listings: %v", listings)
		}
		l.wantChanges(l.applyAsPreviewed(l.sync("shared.csv", lines[:2]...)), client.Changes{Unchanged: 1, Lifted: 1})
		l.wantUnlisted(risk.KindPhone, "13800138220")
	})

	t.Run("a corrected phone joins the case", func(t *testing.T) {
		l := newLister(t, n, "hub")
		l.apply(l.file("corrected.csv", "merchant,phone", "0102/CORRECTED,13800138250", "0102/SIBLING,13800138251"))
		l.loseAppeal(risk.KindPhone, "13800138250", risk.NotMe)
		l.wantChanges(l.applyAsPreviewed(l.file("corrected.csv", "merchant,phone", "0102/CORRECTED,13800138251")), client.Changes{Changed: 1})
	})

	t.Run("a new row does not list the phone", func(t *testing.T) {
		l := newLister(t, n, "hub")
		lines := []string{"merchant,phone", "0102/OLDROW,13800138230", "0102/NEWROW,13800138230"}
		l.apply(l.file("rows.csv", lines[:2]...))
		l.loseAppeal(risk.KindPhone, "13800138230", risk.NotMe)
		l.wantChanges(l.applyAsPreviewed(l.file("rows.csv", lines...)), client.Changes{New: 1, Unchanged: 1})
		l.wantUnlisted(risk.KindPhone, "13800138230")
	})

	for i, lines := range [][]string{{"merchant,phone", "%s,%s"}, {"phone,merchant", "%[2]s,%[1]s"}} {
		t.Run("after an undo or a lift of "+lines[0], func(t *testing.T) {
			l := newLister(t, n, "hub")
			merchant, phone := fmt.Sprint("0102/UNDONE", i), fmt.Sprint("1380013824", i)
			request := func() usecase.Import { return l.file("undone.csv", lines[0], fmt.Sprintf(lines[1], merchant, phone)) }
			result := l.apply(request())
			l.loseAppeal(risk.KindPhone, phone, risk.NotMe)
			for _, end := range []func(){func() { l.undo(result) }, func() { l.lift(merchant) }} {
				end()
				l.wantChanges(l.applyAsPreviewed(request()), client.Changes{New: 1})
				l.wantUnlisted(risk.KindPhone, phone)
			}
		})
	}

	t.Run("a case that was conceded as a whole stays rejected", func(t *testing.T) {
		l := newLister(t, n, "hub")
		lines := []string{"merchant,phone", "0102/WHOLE,13800138201"}
		l.apply(l.file("whole.csv", lines...))
		l.loseAppeal(risk.KindPhone, "13800138201", risk.WrongFacts)
		l.wantChanges(l.applyAsPreviewed(l.file("whole.csv", lines...)), client.Changes{Rejected: 1})
	})

	t.Run("a long unchanged file needs no export", func(t *testing.T) {
		l := newLister(t, n, "hub")
		lines := []string{"phone,merchant"}
		for i := range 2 * risk.MaxItems {
			lines = append(lines, fmt.Sprintf("139001%05d,0102/NIGHT%d", i, i))
		}
		l.apply(l.file("night.csv", lines...))
		for _, phone := range []string{"13900100000", "13900100700", "13900101023"} {
			l.loseAppeal(risk.KindPhone, phone, risk.NotMe)
		}
		node := &watchedNode{Client: l.c}
		l.wantChanges(l.applyAt(node, l.file("night.csv", lines...)), client.Changes{Unchanged: 2 * risk.MaxItems})
		if l.wantUnlisted(risk.KindPhone, "13900100700"); node.exports > 0 {
			t.Errorf("the import has exported the listings %d times", node.exports)
		}
	})
}
