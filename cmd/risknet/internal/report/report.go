// Package report has the commands of "risknet report", which make the monthly report.
package report

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/jobs/workbook"
	"github.com/risknet/risknet/risk/figures"
)

func NewReportCommand() *cobra.Command {
	return cli.NewCommandGroup("report", "Submit daily payment totals, and create monthly reports",
		newReportCloseCommand(),
		newReportMonthCommand(),
		newReportEarlierCommand(),
	)
}

// reportCloseOptions holds the flags of `risknet report close`. An institution closes a day by
// reporting that day's final payment totals.
type reportCloseOptions struct {
	files           []string
	emptyDays       []string // days on which there was no payment
	table           *cli.TableFlags
	rail            string // clearing network, such as unionpay or netsunion
	amounts         string
	currency        string
	correct, dryRun bool
}

type closedDaysJSON struct {
	Read       int                   `json:"read"`
	Duplicates int                   `json:"twice"`
	Declined   int                   `json:"declined"`
	Refunds    int                   `json:"refunds"`
	Days       []days.CloseDayResult `json:"days"`
	Faults     []rowFaultJSON        `json:"faults"`
}

type rowFaultJSON struct {
	File  string `json:"file"`
	Line  int    `json:"line"`
	Error string `json:"error"`

	chinese string
}

func newReportCloseCommand() *cobra.Command {
	o := &reportCloseOptions{}
	cmd := &cobra.Command{
		Use:   "close --file FILE...",
		Short: "Submit your daily payment totals to the hub",
		Long: `Adds up the payments in your settlement files by day, and submits the totals to your node and the
hub. A day whose totals you have submitted is "closed". The individual payments stay on this
machine. The totals are encrypted so that only you, the hub and the auditors can read them.

Pass all files for a day in one command. A payment that appears in two files is recognized by its
transaction_id and counted once. Rows with the same transaction_id but different payees or payers
count as separate payments. If any row cannot be read, no day is closed.

To correct a closed day, run the command again with --correct and all files for that day. The
monthly report shows that the day was corrected.

Files can be CSV, XLSX or NDJSON. The columns time and amount are required. The optional columns are
transaction_id, currency, rail, channel, scene, country, payer_country, wallet_name, result and
transaction_type. The scene is domestic, inbound or outbound. The rail is the clearing network:

  ` + strings.Join(figures.Rails, ", ") + `

Rows are not counted if their result is declined, or if their transaction_type or result marks them
as a refund or a reversal. Days begin at midnight in this machine's time zone (TZ), or in --zone.`,
		Example: "  risknet report close --file settled-2026-12-03.csv\n  risknet report close --file december.xlsx --amounts yuan --rail netsunion --correct",
		Args:    cobra.NoArgs,
	}
	f := cmd.Flags()
	f.StringArrayVar(&o.files, "file", nil, "a `file` of payments; may be repeated")
	o.table = cli.AddTableFlags(cmd, cli.TableFormatsHelp)
	f.StringVar(&o.amounts, "amounts", "", "the `unit` of the amounts in the files: fen or yuan")
	f.StringVar(&o.currency, "currency", "CNY", "currency to use for rows that do not specify one")
	f.StringVar(&o.rail, "rail", "", "clearing network to use for rows that do not specify one, such as unionpay")
	f.BoolVar(&o.correct, "correct", false, "replace the totals of days that are already closed, if they differ")
	f.BoolVar(&o.dryRun, "dry-run", false, "show which days would be closed or corrected, and submit nothing")
	f.StringSliceVar(&o.emptyDays, "none", nil,
		"close this `date` as a day without payments, such as 2026-10-01; may be repeated")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if len(o.files)+len(o.emptyDays) == 0 {
			return cli.Usagef("file: no file was specified; use --file for a file of payments, or --none DATE for a day without payments")
		}
		return o.run(cmd)
	}
	return cmd
}

func (o *reportCloseOptions) run(cmd *cobra.Command) error {
	totals, err := o.newTotals(cmd)
	if err != nil {
		return err
	}
	for _, path := range o.files {
		if err := o.addFile(cmd, totals, path); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	out := &closedDaysJSON{
		Read:       totals.Read,
		Duplicates: totals.Book.Twice,
		Declined:   totals.Declined,
		Refunds:    totals.Refunds,
		Days:       []days.CloseDayResult{},
		Faults:     newRowFaults(totals.Faults),
	}
	request := usecase.CloseDays{Totals: totals, EmptyDays: o.emptyDays, Correct: o.correct, Now: wallclock.Now()}
	plan, err := request.PlanWithoutNode()
	if err != nil {
		if len(out.Faults) > 0 {
			_ = cli.Emit(cmd, out, out.print)
		}
		return err
	}
	if !o.dryRun {
		return cli.WithNode(cmd, func(c *client.Client) error { return closeDays(cmd, c, request, out) })
	}
	err = cli.WithNode(cmd, func(c *client.Client) error {
		compared, err := request.Plan(cmd.Context(), c)
		plan = cmp.Or(compared, plan)
		return err
	})
	shared.NoteWarnings(cmd, plan.Warnings)
	if err != nil {
		cli.Note(cmd, "failed to compare the totals with previously closed days: %v", err)
	}
	out.Days = plan.Days
	return cli.Emit(cmd, out, out.print)
}

func closeDays(cmd *cobra.Command, c *client.Client, request usecase.CloseDays, out *closedDaysJSON) error {
	plan, err := request.Plan(cmd.Context(), c)
	if err != nil {
		return err
	}
	shared.NoteWarnings(cmd, plan.Warnings)
	out.Days, err = plan.Apply(cmd.Context(), func() (*client.Author, error) { return c.Author(cmd.Context()) })
	if err != nil && !errors.Is(err, usecase.ErrDaysDiffer) {
		return err
	}
	if err := cli.Emit(cmd, out, out.print); err != nil {
		return err
	}
	return err
}

func (o *reportCloseOptions) newTotals(cmd *cobra.Command) (*usecase.DayTotals, error) {
	files := usecase.DayFiles{Amounts: o.amounts, Rail: o.rail, AreSeveral: len(o.files) > 1}
	if o.currency == "" {
		return nil, cli.Usagef("currency: %q is not known; use an ISO 4217 code, such as CNY", o.currency)
	}
	if cmd.Flags().Changed("currency") {
		files.Currency = o.currency
	}
	return usecase.NewDayTotals(files)
}

func (o *reportCloseOptions) addFile(cmd *cobra.Command, totals *usecase.DayTotals, path string) error {
	file, _, _, err := cli.OpenInput(cmd, path)
	if err != nil {
		return err
	}
	defer file.Close()
	rows, err := o.table.Open(cmd, file, func(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
		return client.NewRowReader(in, days.SettlementRowOptions(options))
	})
	if err != nil {
		return err
	}
	err = totals.AddPayments(path, rows)
	cli.NoteSkippedRows(cmd, rows)
	cli.NoteZone(cmd, nil, rows.AssumedZone())
	return err
}

func printRowFaults(w io.Writer, faults []rowFaultJSON) {
	const maxShown = 20
	for _, f := range faults[:min(len(faults), maxShown)] {
		fmt.Fprintf(w, "%s:%d: %s\n", f.File, f.Line, cli.InLocale(f.Error, f.chinese))
	}
	if omitted := len(faults) - maxShown; omitted > 0 {
		cli.Printf(w, "… and %s more\n", i18n.Count(omitted, "row"))
	}
}

func (j *closedDaysJSON) print(w io.Writer) {
	printRowFaults(w, j.Faults)
	var rows []table.Row
	for _, day := range j.Days {
		rows = append(rows, table.Row{day.Date, cli.FormatCount(int(day.Payments)), sumsText(day.Amounts), dayStateText(day)})
	}
	if len(rows) > 0 {
		cli.PrintTable(w, append(cli.Columns("day", "payments", "amount"), ""), rows)
	}
	counts := i18n.List{i18n.Textf("{day totals}%s read", i18n.Count(j.Read, "row"))}
	if j.Duplicates > 0 {
		counts = append(counts, i18n.Textf("{day totals}%s excluded", i18n.Count(j.Duplicates, "duplicate")))
	}
	if j.Declined > 0 {
		counts = append(counts, i18n.Textf("{day totals}%s declined", cli.FormatCount(j.Declined)))
	}
	if j.Refunds > 0 {
		counts = append(counts, i18n.Textf("{day totals}%s excluded", i18n.Count(j.Refunds, "refund")))
	}
	fmt.Fprintln(w, cli.Tr("%s", counts))
}

func dayStateText(day days.CloseDayResult) string {
	state := versionedState(day.State, day.Version)
	switch {
	case slices.Contains([]string{"differs", "corrected", "would be corrected"}, day.State):
		return cli.Tr("%s (before: count %s, amount %s)", state, cli.FormatCount(int(day.Before)), sumsText(day.AmountsBefore))
	case day.StoredWithoutWalletNames:
		return cli.Tr("%s (closed without wallet names; --correct adds them)", state)
	}
	return state
}

func versionedState(state string, version int) string {
	label := cli.ClosedDayStates.PlainLabel(state)
	if version > 1 {
		return cli.Tr("{day totals}%s, version %d", label, version)
	}
	return label
}

func sumsText(sums []figures.Sum) string {
	var texts []string
	for _, s := range sums {
		texts = append(texts, s.Text())
	}
	return strings.Join(texts, ", ")
}

func newReportMonthCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "month YYYY-MM",
		Short: "Create the monthly report of payment totals",
		Long: `Creates the report for a month from the daily totals that were submitted with
"risknet report close". A member sees only its own payments. The hub and the auditors see the
payments of all members.

The first tables show the payments by clearing network (rail) and payment method (channel), and for
each foreign wallet. They include daily averages, the change from the previous month, and totals
since launch. Further tables show year-to-date totals, the day with the most payments, the
year-over-year change, and the month's checks, listings and complaints.

Use --out to save the report as a printable page (.html), an Excel workbook (.xlsx) or a plain table
(.csv). Pages and workbooks include charts. Choose their language with --lang or the environment
variable LANG. If neither selects a language, the default is Chinese.`,
		Example: "  risknet report month 2026-12 --out december.html --lang zh\n  risknet --profile hub.yaml report month 2026-12",
		Args:    cobra.ExactArgs(1),
	}
	language := cmd.Flags().String("lang", "", "language of the report: zh or en (default: from the environment variable LANG)")
	file := cmd.Flags().String("out", "", "write the report to this `file`: .html, .xlsx or .csv")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		lang, err := reportLanguage(*language, *file)
		if err != nil {
			return err
		}
		if _, _, err := figures.Span(args[0]); err != nil {
			return problem.Usage.Wrap(err)
		}
		if *file != "" && !slices.Contains([]string{".html", ".xlsx", ".csv"}, filepath.Ext(*file)) {
			return cli.Usagef("out: %s must end with .html, .xlsx or .csv", *file)
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			month, err := days.BuildMonthReport(cmd.Context(), c, args[0], wallclock.Now())
			if err != nil {
				return err
			}
			institutionNames, err := admin.LoadOpenings(cli.InstitutionNamesFile(cmd))
			if err == nil {
				err = days.AddMembersWithoutFigures(cmd.Context(), c, month, institutionNames, wallclock.Now())
			}
			if err != nil {
				return err
			}
			if err := days.ExplainEmptyMonth(month); err != nil {
				return err
			}
			// month.Known holds the risk statistics.
			if month.Known, err = days.RiskStatistics(cmd.Context(), c, args[0]); err != nil {
				cli.Note(cmd, "failed to load the month's statistics on checks, listings and complaints: %v", err)
				month.Known = []figures.RiskStatistic{}
			}
			if *file != "" {
				return writeMonth(cmd, month, lang, *file)
			}
			return cli.Emit(cmd, month, func(w io.Writer) { printMonth(w, month, lang) })
		})
	}
	return cmd
}

// reportLanguage returns the language for a report written to path, or to the terminal if path is
// empty. HTML pages and workbooks go to the regulator, so they are in Chinese unless --lang or the
// locale selects another language.
func reportLanguage(langFlag, path string) (figures.Language, error) {
	switch langFlag {
	case "":
		locale, _, _ := strings.Cut(cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG"), "C"), ".")
		if cli.IsChineseLocale() || path != "" && filepath.Ext(path) != ".csv" && (locale == "C" || locale == "POSIX") {
			return figures.Chinese, nil
		}
		return figures.English, nil
	case "en", "zh":
		return figures.Language(langFlag), nil
	}
	return "", cli.Usagef("lang: %q is not known; use en or zh", langFlag)
}

func writeMonth(cmd *cobra.Command, month *figures.Month, lang figures.Language, path string) error {
	text := &bytes.Buffer{}
	var err error
	switch filepath.Ext(path) {
	case ".csv":
		err = month.WriteCSV(text, lang)
	case ".xlsx":
		err = workbook.Write(text, month, lang)
	default:
		err = month.WriteHTML(text, lang, wallclock.Now())
	}
	if err == nil {
		err = durable.ReplaceFile(path, text.Bytes())
	}
	if err != nil {
		return fmt.Errorf("out: %w", err)
	}
	cli.Note(cmd, "written to %s", path)
	return nil
}

func printMonth(w io.Writer, month *figures.Month, lang figures.Language) {
	tables := month.Tables(lang)
	if remarks := month.Remarks(lang); remarks != nil {
		tables = append(tables, *remarks)
	}
	for i, t := range tables {
		if i > 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprintln(w, t.Title)
		var rows []table.Row
		for _, cells := range t.Rows {
			rows = append(rows, newTableRow(cells))
		}
		cli.PrintColumns(w, t.Texts, newTableRow(t.Head), rows)
		if t.Note != "" {
			fmt.Fprintln(w, t.Note)
		}
	}
}

func newTableRow(cells []string) (row table.Row) {
	for _, cell := range cells {
		row = append(row, cell)
	}
	return row
}

func newRowFaults(faults []usecase.DayFault) []rowFaultJSON {
	out := []rowFaultJSON{}
	for _, fault := range faults {
		out = append(out, rowFaultJSON{fault.File, fault.Line, fault.Err.Error(), problem.ChineseAlone(fault.Err)})
	}
	return out
}
