//go:build guides

package testnet

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// reportVictim has member-1 report the victim of a stolen card.
func (n *network) reportVictim() client.ImportResult {
	n.t.Helper()
	c := n.client("member-1", "n1")
	author, err := client.NewAuthor(n.ctx, c)
	n.must(err)
	template := client.NewReport(risk.KindCard, time.Now())
	template.CodeTable = risk.PersonTable
	rows, err := template.OpenRows(strings.NewReader("card,code\n6222021234567890128,04\n"), time.Now(), client.RowOptions{Format: client.FormatCSV})
	n.must(err)
	importer := &client.Importer{Template: template, To: author}
	n.must(c.PrepareImport(n.ctx, importer, author.Reporter))
	result, err := importer.Run(n.ctx, rows)
	n.must(err)
	return result
}

func TestVictimOfAStolenCardGetsAStepUp(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3})
	result := n.reportVictim()
	for _, name := range n.runningNames() {
		got := n.check(name, "card", "6222021234567890128", result.Size)
		if got.Advice != "step_up" || len(got.Reasons) == 0 || got.Reasons[0].Code != 1004 {
			t.Errorf("%s: got %v, want step_up with code 1004", name, got)
		}
	}
}
