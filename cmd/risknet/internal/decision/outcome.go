package decision

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/usecase"
	paymentoutcome "github.com/risknet/risknet/risk/outcome"
)

type OutcomeOptions struct {
	outcome apiv1.PaymentOutcome
	dayEnd  int64 // set if --time is only a date
	file    string
	table   *cli.TableFlags
	cleared []*apiv1.PaymentOutcome // the file's first confirmed_good rows
}

type outcomesJSON struct {
	Read            int                      `json:"read"`
	Recorded        int                      `json:"noted"`
	LeftOut         int                      `json:"left_out,omitempty"` // skipped rows, which Read does not include
	ByResult        map[string]int           `json:"by_result"`
	LineErrors      []shared.FailedCheckJSON `json:"faults"`
	WithoutDecision int                      `json:"without_decision,omitempty"` // recorded findings whose payment has no stored decision
	Waiting         int                      `json:"waiting,omitempty"`          // recorded outcomes that wait for another node

	causesByLine map[int]error // the errors of the lines that were not sent
}

func (out *outcomesJSON) countRecorded(result string, r *apiv1.PaymentOutcomeResult) {
	out.Recorded++
	out.ByResult[result]++
	if r.OnlyFinding {
		out.WithoutDecision++
	}
	if r.Waiting {
		out.Waiting++
	}
}

func newDecisionOutcomeCommand() *cobra.Command {
	var o OutcomeOptions
	var outcomeTime, paidAt string
	var subjects []string
	cmd := &cobra.Command{
		Use:   "outcome [RESULT] --transaction T|--decision ID|--file FILE",
		Short: "Record payment outcomes, such as approved or confirmed as fraud",
		Long: `Records the outcome of one payment, or of all payments in a file. RESULT is either the result of the
authorization (approved, declined, reversed) or a later finding (charged_back, confirmed_fraud,
confirmed_good). A payment can have both: a finding does not replace the authorization result.

The result dispute_won ends a chargeback, and leaves a confirmed fraud as it is.

The outcome is added to every check of the payment from the last 180 days, on all your nodes.
Outcomes stay within your institution. Recording the same outcome twice changes nothing, so it is
safe to run the command again after an interruption.

If several payments share a transaction id, select one with --subject or --transaction-date.

A finding needs no stored decision if you specify the payer, the payee and the transaction date.

The file can be CSV, XLSX or NDJSON, with these columns:

  transaction_id or decision_id   required
  result                          required, unless you pass one RESULT for all payments
  time, note                      optional
  transaction_date                optional; distinguishes payments that share a transaction id
  payee.merchant, payer.phone, …  optional; same purpose as transaction_date`,
		Example: "  risknet decision outcome charged_back --transaction T-1\n" +
			"  risknet decision outcome confirmed_fraud --transaction 635710 --subject payee.merchant=0102/M-100\n" +
			"  risknet decision outcome --file outcomes.csv\n" +
			"  risknet decision outcome charged_back --file chargebacks.csv --column 'Our ref'=transaction_id --column Date=time",
		Args: cobra.MaximumNArgs(1),
	}
	f := cmd.Flags()
	f.StringVar(&o.outcome.TransactionId, "transaction", "", "transaction id that you sent when you checked the payment")
	f.StringVar(&o.outcome.DecisionId, "decision", "", "select a single check by its decision_id, instead of using --transaction")
	f.StringArrayVar(&subjects, "subject", nil,
		"an identifier from the payment, as `field=value`, such as payee.merchant=0102/M-100; may be repeated")
	f.StringVar(&paidAt, "transaction-date", "", "the day or `time` at which the payment was made")
	f.StringVar(&outcomeTime, "time", "", "when the outcome happened (default: now)")
	f.StringVar(&o.outcome.Note, "note", "",
		"a note for your own records; personal numbers in it, such as card numbers, are masked")
	f.StringVar(&o.file, "file", "", "read outcomes from a csv, xlsx or ndjson `file`; - is standard input")
	o.table = cli.AddTableFlags(cmd, cli.TableFormatsHelp)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			if err := client.SetOutcome(&o.outcome, "result", args[0]); err != nil {
				return problem.Usage.Wrap(err)
			}
		}
		var err error
		if o.outcome.AtMs, _, err = cli.ParsePastTime(outcomeTime, wallclock.Now()); err != nil {
			return cli.TimeError("time", err)
		}
		o.dayEnd = parseDayEnd(outcomeTime)
		err = cmp.Or(o.readPaymentDetails(subjects, paidAt), o.validate(), o.table.RefuseUnusedZone(o.file))
		if err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			if o.file != "" {
				return reportOutcomeFile(cmd, c, &o)
			}
			return reportOneOutcome(cmd, c, &o)
		})
	}
	return cmd
}

func reportOneOutcome(cmd *cobra.Command, c *client.Client, o *OutcomeOptions) error {
	setDayEnd(&o.outcome, o.dayEnd)
	if err := confirmReplacedFrauds(cmd, c, &o.outcome); err != nil {
		return err
	}
	results, err := c.ReportOutcomes(cmd.Context(), []*apiv1.PaymentOutcome{&o.outcome})
	if err != nil {
		return err
	}
	if results[0].Error != "" {
		return cli.RewordRefusedTime(cli.OutcomeError(results[0].Error), "at_ms", o.outcome.AtMs)
	}
	out := outcomesJSON{Read: 1, ByResult: map[string]int{}, LineErrors: []shared.FailedCheckJSON{}}
	out.countRecorded(o.outcome.Result, results[0])
	if out.WithoutDecision+out.Waiting > 0 {
		return cli.Emit(cmd, out, func(w io.Writer) { printOutcomes(w, &out) })
	}
	shared.NoteWarnings(cmd, usecase.WarnOfAllowedFraud(cmd.Context(), c, &o.outcome, results[0]))
	return cli.Emit(cmd, out, func(w io.Writer) {
		answers := results[0].Decisions
		cli.Printf(w, "%s recorded for %s\n",
			cli.TermFromTable(paymentOutcomeTerms, o.outcome.Result), i18n.Count(int(answers), "decision"))
		if o.outcome.Result == "confirmed_good" {
			cli.Note(cmd, "this releases nobody; if the payment was stopped, risknet decision show prints the next steps")
		}
	})
}

// readPaymentDetails parses a payment's date and subjects from the flags. They distinguish payments
// that share a transaction id.
func (o *OutcomeOptions) readPaymentDetails(subjects []string, paidAt string) error {
	if err := client.SetOutcome(&o.outcome, "transaction_date", cli.ResolvePastTime(paidAt, wallclock.Now())); err != nil {
		return problem.Usage.Wrap(err)
	}
	for _, text := range subjects {
		field, value, hasValue := strings.Cut(text, "=")
		_, kind, hasRole := strings.Cut(field, ".")
		if !hasValue || value == "" || !shared.IsKind(field) && (!hasRole || !shared.IsKind(kind)) {
			return cli.Usagef("subject: %q is not in the form FIELD=VALUE, such as payee.merchant=0102/M-100", text)
		}
		if err := client.SetOutcome(&o.outcome, field, value); err != nil {
			return problem.Usage.Wrap(err)
		}
		// Unread holds the parse error if the value is not a valid identifier.
		if subject := o.outcome.Subjects[len(o.outcome.Subjects)-1]; subject.Unread != "" {
			return cli.Usagef("subject: %s: %s", field, subject.Unread)
		}
	}
	return nil
}

func (o *OutcomeOptions) validate() error {
	selectorCount := 0
	for _, text := range []string{o.outcome.TransactionId, o.outcome.DecisionId, o.file} {
		if text != "" {
			selectorCount++
		}
	}
	switch {
	case selectorCount != 1:
		return cli.Usagef("transaction: specify exactly one of --transaction, --decision or --file")
	case o.file == "" && o.outcome.Result == "":
		return cli.Usagef("result: no outcome was specified; use one of: %s", strings.Join(client.PaymentResults, ", "))
	}
	return nil
}

// reportOutcomeFile reads a file, and sends its outcomes in batches.
func reportOutcomeFile(cmd *cobra.Command, c *client.Client, o *OutcomeOptions) error {
	rows, outcomeIndex, closeFile, err := openOutcomes(cmd, o)
	if err != nil {
		return err
	}
	defer closeFile()
	if err := confirmReplacedFrauds(cmd, c, o.cleared...); err != nil {
		return err
	}
	out := outcomesJSON{ByResult: map[string]int{}, LineErrors: []shared.FailedCheckJSON{}, causesByLine: map[int]error{}}
	var batch []*apiv1.PaymentOutcome
	var lineNumbers []int // line numbers of the outcomes in batch
	undatedCount := 0
	send := func() error {
		results, err := c.ReportOutcomes(cmd.Context(), batch)
		for i, r := range results {
			if r.Error != "" {
				out.LineErrors = append(out.LineErrors, shared.FailedCheckJSON{Line: lineNumbers[i], Error: r.Error})
			} else {
				out.countRecorded(batch[i].Result, r)
			}
		}
		batch, lineNumbers = nil, nil
		return err
	}
	for err == nil {
		var row client.Row
		if row, err = rows.Next(); err != nil {
			break
		}
		out.Read++
		outcome, rowErr := o.readRow(rows.Columns, &row)
		if rowErr == nil {
			rowErr = outcomeIndex.resolve(outcome, rows.Columns, &row)
		}
		if rowErr != nil {
			out.LineErrors = append(out.LineErrors, shared.FailedCheckJSON{Line: row.Line, Error: rowErr.Error()})
			out.causesByLine[row.Line] = rowErr
			continue
		}
		if outcome.AtMs == 0 {
			undatedCount++
		}
		batch = append(batch, outcome)
		lineNumbers = append(lineNumbers, row.Line)
		if len(batch) == 1_000 {
			err = send()
		}
	}
	if errors.Is(err, io.EOF) {
		err = send()
	}
	if err != nil {
		return problem.Errorf("%w (recorded at least %s of the %s outcomes read so far; run the command again to continue)",
			err, cli.FormatCount(out.Recorded), cli.FormatCount(out.Read))
	}
	for _, count := range rows.SkippedByReason() {
		out.LeftOut += count
	}
	cli.NoteSkippedRows(cmd, rows)
	cli.NoteZone(cmd, c, rows.AssumedZone())
	cli.NoteUndated(cmd, undatedCount, "time")
	slices.SortFunc(out.LineErrors, func(a, b shared.FailedCheckJSON) int { return a.Line - b.Line })
	if err := cli.Emit(cmd, out, func(w io.Writer) { printOutcomes(w, &out) }); err != nil || len(out.LineErrors) == 0 {
		return err
	}
	return problem.Errorf("file: failed to record %s of %s; see the errors in the output",
		cli.FormatCount(out.Read-out.Recorded), i18n.Count(out.Read, "outcome"))
}

func openOutcomes(cmd *cobra.Command, o *OutcomeOptions) (*client.RowReader, outcomeConflictIndex, func(), error) {
	file, err := cli.OpenSeekable(cmd, o.file)
	if err != nil {
		return nil, nil, nil, err
	}
	var rows *client.RowReader
	outcomeIndex, err := o.indexOutcomes(file)
	if err == nil {
		rows, err = o.table.Open(cmd, file, o.OpenRows)
	}
	if err != nil {
		_ = file.Close()
		return nil, nil, nil, err
	}
	rows.Peek() // look ahead to detect the order of day and month
	return rows, outcomeIndex, func() { _ = file.Close() }, nil
}

// OpenRows opens a reader for a file of outcomes.
func (o *OutcomeOptions) OpenRows(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
	if paymentoutcome.Parse(o.outcome.Result).IsFinding() {
		options.Finding = o.outcome.Result
	}
	rows, err := client.NewRowReader(in, client.OutcomeRows(options))
	if err == nil {
		err = o.requireColumns(rows)
	}
	return rows, err
}

// requireColumns returns an error if a required column is missing, so that the user gets one error
// rather than one per line.
func (o *OutcomeOptions) requireColumns(rows *client.RowReader) error {
	hasColumn := map[string]bool{}
	for _, c := range rows.Columns {
		hasColumn[c.Field] = true
	}
	if !hasColumn["transaction_id"] && !hasColumn["decision_id"] {
		return cli.Usagef("column: no column contains the transaction id; select the column with --column NAME=transaction_id")
	}
	if !hasColumn["result"] && o.outcome.Result == "" {
		return cli.Usagef("column: no column contains the result; select the column with --column NAME=result, or pass one RESULT argument for all payments")
	}
	return nil
}

func (o *OutcomeOptions) readRow(columns []client.Column, row *client.Row) (*apiv1.PaymentOutcome, error) {
	if row.Fault != "" {
		return nil, errors.New(row.Fault)
	}
	outcome := proto.CloneOf(&o.outcome)
	dayEnd := o.dayEnd
	for i, c := range columns {
		if c.Field == "time" && row.Cells[i] != "" {
			dayEnd = row.DayEnd()
		}
		if c.Field == "result" && row.WinsDispute {
			continue
		}
		if c.Field == "result" && c.PaymentResult(row.Cells[i]) == "unpaid" && !listfile.IsReversal(row.Cells[i]) {
			return nil, problem.Errorf("result: %.40q is the state of an unpaid order; remove the line, or record declined if the order can no longer be paid", row.Cells[i])
		}
		if err := client.SetOutcome(outcome, c.Field, row.Cells[i]); err != nil {
			return nil, err
		}
	}
	if row.WinsDispute {
		outcome.Result = paymentoutcome.DisputeWon.String()
	}
	setDayEnd(outcome, dayEnd)
	if outcome.AtMs == 0 && apiv1.IsAuthorizationResult(outcome.Result) {
		outcome.AtMs = outcome.PaidFromMs
	}
	outcome.MayBeRepeat = outcome.AtMs == 0 && paymentoutcome.Parse(outcome.Result).IsFinding() && !isLaterRound(columns, row)
	switch {
	case outcome.DecisionId != "":
		outcome.TransactionId = "" // the decision id is more precise
	case outcome.TransactionId == "":
		return nil, problem.Errorf("transaction_id: the line has neither a transaction id nor a decision_id; fill in one of them")
	}
	return outcome, nil
}

// parseDayEnd returns the last millisecond of the day if a time flag is only a date, and otherwise zero.
func parseDayEnd(text string) int64 {
	span, err := listfile.ParseSpan(cli.ResolvePastTime(text, wallclock.Now()), time.Local)
	if err != nil || !span.IsDay {
		return 0
	}
	return span.Last
}

// setDayEnd leaves an authorization result at the start of its day.
func setDayEnd(outcome *apiv1.PaymentOutcome, dayEnd int64) {
	if paymentoutcome.Parse(outcome.Result).IsFinding() {
		outcome.DayEndMs = dayEnd
	}
}

func printOutcomes(w io.Writer, out *outcomesJSON) {
	read, recorded, failed := cli.FormatCount(out.Read+out.LeftOut), cli.FormatCount(out.Recorded), cli.FormatCount(out.Read-out.Recorded)
	if out.LeftOut > 0 {
		cli.Printf(w, "%s read: %s recorded, %s failed, %s left out\n", read, recorded, failed, cli.FormatCount(out.LeftOut))
	} else {
		cli.Printf(w, "%s read: %s recorded, %s failed\n", read, recorded, failed)
	}
	for _, f := range out.LineErrors[:min(cli.MaxShownErrors, len(out.LineErrors))] {
		cli.Printf(w, "  line %d: %s\n", f.Line, cmp.Or(out.causesByLine[f.Line], errors.New(f.Error)))
	}
	if omitted := len(out.LineErrors) - cli.MaxShownErrors; omitted > 0 {
		cli.Printf(w, "  and %s more; use -o json to see all errors\n", cli.FormatCount(omitted))
	}
	for _, result := range client.PaymentResults {
		if count := out.ByResult[result]; count > 0 {
			cli.Printf(w, "recorded as %s: %s\n", cli.TermFromTable(paymentOutcomeTerms, result), cli.FormatCount(count))
		}
	}
	if out.WithoutDecision > 0 {
		cli.Printf(w, "recorded without a stored decision: %s\n", cli.FormatCount(out.WithoutDecision))
	}
	if out.Waiting > 0 {
		cli.Printf(w, "not in effect until another of your nodes answers: %s (to apply a finding now, resend it with its payee or its decision id)\n", cli.FormatCount(out.Waiting))
	}
}

// indexOutcomes indexes the whole file before any outcome is sent.
func (o *OutcomeOptions) indexOutcomes(file io.ReadSeeker) (outcomeConflictIndex, error) {
	outcomes := outcomeConflictIndex{}
	rows, err := o.table.OpenQuietly(file, o.OpenRows)
	if err != nil {
		return nil, err
	}
	rows.Peek() // look ahead to detect the order of day and month
	hasResults := false
	resultColumn := slices.IndexFunc(rows.Columns, func(c client.Column) bool { return c.Field == "result" })
	for {
		row, err := rows.Next()
		if err != nil {
			break // the second pass reports the error
		}
		hasResults = hasResults || resultColumn >= 0 && row.Cells != nil && row.Cells[resultColumn] != ""
		if outcome, err := o.readRow(rows.Columns, &row); err == nil {
			outcomes.add(outcome, rows.Columns, &row)
			if outcome.Result == "confirmed_good" && len(o.cleared) <= maxLookedUpRows {
				o.cleared = append(o.cleared, outcome)
			}
		}
	}
	if !hasResults && paymentoutcome.Parse(o.outcome.Result).IsFraud() {
		if err := rows.RefuseUnusedLabels(false); err != nil {
			return nil, problem.Usage.Wrap(err)
		}
	}
	_, err = file.Seek(0, io.SeekStart)
	return outcomes, err
}
