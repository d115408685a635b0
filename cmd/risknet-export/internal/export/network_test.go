//go:build guides

package export

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/testnet"
)

// rowList is a target that keeps the transaction id and the node of each row.
type rowList []string

func (l *rowList) Commit(context.Context) error { return nil }

func (l *rowList) Write(_ context.Context, batch rows.Batch) error {
	for _, d := range batch.Decisions {
		*l = append(*l, d.TransactionID+" "+d.Node)
	}
	for _, o := range batch.Outcomes {
		*l = append(*l, o.TransactionID+" "+o.Node+" "+o.Result)
	}
	return nil
}

func TestRealNodesGiveEachRowOnceThoughOneFailsAndReturns(t *testing.T) {
	ctx := await.Context(t)
	options := testnet.Options{
		Dir: t.TempDir(), Nodes: 3, Voters: 1, Institutions: []string{"hub", "member-1", "member-1"}, Now: time.Now(),
		Tune: func(c *config.Config) { c.FeedReaders = []string{"member-1"} },
	}
	network := must(testnet.NewLocal(ctx, options, slog.New(slog.DiscardHandler)))
	defer func() { _ = network.Stop() }()
	n2 := must(network.Client("member-1", "n2"))
	defer n2.Close()
	payAtN3 := func(transactionID string) {
		n3 := must(network.Client("member-1", "n3"))
		defer n3.Close()
		q := &client.Question{}
		if err := errors.Join(q.Set("payee.merchant", "0102/4711"), q.Set("transaction_id", transactionID)); err != nil {
			t.Fatal(err)
		}
		answer := must(n3.Check(ctx, q))
		await.Condition(t, "n2 has the copy", func() bool {
			_, err := n2.Decision(ctx, answer.DecisionId)
			return err == nil
		})
	}
	w, exported := newWorld(t), rowList{}
	wantExported := func(want ...string) {
		t.Helper()
		c := w.config(true)
		c.Source, c.Target = OwnNodes{Client: n2}, &exported
		_, err := Run(ctx, c)
		if slices.Sort(exported); err != nil || !slices.Equal(exported, want) {
			t.Fatalf("got %q, %v; want %q", exported, err, want)
		}
	}

	payAtN3("T-1")
	wantExported("T-1 n3")
	payAtN3("T-2")
	if err := network.Kill("n3"); err != nil {
		t.Fatal(err)
	}
	must(n2.ReportOutcomes(ctx, []*apiv1.PaymentOutcome{{TransactionId: "T-2", Result: "declined"}}))
	wantExported("T-1 n3", "T-2 n3", "T-2 n3 declined")
	if err := errors.Join(network.Start("n3"), network.AwaitReady(ctx, "n3")); err != nil {
		t.Fatal(err)
	}
	payAtN3("T-3")
	wantExported("T-1 n3", "T-2 n3", "T-2 n3 declined", "T-3 n3")
}
