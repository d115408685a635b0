package main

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
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/risk"
)

// A user names a risk type by its name or its number. A number can mean one type for merchants and another type for
// persons. With the flag --code-table, the user chooses between the two types.

const codeTableHelp = "table of risk types that numbers belong to: merchant or person (default merchant); see risknet codes"

// codeTableFlag returns the value of --code-table, or zero if the flag is not given.
func codeTableFlag(cmd *cobra.Command) (risk.CodeTable, error) {
	name, _ := cmd.Flags().GetString("code-table")
	if name == "" {
		return 0, nil
	}
	table, err := risk.ParseCodeTable(name)
	if err != nil {
		return 0, bilingualUsage("--code-table 只能是 merchant（商户）或 person（个人），不能是 %q", "code-table: %q is neither merchant nor person", name)
	}
	return table, nil
}

// codeTableQuestion returns a function that asks the user whether the numbers are risk types of
// merchants or of persons. It returns nil if there is no terminal to ask.
func codeTableQuestion(cmd *cobra.Command) func(*client.AmbiguousTypeError) (risk.CodeTable, error) {
	if !isTerminal(os.Stdin) || !isTerminal(os.Stderr) {
		return nil
	}
	return func(ambiguousErr *client.AmbiguousTypeError) (risk.CodeTable, error) {
		answer, err := askLine(cmd, "%s\nWhose types are meant? [merchant/person] ", ambiguousErr)
		if err != nil {
			return 0, err
		}
		for _, table := range []risk.CodeTable{risk.MerchantTable, risk.PersonTable} {
			if answer != "" && strings.HasPrefix(table.String(), answer) {
				return table, nil
			}
		}
		return 0, bilingualUsage("未执行任何操作：请用 --code-table merchant（商户）或 --code-table person（个人）说明编号属于哪类风险类型", "code: nothing was done; say whose risk types the numbers are, with --code-table merchant or --code-table person")
	}
}

// askLine prints a question, and returns the answer that the user types, in lower case. It hides
// the progress bar while the user types.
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

// riskTypeFlag is the value of a flag for a risk type: a number or a name. Its method Type
// returns "uint32", because earlier releases accepted only numbers.
type riskTypeFlag struct{ text string }

func (f *riskTypeFlag) Set(text string) error {
	f.text = text
	if number, err := strconv.ParseUint(text, 10, 32); err == nil {
		f.text = strconv.FormatUint(number, 10)
	}
	return nil
}
func (f *riskTypeFlag) String() string { return f.text }
func (f *riskTypeFlag) Type() string   { return "uint32" }

// typeReader reads the risk types in requests to partners (other institutions). A number counts as
// a risk type of merchants. But the user may mean the type with the same number in the table of
// persons. If that type is for victims, the partner would take the victim for a suspect. So
// typeReader then asks the user which table is meant, once for all requests.
type typeReader struct {
	cmd           *cobra.Command
	table         risk.CodeTable
	warnedNumbers []uint16 // numbers of which the user was warned
}

func newTypeReader(cmd *cobra.Command) (*typeReader, error) {
	table, err := codeTableFlag(cmd)
	return &typeReader{cmd: cmd, table: table}, err
}

// read returns the code of a risk type that is given by number or name. It returns zero for an
// empty text.
func (t *typeReader) read(text string) (uint32, error) {
	r := client.Report{CodeTable: t.table}
	if err := r.Set("code", text); err != nil {
		return 0, err
	}
	ambiguousErr := r.AmbiguousType(risk.KindPerson) // the payee of an order can be a merchant or a person
	if ambiguousErr == nil || !risk.IsVictimType(risk.PersonCodeOffset+ambiguousErr.Code) {
		return uint32(r.Item.Code), nil
	}
	if askTable := codeTableQuestion(t.cmd); askTable != nil {
		table, err := askTable(ambiguousErr)
		if err != nil {
			return 0, err
		}
		t.table = table
		return t.read(text)
	}
	if !slices.Contains(t.warnedNumbers, ambiguousErr.Code) {
		t.warnedNumbers = append(t.warnedNumbers, ambiguousErr.Code)
		noteMerchantType(t.cmd, ambiguousErr.Code, "use --code-table person")
	}
	return uint32(r.Item.Code), nil
}

// replaceName replaces the name of a risk type in texts["code"] by the number of the type.
func (t *typeReader) replaceName(texts fields.Texts) error {
	code, err := t.read(texts["code"])
	if err == nil && code != 0 {
		texts["code"] = strconv.Itoa(int(code))
	}
	return err
}

// chooseCodeTable asks the user what the value of --code means, if all subjects are persons and the
// value can be a risk type of persons. Without a terminal, it prints a warning, and the number
// counts as a type of merchants.
func chooseCodeTable(cmd *cobra.Command, template *client.Report) error {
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
	askTable := codeTableQuestion(cmd)
	if askTable == nil {
		noteMerchantType(cmd, ambiguousErr.Code, "use --code-table person")
		return nil
	}
	if template.CodeTable, err = askTable(ambiguousErr); err != nil {
		return err
	}
	code, _ := cmd.Flags().GetString("code")
	return template.Set("code", code)
}

// noteMerchantType warns that a number was read as a risk type of merchants, and says how to choose
// the type of persons.
func noteMerchantType(cmd *cobra.Command, code uint16, advice string) {
	merchant, _ := risk.RiskTypeOf(code)
	person, _ := risk.RiskTypeOf(risk.PersonCodeOffset + code)
	note(cmd, "code %02d was read as a risk type of merchants: %s; for the risk type of persons (%s), %s", code, merchant.English, person.English, advice)
}

// noteAmbiguousTypes warns of each number in an import that may have been meant as a risk type of
// persons.
func noteAmbiguousTypes(cmd *cobra.Command, path string, result client.ImportResult) {
	if result.Unsure == nil {
		return
	}
	advice := "lift these listings and import again with --code-table person"
	if dry, _ := cmd.Flags().GetBool("dry-run"); dry {
		advice = "import with --code-table person"
	} else if path != "-" && cmd.Flags().Lookup("sync") != nil {
		advice = "import the file again with --code-table person --sync, which also ends these listings"
	}
	for _, code := range slices.Sorted(maps.Keys(result.Unsure.Records)) {
		noteMerchantType(cmd, code, advice)
	}
}
