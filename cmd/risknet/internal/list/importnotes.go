package list

import (
	"context"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

const (
	// earlierRunPeriod is how far back an import looks for earlier runs. It is less than a day, so
	// that a nightly import does not offer to undo the previous night.
	earlierRunPeriod  = 20 * time.Hour
	earlierRunTimeout = 10 * time.Second
	maxEarlierRuns    = 5
)

// noteEarlierRuns is for networks before protocol 9, where the undo of an import does not cover an
// interrupted run before it. It prints the undo commands of the recent imports that reported those listings.
func noteEarlierRuns(cmd *cobra.Command, c *client.Client, reporter risk.ID, result client.ImportResult) {
	if !noteListedBefore(cmd, result) {
		return
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), earlierRunTimeout)
	defer cancel()
	runs, _ := c.EarlierImports(ctx, reporter, &result, wallclock.Now().Add(-earlierRunPeriod)) // after an error, --since is offered
	flag := ""
	if result.LacksUndo {
		flag = " --as-errors"
	}
	for _, run := range runs[:min(len(runs), maxEarlierRuns)] {
		cli.Note(cmd, "the import of %s reported %s of them; if that was an interrupted run of this file, a full undo also needs: %s",
			cli.TimeWithZone(run.At), cli.FormatCount(run.ChangedReports), client.UndoCommand(run.From, run.To)+flag)
	}
	if len(runs) == 0 || len(runs) > maxEarlierRuns {
		cli.Note(cmd, `if an earlier run of this file was interrupted, "risknet list undo --since TIME%s" covers all your changes since that time, from all lists`, flag)
	}
}

// noteListedBefore prints how many listings of the file remain after an undo of this run. It reports
// whether there are any.
func noteListedBefore(cmd *cobra.Command, result client.ImportResult) bool {
	n := result.ListedBefore()
	if n == 0 || result.UndoCommand() == "" || result.CoversInterruptedRuns {
		return false
	}
	cli.Note(cmd, "an undo of this run does not end %s of this file that existed before", i18n.Count(n, "listing"))
	return true
}

// notePredictedShrinkage warns after a dry run that the real import would refuse to lift (end) the
// listings that are missing from the file. It does nothing if shrunk is nil.
func notePredictedShrinkage(cmd *cobra.Command, shrunk *client.ShrunkError) {
	switch {
	case shrunk == nil:
	case shrunk.Unnamed:
		cli.Note(cmd, "sync: the import would fail and keep the %s listings that are missing, because they may belong to a list without a name; give each list from a pipe its own name with --source",
			cli.FormatCount(shrunk.Dropped))
	case shrunk.Other:
		cli.Note(cmd, "sync: the import would fail and keep the %s listings that are missing from the file, because the file seems to be another list with the same name; give each list its own name with --source",
			cli.FormatCount(shrunk.Dropped))
	default:
		cli.Note(cmd, "sync: the import lifts the missing listings only with --yes, and fails otherwise; the file lacks %s of %s current listings, so it may be cut off",
			cli.FormatCount(shrunk.Dropped), cli.FormatCount(shrunk.Stood))
	}
}

// noteSuspended warns if the import contains listings that the hub (the network's administrator)
// has suspended. Importing them again does not reactivate them.
func noteSuspended(cmd *cobra.Command, result client.ImportResult) {
	if result.Suspended == 0 {
		return
	}
	if result.LacksUndo {
		cli.Note(cmd, "%s stay suspended by the hub. If this list is correct, ask the hub to resume them",
			i18n.Count(result.Suspended, "listing"))
		return
	}
	cli.Note(cmd, "%s stay suspended by the hub. If this list is correct, ask the hub to resume them. Alternatively, undo the earlier import with \"risknet list undo\" and repeat this import",
		i18n.Count(result.Suspended, "listing"))
}

// An import is reported as unusually large if it has at least largeImportMinSubjects subjects, and
// ten times as many as any earlier import of the list.
const largeImportMinSubjects = 1_000

// minRecordsToCompare is the length below which a list is not compared with payments. A warning
// requires at least 20 subjects that received payments, so a shorter list can never trigger it.
const minRecordsToCompare = 20

// paymentComparison is the result of comparing a blacklist with the institution's payments before
// the list is imported. If customers have paid many of its subjects (such as merchants), the list
// may be wrong, and is called "unusual".
type paymentComparison struct {
	*client.ImportForecast
	client    *client.Client
	confirmed bool // the user has confirmed that the list is right
	dryRun    bool
}

// compareWithPaymentsInDryRun is like compareWithPayments, but for a dry run without --sync. Dry runs do not require
// a profile; without one, the comparison is skipped.
func (o *importOptions) compareWithPaymentsInDryRun(
	cmd *cobra.Command, path string, baseImporter *client.Importer, rows *client.RowReader, in io.Reader,
) (*paymentComparison, error) {
	if profile, _ := cmd.Flags().GetString("profile"); profile == "" || len(rows.Peek()) < minRecordsToCompare {
		return nil, nil
	}
	dryImporter := *baseImporter
	// Clear Own, which would store data on the institution's node. A dry run must store nothing.
	dryImporter.Source = o.SourceOf(path)
	dryImporter.Own = nil
	c, err := cli.Dial(cmd)
	if err == nil {
		defer c.Close()
		reporter, _ := risk.ParseID(c.Profile().Reporter) // zero for a profile that cannot report
		err = c.PrepareImport(cmd.Context(), &dryImporter, reporter)
	}
	if err != nil {
		cli.Note(cmd, "the list was not compared with payments: %v", cli.CauseForNote(err))
		return nil, cmd.Context().Err()
	}
	comparison, err := o.compareWithPayments(cmd, c, &dryImporter, rows, in)
	baseImporter.AskCodeTable = dryImporter.AskCodeTable // keep the answer, so that the user is asked only once
	return comparison, err
}

// compareWithPayments compares a list with the institution's own payments before anything is sent. At a
// terminal, it asks the user to confirm an unusual list. If the list cannot be compared, it prints
// the reason and returns nil.
func (o *importOptions) compareWithPayments(
	cmd *cobra.Command, c *client.Client, importer *client.Importer, rows *client.RowReader, in io.Reader,
) (*paymentComparison, error) {
	if len(rows.Peek()) < minRecordsToCompare {
		return nil, nil
	}
	file, ok := in.(io.ReadSeeker)
	if !ok {
		cli.Note(cmd, "the list was not compared with payments, because it came from a pipe and is too long to buffer in memory")
		return nil, nil
	}
	position, err := file.Seek(0, io.SeekCurrent)
	if err != nil {
		return nil, err
	}
	forecast, err := c.ForecastImport(cmd.Context(), importer, func() (*client.RowReader, error) {
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return nil, err
		}
		template := importer.Template
		return o.table.OpenQuietly(file, func(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
			return template.OpenRows(in, time.Time{}, options)
		})
	})
	if _, seekErr := file.Seek(position, io.SeekStart); seekErr != nil {
		return nil, seekErr
	}
	if err != nil {
		cli.Note(cmd, "the list was not compared with payments: %v", cli.CauseForNote(err))
		return nil, cmd.Context().Err()
	}
	p := &paymentComparison{ImportForecast: forecast, client: c, confirmed: o.acceptsRecentPayees, dryRun: o.DryRun}
	return p, p.confirmUnusual(cmd)
}

// paidSubjectsText describes how many subjects on the list have received payments.
func (p *paymentComparison) paidSubjectsText() explain.Text {
	return explain.PaidSubjects(p.PaidSubjects, p.Subjects, p.Kind, p.Since, wallclock.Now())
}

// confirmUnusual prints the result of the comparison. If the list is unusual, it asks for
// confirmation at a terminal. Without a terminal, it fails if the institution is configured to
// block unusual imports.
func (p *paymentComparison) confirmUnusual(cmd *cobra.Command) error {
	if len(p.UnreachableNodes) > 0 {
		cli.Note(cmd, "the list was not compared with the payments stored on %s, which did not answer",
			strings.Join(p.UnreachableNodes, ", "))
	}
	if len(p.NodesWithoutJournal) > 0 {
		cli.Note(cmd, "the list was not compared with the payments checked on %s, where no journal is kept",
			strings.Join(p.NodesWithoutJournal, ", "))
	}
	switch {
	case !p.IsUnusual || p.confirmed:
		if p.PaidSubjects > 0 {
			cli.Note(cmd, "%s", p.paidSubjectsText())
		}
		if p.LargestImport > 0 && p.Subjects >= largeImportMinSubjects && p.Subjects >= 10*p.LargestImport {
			cli.Note(cmd, "the list contains %s; the largest earlier import of this list contained %s",
				i18n.Count(int(p.Subjects), "subject"), cli.FormatCount(p.LargestImport))
		}
		return nil
	case p.dryRun: // nothing is sent, so nobody has to confirm it
	case cli.IsTerminal(os.Stdin) && cli.IsTerminal(os.Stderr):
		p.confirmed = true
		return cli.Confirm(cmd, false, "%s, which is unusual for this list. Report them anyway?", p.paidSubjectsText())
	case p.BlocksUnattendedImports: // the institution blocks unattended unusual imports
		return problem.Errorf("import: %s, which is unusual for this list, so nothing was sent; if the list is right, add --paid-too", p.paidSubjectsText())
	}
	cli.Note(cmd, "%s, which is unusual for this list", p.paidSubjectsText())
	return nil
}

// saveImportTimeout limits how long an interrupted command spends recording its import.
const saveImportTimeout = 5 * time.Second

// record stores the import at the nodes as a baseline for later imports of the same list. An
// unusual, unconfirmed list also produces an inbox entry, even if the import was interrupted.
func (p *paymentComparison) record(cmd *cobra.Command, result client.ImportResult) *shared.PaymentComparisonJSON {
	if p == nil {
		return nil
	}
	out := &shared.PaymentComparisonJSON{
		Subjects: p.Subjects,
		Paid:     p.PaidSubjects,
		Since:    cli.TimeText(p.Since.UnixMilli()),
		Unusual:  p.IsUnusual,
	}
	if result.Size == 0 {
		return out
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(cmd.Context()), saveImportTimeout)
	defer cancel()
	var err error
	if out.Entry, err = p.client.RecordImport(ctx, p.ImportForecast, result.From, result.Size, p.confirmed); err != nil {
		cli.Note(cmd, "your nodes did not record this import, so later imports of the list will not be compared with this one: %v",
			cli.CauseForNote(err))
	}
	return out
}
