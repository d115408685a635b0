package main

import (
	"bufio"
	"encoding/json"
	"io"
	"slices"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

type answerJSON struct {
	Line     int                  `json:"line"`
	Advice   string               `json:"advice"`
	Listed   bool                 `json:"listed"`
	Reasons  []apiv1.AnswerReason `json:"reasons"`
	Enforced *bool                `json:"enforced,omitempty"` // false while the institution is not live
	// OtherInstitution is the institution of the node that answered, if it is not the caller's own.
	OtherInstitution string `json:"other_institution,omitempty"`
	DecisionID       string `json:"decision_id,omitempty"`
	ResponseCode     string `json:"response_code,omitempty"`
	// BrakedRules lists the rules that the node reverted to an earlier version.
	BrakedRules []string `json:"braked_rules,omitempty"`
	apiv1.AnswerSettlement
}

type failedCheckJSON struct {
	Line  int    `json:"line"`
	Error string `json:"error"`
}

// checkFile checks every row of a file, in order. It always prints the answers as JSON: a single array
// with -o json, and otherwise one object per line.
func checkFile(cmd *cobra.Command, c *client.Client, o checkOptions) error {
	if o.question.Explain {
		return usagef("explain: this flag cannot be used with --file; use --subject to check a single payment")
	}
	file, size, _, err := openInput(cmd, o.file)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := o.refuseUnclearAmounts(file); err != nil {
		return err
	}
	m := newMeter(cmd, "check", size)
	defer m.finish()
	lines, err := o.table.open(cmd, m.countBytes(file), o.openRows)
	if err != nil {
		return err
	}
	if o.question.Amounts == "" && !lines.InYuan() && slices.ContainsFunc(lines.Columns, func(c client.Column) bool { return c.Field == "amount" }) {
		note(cmd, "amounts are read as fen (minor units); if they are in yuan, add --amounts yuan")
	}
	out := &answerWriter{rows: newRowWriter(cmd)}
	checker := &client.Checker{Client: c, Template: o.question, Progress: m.update, Answer: out.writeAnswer}
	var warnings []string
	checker.Warn = func(warning string) { warnings = append(warnings, warning) }
	answered, err := checker.Run(cmd.Context(), lines)
	m.finish()
	noteTableWarnings(cmd, warnings)
	noteSkippedRows(cmd, lines)
	if n := lines.RowsWithoutAmount(); n > 0 {
		note(cmd, "warning: %s without an amount, so rules about amounts did not apply; add the amounts and check again",
			i18n.Count(n, "row"))
	}
	noteZone(cmd, c, lines.AssumedZone())
	if err := out.rows.finish(err); err != nil {
		return err
	}
	if err := out.failedChecksError(answered); err != nil || !o.exitCode {
		return err
	}
	return out.status
}

// openRows returns a reader for a file of checks.
func (o *checkOptions) openRows(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
	if options.Identity = o.kind; isOnePerLine(options.Format) {
		if _, err := parseKind(o.kind); err != nil {
			return nil, err
		}
	}
	return client.NewRowReader(in, client.PaymentRowOptions(options))
}

// refuseUnclearAmounts scans a file before any check is sent, and returns an error if the unit of its
// amounts is ambiguous. It does nothing for a pipe, which cannot be read twice.
func (o *checkOptions) refuseUnclearAmounts(file io.Reader) error {
	seeker, ok := file.(io.Seeker)
	if !ok {
		return nil
	}
	if _, err := seeker.Seek(0, io.SeekCurrent); err != nil {
		return nil // a pipe
	}
	lines, err := o.table.openQuietly(file, o.openRows)
	if err != nil {
		return err
	}
	if err := (&client.Checker{Template: o.question}).ValidateAmountUnit(lines); err != nil {
		return err
	}
	_, err = seeker.Seek(0, io.SeekStart)
	return err
}

// answerWriter prints answers, and counts the rows that could not be checked.
type answerWriter struct {
	rows        *rowWriter
	failedCount int
	status      error // exit status for the strictest advice so far
}

func (w *answerWriter) writeAnswer(a client.Answer) error {
	if a.Error != "" {
		w.failedCount++
		return w.rows.write(failedCheckJSON{a.Line, a.Error})
	}
	w.status = stricterStatus(w.status, exitStatusForAdvice(a.Response.Advice, a.Response.Enforced()))
	return w.rows.write(answerJSON{a.Line, a.Response.Advice, a.Response.Listed, apiv1.ReasonsOf(a.Response.Reasons), a.Response.Enforced(), a.Response.OtherInstitution.GetName(),
		a.Response.DecisionId, a.Response.ResponseCode, a.Response.BrakedRules, apiv1.SettlementOf(a.Response)})
}

func (w *answerWriter) failedChecksError(answered int) error {
	if w.failedCount > 0 {
		return problem.Errorf("file: %s of %s rows could not be checked; see the \"error\" field of each answer", formatCount(w.failedCount), formatCount(answered))
	}
	return nil
}

// rowWriter prints a list of objects: as one array with -o json, otherwise one object per line.
type rowWriter struct {
	out     *bufio.Writer
	encoder *json.Encoder
	array   bool
	count   int
}

func newRowWriter(cmd *cobra.Command) *rowWriter {
	out := bufio.NewWriterSize(cmd.OutOrStdout(), 64<<10)
	w := &rowWriter{out: out, encoder: json.NewEncoder(out)}
	w.encoder.SetEscapeHTML(false)
	format, _ := formatOf(cmd)
	w.array = format == "json"
	return w
}

func (w *rowWriter) write(value any) error {
	w.count++
	if w.array {
		separator := ","
		if w.count == 1 {
			separator = "["
		}
		if _, err := io.WriteString(w.out, separator); err != nil {
			return err
		}
	}
	return w.encoder.Encode(value)
}

// finish closes the array and flushes the output, so that even an interrupted run produces valid JSON.
func (w *rowWriter) finish(err error) error {
	if w.array {
		if w.count == 0 {
			_, _ = io.WriteString(w.out, "[")
		}
		_, _ = io.WriteString(w.out, "]\n")
	}
	if flushErr := w.out.Flush(); flushErr != nil && err == nil {
		err = problem.Errorf("output: write failed: %v", flushErr.Error())
	}
	return err
}

// flush writes the buffered rows if isStreaming is true. Otherwise it does nothing.
func (w *rowWriter) flush(isStreaming bool) error {
	if !isStreaming {
		return nil
	}
	return w.out.Flush()
}
