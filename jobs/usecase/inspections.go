package usecase

import (
	"context"
	"io"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// Inspections reports the results of inspecting merchants: those of a file, or else the one that was typed.
type Inspections struct {
	File  Input
	Typed client.Inspection // its note is also the default for the rows of a file
	// See [Import] for these.
	Strict, DryRun bool
}

// InspectionsPlan can be applied once.
type InspectionsPlan struct {
	Caveats
	// Rows says how the input is understood. Only Apply consumes it.
	Rows *client.RowReader

	request  Inspections
	template client.Report
}

// WarnUndatedResults says that results without a date count as new, and so replace those that are.
const WarnUndatedResults WarningKind = "undated results"

// Plan reads the results once, to find the latest of each merchant.
func (r Inspections) Plan() (*InspectionsPlan, error) {
	p := &InspectionsPlan{request: r, template: client.NewInspectionReport(wallclock.Now(), r.Typed.Note)}
	p.NeedsSecondPerson = true
	firstPass, err := r.rows()
	if err != nil {
		return nil, err
	}
	if err := p.template.ScanLatestInspections(firstPass); err != nil {
		return nil, err
	}
	p.Rows, err = r.rows()
	return p, err
}

// InspectionNode is the node that inspections need.
type InspectionNode interface {
	silenceCounter
	PrepareInspections(ctx context.Context, im *client.Importer, reporter risk.ID) error
}

// Apply lists the merchants that have failed, and ends the listings of those that have passed.
func (p *InspectionsPlan) Apply(ctx context.Context, node InspectionNode, author *client.Author, watcher ImportWatcher) (ImportResult, error) {
	importer := &client.Importer{Template: p.template, Strict: p.request.Strict, Reject: watcher.Reject}
	if !p.request.DryRun {
		importer.To = author
	}
	if err := node.PrepareInspections(ctx, importer, author.Reporter); err != nil {
		return ImportResult{}, err
	}
	silence := watcher.watchWithdrawals(ctx, node, importer)
	counts, err := importer.Run(ctx, p.Rows)
	result := ImportResult{ImportResult: counts, Warnings: *silence}
	result.Warnings.addRowsLeftOut(p.Rows)
	result.Warnings.addCutNotes(counts.CutNotes)
	result.Warnings.addUnlistedCodes(counts.Unlisted, importer.Keys)
	if counts.Undated > 0 && p.request.File.Open != nil {
		result.Warnings.add(WarnUndatedResults, i18n.Textf("results without a date (%s) are recorded with the current time; send the oldest file first, or add a column named %s",
			i18n.Number(counts.Undated), "time (巡检日期)"))
	}
	return result, err
}

func (r *Inspections) rows() (*client.RowReader, error) {
	file, options, err := r.open()
	if err != nil {
		return nil, err
	}
	rows, err := client.OpenInspections(file, options)
	if err != nil {
		return nil, asUsage(err)
	}
	rows.Peek() // finds the order of day and month
	return rows, nil
}

func (r *Inspections) open() (io.Reader, client.RowOptions, error) {
	if r.File.Open != nil {
		return r.File.open(risk.KindMerchant)
	}
	if len(r.Typed.Note) > risk.MaxTextBytes { // the import would cut it
		return nil, client.RowOptions{}, problem.Usage.Errorf("note: must be UTF-8 text of at most %d bytes; shorten it", risk.MaxTextBytes)
	}
	record, options, err := openRecord(r.Typed)
	options.Zone = r.File.Options.Zone
	return record, options, err
}
