package usecase

import (
	"context"
	"strings"
	"time"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

// An import compares its list with the institution's own payments. If customers have just paid many of its
// subjects, it may be the wrong file, and is called unusual.

// The warnings of that comparison.
const (
	WarnUnusualList WarningKind = "unusual list"
	WarnPaid        WarningKind = "paid subjects"
	WarnLargeList   WarningKind = "large list"
	WarnNotCompared WarningKind = "not compared"
	WarnPayers      WarningKind = "payers"
)

const (
	// minRecordsToCompare is the number of paid subjects from which a list can be unusual.
	minRecordsToCompare = 20
	// A list is large if it has this many subjects, and ten times as many as any earlier import of it.
	largeListSubjects = 1_000
	// recordTimeout limits how long an interrupted import spends recording its comparison.
	recordTimeout = 5 * time.Second
)

func (p *ImportPlan) compareWithPayments(ctx context.Context, open func() (*client.RowReader, error)) error {
	node, isWhole := p.node.(*client.Client)
	// A named list often consists of the institution's best customers.
	if !isWhole || p.request.NamesOwnPayees || p.request.NamedList != "" {
		return nil
	}
	importer, err := p.newScanner(ctx)
	if p.request.OnlyHere {
		// The shared list of this name is another one, and what is listed there is not denied yet.
		importer.Source, importer.Reporter = "only-here/"+importer.Source, risk.ID{}
	}
	var forecast *client.ImportForecast
	if err == nil {
		forecast, err = node.ForecastImport(ctx, importer, open)
	}
	if err != nil {
		p.Warnings.add(WarnNotCompared, i18n.Textf("the list was not compared with payments: %v", CauseText(err)))
		return ctx.Err()
	}
	p.Payments = forecast
	p.warnOfPayments()
	return nil
}

func (p *ImportPlan) warnOfPayments() {
	f := p.Payments
	if len(f.UnreachableNodes) > 0 {
		p.Warnings.add(WarnNotCompared, i18n.Textf("the list was not compared with all payments of %s, because some are not copied yet",
			strings.Join(f.UnreachableNodes, ", ")))
	}
	if len(f.NodesWithoutJournal) > 0 {
		p.Warnings.add(WarnNotCompared, i18n.Textf("the list was not compared with the payments checked on %s, where no journal is kept",
			strings.Join(f.NodesWithoutJournal, ", ")))
	}
	if f.IsUnusual && !p.request.IsConfirmed {
		p.Warnings.add(WarnUnusualList, p.unusualText())
		p.NeedsConfirmation = !p.request.DryRun
		return
	}
	if f.PaidSubjects > 0 {
		p.Warnings.add(WarnPaid, p.paidText())
	}
	if f.LargestImport > 0 && f.Subjects >= max(largeListSubjects, 10*f.LargestImport) {
		p.Warnings.add(WarnLargeList, i18n.Textf("the list contains %s; the largest earlier import of this list contained %s",
			i18n.Count(int(f.Subjects), "subject"), i18n.Number(f.LargestImport)))
	}
}

func (p *ImportPlan) paidText() i18n.Text {
	f := p.Payments
	return explain.PaidSubjects(f.PaidSubjects, f.Subjects, f.Kind, f.Since, wallclock.Now())
}

func (p *ImportPlan) unusualText() i18n.Text {
	return i18n.Textf("%s, which is unusual for this list", p.paidText())
}

// refuseUnusualList stops an import that nobody has confirmed.
func (p *ImportPlan) refuseUnusualList() error {
	f := p.Payments
	if f == nil || !f.IsUnusual || p.request.IsConfirmed || p.request.DryRun {
		return nil
	}
	return problem.Errorf("import: %s, so nothing was sent; %s", p.unusualText(),
		problem.Remedy("if the list is correct, add --paid-too", "if the list is correct, fill in the form again"))
}

// recordComparison makes the import a baseline for later ones, even if it was interrupted.
func (p *ImportPlan) recordComparison(ctx context.Context, result *ImportResult) {
	node, isWhole := p.node.(*client.Client)
	if !isWhole || p.Payments == nil || result.Size == 0 && result.OwnList == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordTimeout)
	defer cancel()
	if err := node.RecordImport(ctx, p.Payments); err != nil {
		result.Warnings.add(WarnNotCompared, i18n.Textf(
			"your nodes did not record this import, so later imports of the list will not be compared with this one: %v", CauseText(err)))
	}
}

// warnOfPayers tells a person who reports one terminal, store or merchant how many of its payers had a fraud.
func (p *ImportPlan) warnOfPayers(ctx context.Context) {
	value := p.request.Input.Value
	if p.node == nil || value == "" {
		return
	}
	if count, ok := payers.CountForPerson(ctx, p.node, p.Template.Kind, value); ok {
		p.Warnings.add(WarnPayers, count.Text())
	}
}
