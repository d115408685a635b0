package usecase

import (
	"context"
	"errors"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// Command is a [client.Sender] that keeps the one command that it is given, and sends nothing.
type Command struct {
	params risk.Params
	items  []risk.Item
	bodies []risk.Body
}

// Do keeps the command.
func (c *Command) Do(_ context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	if c.params != nil {
		return nil, errors.New("the job needs more than one command")
	}
	c.params, c.items, c.bodies = params, items, bodies
	return receiptFor(items), nil
}

// Reports returns whether the command reports an identifier of a kind. The card that is added for an account does not count.
func (c *Command) Reports(kind string) bool {
	return slices.ContainsFunc(c.items, func(item risk.Item) bool { return item.Kind.String() == kind && !item.IsAddedCard })
}

// Sign returns the command with the author's signatures.
func (c *Command) Sign(author *client.Author) (*risk.Signed, error) {
	return author.Sign(c.params, c.items, c.bodies)
}

// receiptFor says that each lift is made, and that each report is there already.
func receiptFor(items []risk.Item) *apiv1.Receipt {
	receipt := &apiv1.Receipt{}
	for _, item := range items {
		status := risk.Unchanged
		if item.Op == risk.ItemLift {
			status = risk.Lifted
		}
		receipt.Outcomes = append(receipt.Outcomes, &apiv1.Outcome{Status: status.String()})
	}
	return receipt
}
