package list

import (
	"fmt"
	"io"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
)

type codeJSON struct {
	Code uint16 `json:"code"`
	EN   string `json:"en"`
	ZH   string `json:"zh"`
}

type channelJSON struct {
	Code string `json:"code"`
	EN   string `json:"en"`
	ZH   string `json:"zh"`
}

type personTypeJSON struct {
	codeJSON
	Victim bool `json:"victim"`
}

type codesJSON struct {
	RiskTypes       []codeJSON    `json:"risk_types"`
	HandlingResults []codeJSON    `json:"handling_results"`
	SourceChannels  []channelJSON `json:"source_channels"`

	PersonRiskTypes []personTypeJSON `json:"person_risk_types"`
}

func NewCodesCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "codes",
		Short: "List the risk types and other codes that listings and rules use",
		Long: `Lists the codes that the Payment & Clearing Association of China (PCAC) defines, with their names:
risk types (why someone is listed), handling results (what an institution did about it) and source
channels (how it learned of the risk).

There are two tables of risk types, one for merchants and one for persons. The same number has a
different meaning in each table. By default, a number refers to the table for merchants. To
select a risk type for persons, add 1000 to its number: type 04 becomes "--code 1004". You can
also write "--code-table person --code 04".`,
		Example: "  risknet codes\n  risknet codes -o json | jq '.risk_types[] | select(.code == 12)'",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			out := codesJSON{
				RiskTypes:       newCodesJSON(risk.RiskTypes()),
				HandlingResults: newCodesJSON(risk.HandlingResults()),
			}
			for _, c := range newCodesJSON(risk.PersonRiskTypes()) {
				out.PersonRiskTypes = append(out.PersonRiskTypes, personTypeJSON{c, risk.IsVictimType(c.Code)})
			}
			for _, c := range risk.SourceChannels() {
				out.SourceChannels = append(out.SourceChannels, channelJSON{c.Code, c.English, c.Chinese})
			}
			return cli.Emit(cmd, out, func(w io.Writer) { printCodes(w, out) })
		},
	}
}

func newCodesJSON(codes []risk.CodeName) (list []codeJSON) {
	for _, c := range codes {
		list = append(list, codeJSON{c.Code, c.English, c.Chinese})
	}
	return list
}

func printCodes(w io.Writer, out codesJSON) {
	header := table.Row{cli.Tr("{codes}code"), cli.Tr("{codes}name"), "中文"}
	var personTypes []codeJSON
	for _, c := range out.PersonRiskTypes {
		personTypes = append(personTypes, c.codeJSON)
	}
	for _, section := range []struct {
		title string
		codes []codeJSON
	}{
		{cli.Tr("Risk types (--code)"), out.RiskTypes},
		{cli.Tr("Risk types for persons (--code)"), personTypes},
		{cli.Tr("Handling results (--handling)"), out.HandlingResults},
	} {
		var rows []table.Row
		for _, c := range section.codes {
			rows = append(rows, table.Row{fmt.Sprintf("%02d", c.Code), c.EN, c.ZH})
		}
		fmt.Fprintln(w, section.title)
		cli.PrintTable(w, header, rows)
		fmt.Fprintln(w)
	}
	var rows []table.Row
	for _, c := range out.SourceChannels {
		rows = append(rows, table.Row{c.Code, c.EN, c.ZH})
	}
	cli.Printf(w, "Source channels (--channel)\n")
	cli.PrintTable(w, header, rows)
}
