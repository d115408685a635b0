package decision

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
)

// checkFile checks every row of a file, in order. It always prints the answers as JSON: a single array
// with -o json, and otherwise one object per line.
func checkFile(cmd *cobra.Command, c *client.Client, o shared.CheckOptions) error {
	if o.Question.Explain {
		return cli.Usagef("explain: this flag cannot be used with --file; use --subject to check a single payment")
	}
	file, size, _, err := cli.OpenInput(cmd, o.File)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := o.RefuseUnclearAmounts(file); err != nil {
		return err
	}
	var load client.Load
	if err := o.Scan(file, func(rows *client.RowReader) error { load.Survey(rows); return nil }); err != nil {
		return err
	}
	m := cli.NewMeter(cmd, "check", size)
	defer m.Finish()
	lines, err := o.Table.Open(cmd, m.CountBytes(file), o.OpenRows)
	if err != nil {
		return err
	}
	if unit, err := o.Question.Amounts.For(lines); unit == "" && err == nil &&
		slices.ContainsFunc(lines.Columns, func(c client.Column) bool { return c.Field == "amount" }) {
		cli.Note(cmd, "amounts are read as fen (minor units); if they are in yuan, add --amounts yuan")
	}
	noteCountedRows(cmd, o.Question.Payment, lines.Columns)
	out := &shared.AnswerWriter{Rows: cli.NewRowWriter(cmd)}
	o.Question.IsPast = true // a row without a time still counts now
	checker := &client.Checker{Client: c, Template: o.Question, Rows: o.Rows, Load: &load, Progress: m.Update}
	var notes factNotes
	checker.Answer = func(a client.Answer) error {
		notes.add(a)
		return out.WriteAnswer(a)
	}
	var warnings []i18n.Text
	checker.WarnText = func(warning i18n.Text) { warnings = append(warnings, warning) }
	answered, err := checker.Run(cmd.Context(), lines)
	m.Finish()
	cli.NoteTableWarnings(cmd, warnings)
	cli.NoteSkippedRows(cmd, lines)
	if n := lines.RowsWithoutAmount(); n > 0 {
		cli.Note(cmd, "warning: %s without an amount, so rules about amounts did not apply; add the amounts and check again",
			i18n.Count(n, "row"))
	}
	notes.print(cmd)
	noteLoad(cmd, load.Counts)
	cli.NoteZone(cmd, c, lines.AssumedZone())
	if err := out.Rows.Finish(err); err != nil {
		return err
	}
	if err := out.FailedChecksError(answered); err != nil || !o.ExitCode {
		return err
	}
	return out.Status
}
