package cli

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
)

func FormatOf(cmd *cobra.Command) (string, error) {
	format, _ := cmd.Flags().GetString("output")
	switch format {
	case "human", "json", "ndjson":
		return format, nil
	}
	return "", Usagef("output: unknown format %q; use human, json or ndjson", format)
}

// Emit prints a result in the format selected by --output. For human-readable output, it calls human.
// Otherwise it encodes value as JSON. In the ndjson format, each element of a slice gets its own line.
func Emit(cmd *cobra.Command, value any, human func(io.Writer)) error {
	format, err := FormatOf(cmd)
	if err != nil {
		return err
	}
	out := bufio.NewWriter(cmd.OutOrStdout())
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	list := reflect.ValueOf(value)
	switch {
	case format == "human":
		human(out)
	case format == "ndjson" && list.Kind() == reflect.Slice:
		for i := range list.Len() {
			err = errors.Join(err, encoder.Encode(list.Index(i).Interface()))
		}
	default:
		err = encoder.Encode(value)
	}
	return errors.Join(err, out.Flush())
}

// Note prints an informational message to standard error.
func Note(cmd *cobra.Command, format string, args ...any) {
	defer hideBar()()
	fmt.Fprintln(cmd.ErrOrStderr(), sprintf(format, args...))
}

// Printf is like [fmt.Fprintf], in the user's language.
func Printf(w io.Writer, format string, args ...any) { fmt.Fprint(w, sprintf(format, args...)) }

// sprintf is like Tr, but also treats a text without arguments as a format.
func sprintf(format string, args ...any) string {
	if len(args) == 0 {
		return i18n.Format(Tr(format), nil)
	}
	return Tr(format, args...)
}

// PrintTable prints a human-readable table.
func PrintTable(w io.Writer, header table.Row, lines []table.Row) {
	PrintColumns(w, len(header), header, lines)
}

// PrintColumns prints a table. Columns after the first textColumns are numeric and right-aligned.
func PrintColumns(w io.Writer, textColumns int, header table.Row, lines []table.Row) {
	t := table.NewWriter()
	var numbers []table.ColumnConfig
	for i := textColumns; i < len(header); i++ {
		numbers = append(numbers, table.ColumnConfig{Number: i + 1, Align: text.AlignRight, AlignHeader: text.AlignRight})
	}
	t.SetColumnConfigs(numbers)
	t.SetStyle(table.StyleLight)
	t.Style().Options = table.OptionsNoBordersAndSeparators
	t.Style().Format.Header = text.FormatDefault
	t.AppendHeader(header)
	for _, line := range lines {
		for i, cell := range line {
			if word, ok := cell.(string); ok { // a raw \r would overwrite the preceding text
				line[i] = strings.ReplaceAll(word, "\r", `\u000d`)
			}
		}
	}
	t.AppendRows(lines)
	fmt.Fprintln(w, t.Render())
}

// Colourize colours a word for a terminal, unless NO_COLOR is set.
func Colourize(word string) string {
	colour := text.FgYellow
	switch word {
	case "allow", "observe", "leader", "active":
		colour = text.FgGreen
	case "deny", "hold_funds", "down":
		colour = text.FgRed
	}
	if os.Getenv("NO_COLOR") != "" || os.Getenv("TERM") == "dumb" || !IsTerminal(os.Stdout) {
		return word
	}
	return fmt.Sprintf("\x1b[%d%s%s\x1b[0%s", colour, colourMark, word, colourMark)
}

func IsTerminal(f *os.File) bool { return isatty.IsTerminal(f.Fd()) }

// Confirm prompts the user and returns an error unless the user agrees. If yes is true, it skips the prompt.
// Without a terminal, it prints the question, so that the user knows what --yes would confirm.
func Confirm(cmd *cobra.Command, yes bool, format string, args ...any) error {
	if yes {
		return nil
	}
	question := sprintf(format, args...)
	if !IsTerminal(os.Stdin) {
		Note(cmd, "%s", question)
		return Usagef("yes: confirmation is required, but standard input is not a terminal; add --yes to confirm")
	}
	answer, err := askLine(cmd, "%s [y/N] ", question)
	if err != nil {
		return err
	}
	if answer != "y" && answer != "yes" {
		return problem.Errorf("canceled: nothing was done")
	}
	return nil
}

// TimeText formats a time in Unix milliseconds. It returns "" for zero.
func TimeText(millis int64) string { return apiv1.FormatMillis(millis) }

// FormatCount formats a number with thousands separators: 120,430.
func FormatCount[N ~int | ~int64 | ~uint64](n N) string { return explain.FormatNumber(n) }

// RowWriter prints a list of objects: as one array with -o json, otherwise one object per line.
type RowWriter struct {
	out     *bufio.Writer
	encoder *json.Encoder
	array   bool
	count   int
}

func (w *RowWriter) Write(value any) error {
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

// Finish closes the array and flushes the output, so that even an interrupted run produces valid JSON.
func (w *RowWriter) Finish(err error) error {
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

// Flush writes the buffered rows if isStreaming is true. Otherwise it does nothing.
func (w *RowWriter) Flush(isStreaming bool) error {
	if !isStreaming {
		return nil
	}
	return w.out.Flush()
}

func NewRowWriter(cmd *cobra.Command) *RowWriter {
	out := bufio.NewWriterSize(cmd.OutOrStdout(), 64<<10)
	w := &RowWriter{out: out, encoder: json.NewEncoder(out)}
	w.encoder.SetEscapeHTML(false)
	format, _ := FormatOf(cmd)
	w.array = format == "json"
	return w
}

// MaxPageSize is the maximum number of listings or decisions in one table or JSON document.
const MaxPageSize = 10_000

func NoteNextCursor(cmd *cobra.Command, next string) {
	if next != "" {
		Note(cmd, "to continue, add: --after %s", next)
	}
}

// MaxShownErrors limits the errors in human-readable output. JSON output includes all of them.
const MaxShownErrors = 10
