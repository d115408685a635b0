package usecase

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/risk/token"
)

// removal is a record in a notice of removal.
type removal struct {
	line    int
	values  map[risk.Kind]string
	hasDate bool
	date    int64 // the last millisecond of the date of removal, or now if that is earlier
	err     error // why the record removes nothing
}

// SkippedRemoval is a record whose subject a lift leaves as it is.
type SkippedRemoval struct {
	Line     int
	Subject  string // personal numbers are masked
	Reason   i18n.Text
	Listings []string // the ids of the institution's listings that stay
}

// readRemovals returns the removed rows of a table, or all records if the file has no column that marks them.
func readRemovals(in Input, template client.Report) (removals []removal, rows *client.RowReader, err error) {
	in.Options.OnlyRemoved = true
	if rows, err = in.rows(&template); err != nil {
		return nil, nil, err
	}
	rows.Peek() // finds the order of day and month
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			return removals, rows, nil
		}
		if err != nil {
			return nil, nil, problem.Errorf("read line %d: %w", rows.LineOf(row), err)
		}
		removed := parseRemoval(template, rows.Columns, row)
		removed.err = cmp.Or(removed.err, row.RefuseRemoval())
		removals = append(removals, removed)
	}
}

func parseRemoval(report client.Report, columns []client.Column, row client.Row) removal {
	r := removal{line: row.Line, values: map[risk.Kind]string{}, err: row.Err()}
	var chain string
	for i := 0; i < len(columns) && row.Fault == ""; i++ {
		field, cell := columns[i].Field, row.Cells[i]
		switch kind, kindErr := risk.ParseKind(field); {
		case cell == "":
		case kindErr == nil:
			r.values[kind] = cell
		case field == "value":
			r.values[report.Kind] = cell
		case field == "chain":
			chain = cell + ":"
		case field == "delisted":
			r.hasDate, r.err = true, report.Set(field, cell)
		}
	}
	if address, hasWallet := r.values[risk.KindWallet]; hasWallet {
		r.values[risk.KindWallet] = chain + address
	}
	if r.date = report.Delisted; r.date > wallclock.Now().UnixMilli() {
		r.err = problem.Errorf("its date of removal is in the future")
	}
	return r
}

// removedSubjects returns the valid identifiers of the removals that have taken effect.
func removedSubjects(removals []removal) map[risk.Kind][]string {
	subjects := map[risk.Kind][]string{}
	for _, removed := range removals {
		for kind, value := range removed.values {
			if _, err := token.Normalise(kind, value); err == nil && removed.err == nil {
				subjects[kind] = append(subjects[kind], value)
			}
		}
	}
	return subjects
}

// selectRemoved adds the listings of a file's subjects to the plan. It skips a subject if a person should decide.
func (r Lift) selectRemoved(ctx context.Context, node listingFinder, plan *LiftPlan) error {
	now := wallclock.Now()
	removals, rows, err := r.readNotice(now)
	if err != nil {
		return err
	}
	if r.IsAttended {
		plan.Warnings.confirmVerdictColumns(rows)
	}
	if err := rows.RefuseVerdictColumns(); err != nil {
		return err
	}
	plan.Rows, plan.Removed = rows, removedSubjects(removals)
	isSelected := map[string]bool{}
	var kept []string
	for _, removed := range removals {
		value := removed.values[r.Kind]
		var listings []*apiv1.Listing
		if removed.err == nil {
			listings, removed.err = findOwnListings(ctx, node, r.Kind, value)
		}
		if _, isOfNode := errors.AsType[*client.CallError](removed.err); isOfNode || ctx.Err() != nil {
			return errors.Join(removed.err, ctx.Err())
		}
		terminations, listings := splitTerminations(listings)
		if kept = append(kept, terminations...); len(terminations) > 0 && len(listings) == 0 {
			removed.err = problem.Errorf("you list it only in a termination")
		}
		if reason := whyNotLifted(listings, removed.err); reason != nil {
			plan.skip(removed.line, value, reason, listings...)
			continue
		}
		for _, l := range listings {
			if removed.hasDate && listing.FollowsRemoval(l, removed.date, now) {
				plan.skip(removed.line, value, problem.Errorf("your report, or its fraud, is later than the removal"), l)
			} else if !isSelected[l.Id] {
				isSelected[l.Id] = true
				plan.Listings = append(plan.Listings, l)
			}
		}
	}
	plan.Warnings.addKeptTerminations(kept)
	return nil
}

func (p *LiftPlan) skip(line int, value string, reason error, listings ...*apiv1.Listing) {
	skipped := SkippedRemoval{Line: line, Subject: mask.Text(value), Reason: CauseText(reason)}
	for _, l := range listings {
		skipped.Listings = append(skipped.Listings, l.Id)
	}
	p.Skipped = append(p.Skipped, skipped)
}

// readNotice returns the removals of the file. It fails if they may be on another sheet.
func (r Lift) readNotice(now time.Time) ([]removal, *client.RowReader, error) {
	removals, rows, err := readRemovals(*r.File, client.NewReport(r.Kind, now))
	if err != nil {
		return nil, nil, err
	}
	if len(removals) == 0 {
		return nil, nil, problem.Errorf("file: it has no identifiers, or no row that is marked as removed; delete the rows that stay listed, then leave out the status or date column with --column NAME=-")
	}
	if sheets := rows.UnreadTables(); len(sheets) > 0 && r.File.Options.Sheet == "" {
		return nil, nil, problem.Errorf("sheet: the sheets %s have tables too; choose the one with the removals with --sheet", strings.Join(sheets, ", "))
	}
	stillListed := r.subjectsOfOtherRows(removals)
	for i := range removals {
		if subject, _ := token.Normalise(r.Kind, removals[i].values[r.Kind]); stillListed[subject.Value] {
			removals[i].err = problem.Errorf("another row of the file still lists it")
		}
	}
	return removals, rows, nil
}

// WarnVerdictColumns names the columns that could refuse a removal.
const WarnVerdictColumns WarningKind = "verdict columns"

// confirmVerdictColumns leaves it to the person who reads the warnings whether those columns matter.
func (w *Warnings) confirmVerdictColumns(rows *client.RowReader) {
	if text, hasAny := rows.ConfirmVerdictColumns(); hasAny {
		w.add(WarnVerdictColumns, text)
	}
}

// subjectsOfOtherRows returns the normalized identifiers of the rows that are not removals. A list's history can
// remove a subject and add it again.
func (r Lift) subjectsOfOtherRows(removals []removal) map[string]bool {
	isRemoval, subjects := map[int]bool{}, map[string]bool{}
	for _, removed := range removals {
		isRemoval[removed.line] = true
	}
	template := client.NewReport(r.Kind, wallclock.Now())
	rows, err := r.File.rows(&template)
	for err == nil { // an import would stop at the same error
		var row client.Row
		if row, err = rows.Next(); err != nil || isRemoval[row.Line] {
			continue
		}
		if subject, err := token.Normalise(r.Kind, parseRemoval(template, rows.Columns, row).values[r.Kind]); err == nil {
			subjects[subject.Value] = true
		}
	}
	return subjects
}

func whyNotLifted(listings []*apiv1.Listing, err error) error {
	isDisputed := func(l *apiv1.Listing) bool { return l.VerifiesFromMs != 0 } // even if it is suspended
	isOnOtherList := func(l *apiv1.Listing) bool {
		return l.Origin != listings[0].Origin || l.OriginRef != listings[0].OriginRef
	}
	switch {
	case err != nil:
		return err
	case len(listings) == 0:
		return problem.Errorf("you have not reported it; to find it on your private lists, use risknet list get")
	case slices.ContainsFunc(listings, isDisputed):
		return problem.Errorf("a complaint about it is open, and a lift would concede the complaint")
	case slices.ContainsFunc(listings, isOnOtherList):
		return problem.Errorf("it is on several of your lists")
	}
	return nil
}

// mayBeNotice reports whether the first rows of an import are all removals. Rows with a status such as "lifted"
// are skipped by the reader.
func (p *ImportPlan) mayBeNotice() bool {
	if p.request.OnlyHere || p.request.IsOffline || p.listsFirstRows() {
		return false
	}
	return p.Rows.HasDelistingDates() || len(p.Rows.SkippedByReason()) > 0
}

// listsFirstRows reports whether the import would list one of its first rows, if only until a future removal.
func (p *ImportPlan) listsFirstRows() bool {
	return slices.ContainsFunc(p.Rows.Peek(), func(row client.Row) bool {
		r := parseRemoval(p.Template, p.Rows.Columns, row)
		return row.Fault == "" && (!r.hasDate || r.err != nil)
	})
}

// noticeName matches the name of a notice of removal, but not that of a notice with additions, such as 列入及解除通知.
var noticeName = regexp.MustCompile(`^[^入增]*(解除|移出|移除)(通知|公告|申请|审批)|` +
	`(?i:(removal|delisting)[-_ ]?notice|notice[-_ ]of[-_ ]removal)`)

// refuseNoticeAsList keeps a notice from becoming a list of its own, which would report the subjects that it clears.
func (p *ImportPlan) refuseNoticeAsList() error {
	r, name := &p.request, filepath.Base(p.request.Input.Name)
	if r.Source != "" || r.HasChosenList || r.NamedList != "" || !noticeName.MatchString(name) || !p.listsFirstRows() {
		return nil
	}
	return problem.Usage.Errorf("file: the name %q indicates a notice of removal, but the import would list its subjects; %s", name, problem.Remedy(
		"use risknet list lift --file; if every row has a date of removal, you can instead name the list that it changes with --source",
		"rename the file after the list that it changes, and give each row a date of removal"))
}

// Removed returns the identifiers that the file removes, if it is a notice of removal.
func (p *ImportPlan) Removed() map[risk.Kind][]string { return removedSubjects(p.removals) }

// reviewNotice is for an import that has only removals. It names the terminations that stay. If the import has
// lifted nothing, it returns an error if the institution still lists one of the subjects.
func (p *ImportPlan) reviewNotice(ctx context.Context, result *ImportResult) error {
	var kept []string
	for i := range p.removals {
		removed := &p.removals[i]
		for _, kind := range slices.Sorted(maps.Keys(removed.values)) {
			listings, err := findOwnListings(ctx, p.node, kind, removed.values[kind])
			if _, isOfNode := errors.AsType[*client.CallError](err); isOfNode {
				return err
			}
			terminations, listings := splitTerminations(listings)
			kept = append(kept, terminations...)
			if len(listings) > 0 && removed.err == nil && result.Lifted == 0 {
				return problem.Errorf("file: it has only removals, but nothing was lifted, and you still list the subject on line %d; to lift the removed subjects from any of your lists, run %s",
					removed.line, p.request.Input.liftCommand(kind))
			}
		}
	}
	result.Warnings.addKeptTerminations(kept)
	return ctx.Err()
}

// liftCommand returns the command that reads the input as this import does, and lifts its subjects.
func (in *Input) liftCommand(kind risk.Kind) string {
	command := "risknet list lift --kind " + kind.String()
	addFlag := func(name, value string) {
		if value != "" {
			command += " --" + name + " " + problem.ShellQuote(value)
		}
	}
	addFlag("file", cmp.Or(in.Name, "-"))
	addFlag("sheet", in.Options.Sheet)
	addFlag("institution-code", in.Options.InstitutionCode)
	if zone := in.Options.Zone; zone != nil && zone != time.Local {
		addFlag("zone", zone.String())
	}
	for _, column := range in.Options.Columns {
		addFlag("column", column.Name+"="+column.Field)
	}
	return command
}
