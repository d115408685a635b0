package usecase

import (
	"context"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/escrow"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/ordertable"
)

// EscrowOrders adds a merchant's unsettled orders to its escrow. Orders that it has already stay as they are.
type EscrowOrders struct {
	EscrowID string
	Orders   []*apiv1.NewEscrowOrder
	// FileMerchant is the merchant that the orders' file names, if it names one.
	FileMerchant ordertable.FirstMerchant
	// NamedMerchant is the text by which the user has found the escrow. If it is a merchant, it supplies the
	// acquirer for a file that has only the merchant's number.
	NamedMerchant string
}

// EscrowOrdersPlan has orders that the node would all accept.
type EscrowOrdersPlan struct {
	Caveats
	Expected EscrowOrderCounts
	// Sums has the orders' total in each currency, in which the user can notice a wrong unit.
	Sums map[string]int64

	request EscrowOrders
	node    escrowFiller
}

// EscrowOrderCounts counts the orders that are new, and those that the escrow had before.
type EscrowOrderCounts struct{ Added, Known uint32 }

type escrowFiller interface {
	EscrowsOf(ctx context.Context, merchant string) ([]*apiv1.Escrow, error)
	AddEscrowOrders(ctx context.Context, in *apiv1.AddEscrowOrdersRequest) (*apiv1.AddEscrowOrdersResponse, error)
}

// Plan tries all orders at the node, because a long table takes several calls.
func (r EscrowOrders) Plan(ctx context.Context, node escrowFiller) (_ *EscrowOrdersPlan, err error) {
	if err := r.verifyMerchant(ctx, node); err != nil {
		return nil, err
	}
	plan := &EscrowOrdersPlan{Sums: map[string]int64{}, request: r, node: node}
	if plan.Expected, err = plan.send(ctx, true); err != nil {
		return nil, err
	}
	for _, order := range r.Orders {
		plan.Sums[order.Currency] += order.Amount
	}
	return plan, nil
}

// verifyMerchant keeps the orders of an honest merchant out of the escrow.
func (r EscrowOrders) verifyMerchant(ctx context.Context, node escrowFiller) error {
	merchant, line := r.FileMerchant.Name, r.FileMerchant.Line
	if merchant == "" {
		return nil
	}
	if acquirer, _, hasCode := strings.Cut(r.NamedMerchant, "/"); hasCode && !strings.Contains(merchant, "/") {
		merchant = acquirer + "/" + merchant
	}
	if !strings.Contains(merchant, "/") {
		return problem.Errorf("merchant: line %d has no acquirer code; %s", line, problem.Remedy(
			"specify the escrow by its merchant, such as 0102/4711, instead of by its id",
			"write it as in 0102/4711, or search for that merchant first"))
	}
	escrows, err := node.EscrowsOf(ctx, merchant)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(escrows, func(e *apiv1.Escrow) bool { return e.Id == r.EscrowID }) {
		return problem.Errorf("merchant: the merchant in line %d does not match the escrow; include only orders of the escrow's merchant", line)
	}
	return nil
}

// Apply adds the orders. If it fails after it has added some, the error says so.
func (p *EscrowOrdersPlan) Apply(ctx context.Context) (EscrowOrderCounts, error) {
	counts, err := p.send(ctx, false)
	if err != nil && counts.Added > 0 {
		err = problem.Errorf("%w; added %s before this error; %s", err, i18n.Count(int(counts.Added), "order"),
			problem.Remedy("run the command again to add the rest", "send the same file again to add the rest"))
	}
	return counts, err
}

func (p *EscrowOrdersPlan) send(ctx context.Context, isDryRun bool) (counts EscrowOrderCounts, err error) {
	for batch := range slices.Chunk(p.request.Orders, escrow.MaxOrdersPerCall) {
		response, err := p.node.AddEscrowOrders(ctx, &apiv1.AddEscrowOrdersRequest{Id: p.request.EscrowID, Orders: batch, DryRun: isDryRun})
		if err != nil {
			return counts, err
		}
		counts.Added += response.Added
		counts.Known += response.Known
	}
	return counts, nil
}
