package usecase_test

import (
	"context"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// lateNetwork answers a command when the test sends the receipt.
type lateNetwork chan *apiv1.Receipt

func (n lateNetwork) Submit(context.Context, *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	return <-n, nil
}

func TestLateRefusalRemovesTheInterimBlock(t *testing.T) {
	t.Parallel()
	n := startNetwork(t, 1)
	c := n.connect("hub")
	author, receipts := *n.author(c), make(lateNetwork)
	author.To = receipts
	request := usecase.Import{
		Template: client.NewReport(risk.KindIP, time.Now()), Input: usecase.Input{Value: "203.0.113.9"}, Here: new(risk.Deny),
	}
	plan, err := request.Plan(t.Context(), c)
	must(t, err)
	done := make(chan error)
	go func() {
		_, err := plan.Apply(t.Context(), &author, usecase.ImportWatcher{})
		done <- err
	}()
	await.Condition(t, "the block is in force", func() bool { return isDenied(t, c, "ip=203.0.113.9") })
	receipts <- &apiv1.Receipt{Result: risk.NotPermitted.String()}
	if err := <-done; err == nil {
		t.Error("the refusal was not reported")
	}
	if isDenied(t, c, "ip=203.0.113.9") {
		t.Error("the refused report has left its block")
	}
}
