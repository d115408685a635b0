//go:build guides

package testnet

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// reportVictim has member-1 report the victim of a stolen card. If the record is rejected, it
// returns the reason.
func (n *network) reportVictim() (rejection string, err error) {
	n.t.Helper()
	c := n.client("member-1", "n1")
	author, err := client.NewAuthor(n.ctx, c)
	n.must(err)
	template := client.NewReport(risk.KindCard, time.Now())
	template.CodeTable = risk.PersonTable
	rows, err := template.OpenRows(strings.NewReader("card,code\n6222021234567890128,04\n"), time.Now(), client.RowOptions{Format: client.FormatCSV})
	n.must(err)
	importer := &client.Importer{Template: template, To: author, Reject: func(r client.Reject) error {
		rejection = r.Reason
		return nil
	}}
	n.must(c.PrepareImport(n.ctx, importer, author.Reporter))
	_, err = importer.Run(n.ctx, rows)
	return rejection, err
}

// Risk types for persons need protocol version 8. Under version 7, an import sends nothing and
// explains what to do.
func TestPersonRiskTypesRequireProtocol8(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Protocol: 7})
	rejection, err := n.reportVictim()
	n.must(err)
	if want := "1004 is a risk type for persons, which needs protocol 8, but the network uses protocol 7; ask the hub to raise the protocol (risknet cluster protocol), or use code 99 and the role victim until then"; !strings.Contains(rejection, want) {
		t.Errorf("protocol 7: got unexpected rejection %q", rejection)
	}
	if got := n.check("n2", "card", "6222021234567890128", 0); got.Listed {
		t.Errorf("the card was listed although the record was rejected: %v", got)
	}
	_, twoKeyAuthor := n.hubAuthors()
	receipt, err := twoKeyAuthor.Do(n.ctx, &risk.RaiseProtocol{Version: 8}, nil, nil)
	n.must(err)
	if rejection, err = n.reportVictim(); err != nil || rejection != "" {
		t.Fatalf("protocol 8: got rejection %q and error %v, want neither", rejection, err)
	}
	for _, name := range n.runningNames() {
		// RaiseProtocol is ledger entry receipt.Leaf. The report is the next entry, so wait for both.
		got := n.check(name, "card", "6222021234567890128", receipt.Leaf+2)
		if got.Advice != "step_up" || len(got.Reasons) == 0 || got.Reasons[0].Code != 1004 {
			t.Errorf("%s: got %v, want step_up with code 1004", name, got)
		}
	}
}
