package rules

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

type factJSON struct {
	Name   string   `json:"name"`
	Type   string   `json:"type"`
	EN     string   `json:"en"`
	ZH     string   `json:"zh"`
	Values []string `json:"values,omitempty"` // all possible values, if there are only a few
}

func newRulesFactsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "facts [NAME]",
		Short: "List the fields (facts) that you can use in a rule",
		Long: `Lists the facts that you can use in the condition of a rule. A fact is a field such as
payment.amount or payee.count_1h.

Many facts exist for the payer, the payee and other subjects alike. Without NAME, the table shows
each of these facts once, with SUBJECT as its prefix. JSON output lists them separately.

Pass a prefix such as payee to see all facts that begin with it. Pass a full name such as
payment.channel to see that fact, and its possible values if it has a fixed set of values.`,
		Example: "  risknet rules facts\n  risknet rules facts payment.channel\n  risknet rules facts payee --json",
		Args:    cobra.MaximumNArgs(1),
	}
	asJSON := cmd.Flags().Bool("json", false, "the same as -o json")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *asJSON {
			if err := cmd.Flags().Set("output", "json"); err != nil {
				return err
			}
		}
		prefix := strings.Join(args, "")
		out := []factJSON{}
		for _, f := range rules.FactDocs() {
			if prefix == "" || f.Name == prefix || strings.HasPrefix(f.Name, prefix+".") {
				out = append(out, factJSON{f.Name, f.Type, f.Doc, f.Chinese, rules.FactValues(f.Name)})
			}
		}
		if len(out) == 0 {
			return cli.Usagef("name: unknown fact %q; run risknet rules facts to list all facts", prefix)
		}
		return cli.Emit(cmd, out, func(w io.Writer) {
			if prefix == "" {
				printFactGroups(w, len(out))
				return
			}
			printFacts(w, out)
		})
	}
	return cmd
}

// factColumns returns the header of a table of facts, which has their meanings in both languages.
func factColumns() table.Row { return append(cli.Columns("fact", "type", "meaning"), "中文") }

func printFacts(w io.Writer, facts []factJSON) {
	var rows []table.Row
	for _, f := range facts {
		rows = append(rows, table.Row{f.Name, f.Type, f.EN, f.ZH})
	}
	cli.PrintTable(w, factColumns(), rows)
	if len(facts) == 1 && len(facts[0].Values) > 0 {
		cli.Printf(w, "{facts}values: %s\n", strings.Join(facts[0].Values, ", "))
	}
}

// printFactGroups prints the facts in groups. A fact is a value that rules can test, such as
// payee.count_1h. A fact that exists for several subjects, such as the payer and the payee, is
// printed once.
func printFactGroups(w io.Writer, factCount int) {
	groups := rules.FactGroups()
	for len(groups) > 0 {
		heading := factHeading(groups[0])
		n := slices.IndexFunc(groups, func(g rules.FactGroup) bool { return factHeading(g) != heading })
		if n < 0 {
			n = len(groups)
		}
		var rows []table.Row
		for _, g := range groups[:n] {
			name := g.Name
			if len(g.Subjects) > 0 {
				name = "SUBJECT." + name
			}
			rows = append(rows, table.Row{name, g.Type, g.Doc, g.Chinese})
		}
		fmt.Fprintln(w, heading)
		cli.PrintTable(w, factColumns(), rows)
		fmt.Fprintln(w)
		groups = groups[n:]
	}
	cli.Printf(w, "WINDOW is %s. There are %s in all.\nRun \"risknet rules facts NAME\" to see a subject's facts or a fact's possible values.\n",
		strings.Join(rules.WindowNames[:], ", "), i18n.Count(factCount, "fact"))
}

func factHeading(g rules.FactGroup) string {
	if len(g.Subjects) == 0 {
		if strings.Contains(g.Name, ".") {
			return cli.Tr("{facts}The payment")
		}
		return cli.Tr("Values of advice, for use in comparisons")
	}
	isKind := func(subject string) bool {
		_, err := risk.ParseKind(subject)
		return err == nil
	}
	firstKind := slices.IndexFunc(g.Subjects, isKind)
	if firstKind < 0 {
		return cli.Tr("SUBJECT is %s", strings.Join(g.Subjects, ", "))
	}
	return cli.Tr("SUBJECT is %s, or an identifier kind: %s",
		strings.Join(g.Subjects[:firstKind], ", "), strings.Join(g.Subjects[firstKind:], ", "))
}
