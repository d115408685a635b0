package report

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk/figures"
)

// reportEarlierOptions holds the flags of `risknet report earlier`. The hub
// uses that command to enter payment totals for the time before daily reporting began.
type reportEarlierOptions struct {
	reportCloseOptions
	file   string
	totals figures.EarlierTotals
}

type earlierTotalsJSON struct {
	State    string           `json:"state"`
	Version  int              `json:"version"`
	Launched string           `json:"launched"`
	Until    string           `json:"until"`
	Payments int64            `json:"payments"`
	Amounts  []figures.Sum    `json:"amounts"`
	Figures  []figures.Figure `json:"figures"`
	Faults   []rowFaultJSON   `json:"faults"`

	before *figures.EarlierTotals
}

func newReportEarlierCommand() *cobra.Command {
	o := &reportEarlierOptions{}
	cmd := &cobra.Command{
		Use:   "earlier --file FILE --launched DATE --until DATE",
		Short: "Enter the payment totals for the period before daily reporting began",
		Long: `Enters the number and the amount of all payments from the launch of the payment service until daily
reporting began. The hub runs this command once. The monthly reports of the hub and the auditors
then include these payments in their totals since launch. To avoid counting payments twice,
daily figures through the --until date are excluded from those totals.

The totals are encrypted so that only the hub and the auditors can read them. The ledger stores only
their hash. To change the totals, run the command again with --correct. The monthly report shows
that they were corrected.

The file can be CSV, XLSX or NDJSON. The columns count and amount are required. The optional columns
are rail (the clearing network), channel (the payment method), scene, country, payer_country,
wallet_name and currency. They have the same meaning as in "risknet report close".`,
		Example: "  risknet --profile hub.yaml report earlier --file totals.csv --launched 2023-09-01 --until 2026-09-30",
		Args:    cobra.NoArgs,
	}
	f := cmd.Flags()
	f.StringVar(&o.file, "file", "", "`file` of totals, with one row for each combination of rail and channel, and one for each foreign wallet (required)")
	o.table = cli.AddTableFlags(cmd, cli.TableFormatsHelp)
	f.StringVar(&o.totals.Launched, "launched", "", "the first `date` that the totals include (required)")
	f.StringVar(&o.totals.Until, "until", "", "the last `date` that the totals include (required)")
	f.StringVar(&o.amounts, "amounts", "", "the `unit` of the amounts in the file: fen or yuan")
	f.StringVar(&o.currency, "currency", "CNY", "currency to use for rows that do not specify one")
	f.BoolVar(&o.correct, "correct", false, "replace the totals that were entered before")
	f.BoolVar(&o.dryRun, "dry-run", false, "show the totals without submitting them")
	cli.RequireFlags(cmd, "file", "launched", "until")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return o.enter(cmd) }
	return cmd
}

func NewEarlierTotalsReader(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
	return client.NewRowReader(in, days.EarlierTotalsRowOptions(options))
}

// readTotals reads the file into o.totals, and returns the rows that cannot be read.
func (o *reportEarlierOptions) readTotals(cmd *cobra.Command) ([]rowFaultJSON, error) {
	totals, err := o.newTotals(cmd)
	if err != nil {
		return nil, err
	}
	file, _, _, err := cli.OpenInput(cmd, o.file)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	rows, err := o.table.Open(cmd, file, NewEarlierTotalsReader)
	if err != nil {
		return nil, err
	}
	o.totals.Figures, err = totals.SumEarlierTotals(o.file, rows)
	cli.NoteSkippedRows(cmd, rows)
	cli.NoteTableWarnings(cmd, totals.WarningTexts())
	return newRowFaults(totals.Faults), err
}

func (o *reportEarlierOptions) enter(cmd *cobra.Command) error {
	if err := o.totals.ValidateDates(); err != nil {
		return problem.Usage.Wrap(err)
	}
	rowErrs, err := o.readTotals(cmd)
	if err != nil {
		return err
	}
	out := &earlierTotalsJSON{
		State:    "not entered",
		Launched: o.totals.Launched,
		Until:    o.totals.Until,
		Amounts:  []figures.Sum{},
		Figures:  []figures.Figure{},
		Faults:   rowErrs,
	}
	if len(rowErrs) > 0 {
		_ = cli.Emit(cmd, out, func(w io.Writer) { printRowFaults(w, rowErrs) })
		return problem.Errorf("file: %s cannot be read, so nothing was entered; correct the file",
			i18n.Count(len(rowErrs), "row"))
	}
	return cli.WithAuthor(cmd, func(c *client.Client, author *client.Author) error {
		namer, err := days.NewWalletNamer(cmd.Context(), c)
		if err != nil {
			return err
		}
		o.totals.Figures = namer.Rename(o.totals.Figures)
		change, err := days.PlanEarlierTotals(cmd.Context(), c, o.totals, o.correct, wallclock.Now())
		if err != nil {
			return err
		}
		if warning := namer.WarningText(); warning.String() != "" {
			cli.Note(cmd, "warning: %s", warning)
		}
		sums := figures.Day{Figures: change.Totals.Figures}
		out.State = change.State
		out.Version = change.Totals.Version
		out.Payments = sums.Payments()
		out.Amounts = sums.Amounts()
		out.Figures = sums.Figures
		out.before = change.Before
		if !o.dryRun {
			err = change.Send(cmd.Context(), author, wallclock.Now())
		} else if out.State != "unchanged" && out.State != "differs" {
			out.State = "would be " + out.State
		}
		if err == nil {
			err = cli.Emit(cmd, out, out.print)
		}
		if err == nil && out.State == "differs" && !o.dryRun {
			err = problem.Errorf("file: different totals are already on record, so nothing was changed; to replace them, add --correct")
		}
		return err
	})
}

func (j *earlierTotalsJSON) print(w io.Writer) {
	describe := func(launched, until string, list []figures.Figure) string {
		sums := figures.Day{Figures: list}
		return cli.Tr("%s totaling %s, from %s to %s",
			i18n.Count(int(sums.Payments()), "payment"), sumsText(sums.Amounts()), launched, until)
	}
	state := versionedState(j.State, j.Version)
	if j.State == "differs" {
		state = cli.ClosedDayStates.PlainLabel(j.State)
	}
	fmt.Fprintf(w, "%s: %s\n", state, describe(j.Launched, j.Until, j.Figures))
	if b := j.before; b != nil && (b.Version != j.Version || j.State == "differs") {
		cli.Printf(w, "{day totals}before: %s\n", describe(b.Launched, b.Until, b.Figures))
	}
}
