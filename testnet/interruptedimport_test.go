//go:build guides

package testnet

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// interruptedSender fails after a number of commands, as if the program had been killed.
type interruptedSender struct {
	client.Sender
	commandsLeft int
}

func (s *interruptedSender) Do(ctx context.Context, p risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	if s.commandsLeft--; s.commandsLeft < 0 {
		return nil, errors.New("interrupted")
	}
	return s.Sender.Do(ctx, p, items, bodies)
}

// importDevices imports the devices [0, count) of a list that has no name, and sends at most so many commands.
func (n *network) importDevices(prefix string, count, commands int) (client.ImportResult, error) {
	var lines strings.Builder
	for i := range count {
		fmt.Fprintf(&lines, "%s-%d\n", prefix, i)
	}
	template := client.NewReport(risk.KindDevice, time.Now())
	rows, err := template.OpenRows(strings.NewReader(lines.String()), time.Time{}, client.RowOptions{Format: client.FormatValues})
	n.must(err)
	author := n.author("hub")
	importer := &client.Importer{Template: template, To: author, InFlight: 1}
	n.must(n.client("hub", "").PrepareImport(n.ctx, importer, author.Reporter))
	importer.To = &interruptedSender{author, commands}
	return importer.Run(n.ctx, rows)
}

func TestInterruptedImportNeedsOneUndo(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Tune: shortElections})
	const count, allCommands = 2*risk.MaxItems + 100, 100
	for name, commands := range map[string]int{"after its first command": 1, "just before its end": 3} {
		if _, err := n.importDevices("complete "+name, count, allCommands); err != nil {
			t.Fatal(err)
		}
		if _, err := n.importDevices(name, count, commands); err == nil {
			t.Fatalf("%s: the import was not interrupted", name)
		}
		n.report("hub", "", risk.KindDevice, "a colleague's report "+name)
		repeated, err := n.importDevices(name, count, allCommands)
		n.must(err)

		author := n.author("hub")
		plan, err := n.client("hub", "").PlanUndo(n.ctx, client.UndoRange{Reporter: author.Reporter, From: repeated.From, To: repeated.Size}, nil)
		n.must(err)
		result, err := (&client.UndoRun{Sender: author}).Undo(n.ctx, plan, false)
		n.must(err)
		if !repeated.CanUndo || plan.IsEstimate || plan.RepeatedReports > 0 || plan.Changes() != count || result.Ended != count {
			t.Errorf("interrupted %s: the plan has %d changes and %d repeats, and the undo ended %d listings; want %d and no repeat",
				name, plan.Changes(), plan.RepeatedReports, result.Ended, count)
		}
	}
}
