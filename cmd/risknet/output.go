package main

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
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

func formatOf(cmd *cobra.Command) (string, error) {
	format, _ := cmd.Flags().GetString("output")
	switch format {
	case "human", "json", "ndjson":
		return format, nil
	}
	return "", usagef("output: %q is not known; use human, json or ndjson", format)
}

// emit prints a result in the format selected by --output. For human-readable output, it calls human.
// Otherwise it encodes value as JSON. In the ndjson format, each element of a slice gets its own line.
func emit(cmd *cobra.Command, value any, human func(io.Writer)) error {
	format, err := formatOf(cmd)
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

// note prints an informational message to standard error.
func note(cmd *cobra.Command, format string, args ...any) {
	defer hideBar()()
	fmt.Fprintln(cmd.ErrOrStderr(), sprintf(format, args...))
}

// printf is like [fmt.Fprintf], in the user's language.
func printf(w io.Writer, format string, args ...any) { fmt.Fprint(w, sprintf(format, args...)) }

// sprintf is like tr, but also treats a text without arguments as a format.
func sprintf(format string, args ...any) string {
	if len(args) == 0 {
		return i18n.Format(tr(format), nil)
	}
	return tr(format, args...)
}

// printTable prints a human-readable table.
func printTable(w io.Writer, header table.Row, lines []table.Row) {
	printColumns(w, len(header), header, lines)
}

// printColumns prints a table. Columns after the first textColumns are numeric and right-aligned.
func printColumns(w io.Writer, textColumns int, header table.Row, lines []table.Row) {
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

// colourize colours a word for a terminal, unless NO_COLOR is set.
func colourize(word string) string {
	colour := text.FgYellow
	switch word {
	case "allow", "observe", "leader", "active":
		colour = text.FgGreen
	case "deny", "hold_funds", "down":
		colour = text.FgRed
	}
	if os.Getenv("NO_COLOR") != "" || os.Getenv("TERM") == "dumb" || !isTerminal(os.Stdout) {
		return word
	}
	return fmt.Sprintf("\x1b[%d%s%s\x1b[0%s", colour, colourMark, word, colourMark)
}

func isTerminal(f *os.File) bool { return isatty.IsTerminal(f.Fd()) }

// confirm prompts the user and returns an error unless the user agrees. If yes is true, it skips the prompt.
// Without a terminal, it prints the question, so that the user knows what --yes would confirm.
func confirm(cmd *cobra.Command, yes bool, format string, args ...any) error {
	if yes {
		return nil
	}
	question := sprintf(format, args...)
	if !isTerminal(os.Stdin) {
		note(cmd, "%s", question)
		return usagef("yes: confirmation is required, but standard input is not a terminal; add --yes if you agree")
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

// oneLine collapses untrusted text into one line, so that it cannot imitate this program's output.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// timeText formats a time in Unix milliseconds. It returns "" for zero.
func timeText(millis int64) string { return apiv1.FormatMillis(millis) }

// formatCount formats a number with thousands separators: 120,430.
func formatCount[N ~int | ~int64 | ~uint64](n N) string { return explain.FormatNumber(n) }
