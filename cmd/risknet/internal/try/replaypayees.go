package try

import (
	"cmp"
	"fmt"
	"io"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/risk/mask"
)

const maxShownPayees = 10

// reportedPayees sums up the reports under the policy default.
type reportedPayees struct {
	Listed    int `json:"listed"`    // at tier 1 or higher
	Suspected int `json:"suspected"` // had a fraud, but were not reported
	// Costliest has the listed payees with the most good payments stopped.
	Costliest []listedPayee `json:"costliest"`
}

type listedPayee struct {
	Kind string `json:"kind"`
	// Name is set for a terminal, store or merchant. Any other payee may be a person, so File and Line only
	// point to its newest fraud.
	Name string `json:"payee,omitempty"`
	File string `json:"file,omitempty"`
	Line uint32 `json:"line,omitempty"`

	Tier      int `json:"tier"`
	Reporters int `json:"reporters"`
	Frauds    int `json:"caught"`
	Good      int `json:"stopped"`
}

func newReportedPayees(h *history.History, byCost []*simulation.ReportedPayee) reportedPayees {
	out := reportedPayees{Costliest: []listedPayee{}}
	for _, p := range byCost {
		if p.Tier == 0 {
			out.Suspected++
			continue
		}
		if out.Listed++; out.Listed > maxShownPayees {
			continue
		}
		shown := listedPayee{
			Kind: h.Identifiers[p.Fraud.Payee].Lookup.Kind.String(), Name: mask.IfPersonalNumber(h.PayeeName(p.Fraud.Payee)),
			Tier: int(p.Tier), Reporters: p.Reporters, Frauds: p.Frauds, Good: p.Good,
		}
		if shown.Name == "" {
			shown.File, shown.Line = h.Files[p.Fraud.File], p.Fraud.Line
		}
		out.Costliest = append(out.Costliest, shown)
	}
	return out
}

func (r *reportedPayees) print(w io.Writer) {
	if r.Listed+r.Suspected == 0 {
		return
	}
	fmt.Fprintln(w)
	cli.Printf(w, "payees listed: %s; below the reporting thresholds: %s\n", cli.FormatCount(r.Listed), cli.FormatCount(r.Suspected))
	var lines []table.Row
	for _, p := range r.Costliest {
		if p.Good == 0 {
			break
		}
		name := textform.OneLine(cmp.Or(p.Name, fmt.Sprintf("%s:%d", p.File, p.Line)))
		lines = append(lines, table.Row{name, cli.FormatCount(p.Good), cli.FormatCount(p.Frauds), p.Tier, p.Reporters})
	}
	if len(lines) > 0 {
		cli.PrintColumns(w, 1, cli.Columns("costliest payees", "false positives", "frauds stopped", "highest tier", "reporters"), lines)
	}
}
