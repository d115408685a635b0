package cli

import (
	"bufio"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/risk"
)

// A risk type is given by name or by number. The same number can mean different types for merchants
// and for persons; --code-table selects which.

const CodeTableHelp = "which table of risk types to use: merchant or person (default merchant); see \"risknet codes\""

// ReadCodeTableFlag returns the value of --code-table, or zero if the flag is not given.
func ReadCodeTableFlag(cmd *cobra.Command) (risk.CodeTable, error) {
	name, _ := cmd.Flags().GetString("code-table")
	if name == "" {
		return 0, nil
	}
	table, err := risk.ParseCodeTable(name)
	if err != nil {
		return 0, Usagef("code-table: must be merchant or person, not %q", name)
	}
	return table, nil
}

// NewCodeTablePrompt returns a function that asks whether numbers are merchant or person risk
// types. It returns nil if there is no terminal.
func NewCodeTablePrompt(cmd *cobra.Command) func(*client.AmbiguousTypeError) (risk.CodeTable, error) {
	if !IsTerminal(os.Stdin) || !IsTerminal(os.Stderr) {
		return nil
	}
	return func(ambiguousErr *client.AmbiguousTypeError) (risk.CodeTable, error) {
		question := Tr("%s\nAre these risk types for merchants or for persons? [merchant/person] ", ambiguousErr)
		answer, err := askLine(cmd, "%s", question)
		if err != nil {
			return 0, err
		}
		for _, table := range []risk.CodeTable{risk.MerchantTable, risk.PersonTable} {
			if answer != "" && strings.HasPrefix(table.String(), answer) {
				return table, nil
			}
		}
		return 0, Usagef("code: nothing was done; choose the table of risk types with --code-table merchant or --code-table person")
	}
}

// askLine prints a question and returns the user's answer in lower case. It hides the progress bar
// in the meantime.
func askLine(cmd *cobra.Command, question string, args ...any) (string, error) {
	defer hideBar()()
	fmt.Fprintf(cmd.ErrOrStderr(), question, args...)
	line := make(chan string, 1)
	go func() {
		text, _ := bufio.NewReader(os.Stdin).ReadString('\n')
		line <- text
	}()
	select {
	case text := <-line:
		return strings.ToLower(strings.TrimSpace(text)), nil
	case <-cmd.Context().Done():
		return "", cmd.Context().Err()
	}
}

// RiskTypeFlag is a flag value that accepts a risk type's number or name. Its Type method still
// returns "uint32", because a released flag must keep its type.
type RiskTypeFlag struct{ Text string }

func (f *RiskTypeFlag) Set(text string) error {
	f.Text = text
	if number, err := strconv.ParseUint(text, 10, 32); err == nil {
		f.Text = strconv.FormatUint(number, 10)
	}
	return nil
}
func (f *RiskTypeFlag) String() string { return f.Text }
func (f *RiskTypeFlag) Type() string   { return "uint32" }

// RiskTypeReader parses the risk types in requests to other institutions. A number is a merchant
// risk type by default. But in the person table, some numbers denote victims, and reading one of
// them as a merchant type would make a victim look like a suspect. For these numbers, the reader
// asks the user once which table to use.
type RiskTypeReader struct {
	Cmd           *cobra.Command
	table         risk.CodeTable
	warnedNumbers []uint16 // numbers already warned about
}

func NewRiskTypeReader(cmd *cobra.Command) (*RiskTypeReader, error) {
	table, err := ReadCodeTableFlag(cmd)
	return &RiskTypeReader{Cmd: cmd, table: table}, err
}

// read returns the code for a risk type's number or name, or zero for "".
func (t *RiskTypeReader) read(text string) (uint32, error) {
	report := client.Report{CodeTable: t.table}
	if err := report.Set("code", text); err != nil {
		return 0, err
	}
	ambiguousErr := report.AmbiguousType(risk.KindPerson) // the payee of an order can be a merchant or a person
	if ambiguousErr == nil || !risk.IsVictimType(risk.PersonCodeOffset+ambiguousErr.Code) {
		return uint32(report.Item.Code), nil
	}
	if prompt := NewCodeTablePrompt(t.Cmd); prompt != nil {
		table, err := prompt(ambiguousErr)
		if err != nil {
			return 0, err
		}
		t.table = table
		return t.read(text)
	}
	if !slices.Contains(t.warnedNumbers, ambiguousErr.Code) {
		t.warnedNumbers = append(t.warnedNumbers, ambiguousErr.Code)
		warnMerchantTypeAssumed(t.Cmd, ambiguousErr.Code, Tr("use --code-table person"))
	}
	return uint32(report.Item.Code), nil
}

// ReplaceName replaces a risk type name in texts["code"] with its number.
func (t *RiskTypeReader) ReplaceName(texts fields.Texts) error {
	code, err := t.read(texts["code"])
	if err == nil && code != 0 {
		texts["code"] = strconv.Itoa(int(code))
	}
	return err
}

// ChooseCodeTable asks which table --code refers to, if all subjects are persons and the code is
// ambiguous. Without a terminal, it warns and assumes the merchant table, unless the code may describe a victim.
func ChooseCodeTable(cmd *cobra.Command, template *client.Report) error {
	subjects, err := cmd.Flags().GetStringArray("subject")
	if err != nil || len(subjects) == 0 {
		return nil // the subjects are in the file
	}
	kinds := make([]risk.Kind, len(subjects))
	for i, field := range subjects {
		kinds[i], _ = risk.ParseKind(field[strings.LastIndexByte(field, '.')+1:])
	}
	ambiguousErr := template.AmbiguousType(kinds...)
	if ambiguousErr == nil {
		return nil
	}
	prompt := NewCodeTablePrompt(cmd)
	if prompt == nil && risk.IsVictimType(risk.PersonCodeOffset+ambiguousErr.Code) {
		return Usagef("code: %02d may describe a victim; add --code-table person or --code-table merchant", ambiguousErr.Code)
	}
	if prompt == nil {
		warnMerchantTypeAssumed(cmd, ambiguousErr.Code, Tr("use --code-table person"))
		return nil
	}
	if template.CodeTable, err = prompt(ambiguousErr); err != nil {
		return err
	}
	code, _ := cmd.Flags().GetString("code")
	return template.Set("code", code)
}

// warnMerchantTypeAssumed warns that a number was read as a merchant risk type. The hint says how to
// select the person table.
func warnMerchantTypeAssumed(cmd *cobra.Command, code uint16, hint string) {
	merchant, _ := risk.RiskTypeOf(code)
	person, _ := risk.RiskTypeOf(risk.PersonCodeOffset + code)
	Note(cmd, "code %02d was read as a merchant risk type: %s; if you meant the person risk type (%s), %s", code,
		InLocale(merchant.English, merchant.Chinese), InLocale(person.English, person.Chinese), hint)
}

// NoteAmbiguousTypes warns about each imported number that may have been meant as a person risk
// type.
func NoteAmbiguousTypes(cmd *cobra.Command, path string, result client.ImportResult) {
	if result.AmbiguousCodes == nil { // no ambiguous code was imported
		return
	}
	hint := Tr("lift these listings and import again with --code-table person")
	if dryRun, _ := cmd.Flags().GetBool("dry-run"); dryRun {
		hint = Tr("import with --code-table person")
	} else if path != "-" && cmd.Flags().Lookup("sync") != nil {
		hint = Tr("import the file again with --code-table person --sync, which also lifts these listings")
	}
	for _, code := range slices.Sorted(maps.Keys(result.AmbiguousCodes.Records)) {
		warnMerchantTypeAssumed(cmd, code, hint)
	}
}
