package client

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// In an escrow, an acquirer withholds a merchant's money for each purchase order until the goods
// are delivered. All calls in this file are safe to retry.

// callEscrows calls a method of the Escrows service.
func callEscrows[In, Out any](
	ctx context.Context,
	c *Client,
	method func(apiv1.EscrowsClient, context.Context, In, ...grpc.CallOption) (Out, error),
	in In,
) (Out, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (Out, error) {
		return method(apiv1.NewEscrowsClient(conn), ctx, in)
	})
}

// withMerchantTokens invokes call with the tokens (keyed hashes) of a merchant, so that the
// merchant's identifier is never sent. It retries if the keyring changed in the meantime.
func withMerchantTokens[Out any](
	ctx context.Context,
	c *Client,
	merchant string,
	call func(tokens *apiv1.Subject, keyringVersion uint64) (Out, error),
) (out Out, err error) {
	subject, err := token.Normalise(risk.KindMerchant, merchant)
	if err != nil {
		return out, err
	}
	keys, err := c.Keyring(ctx)
	deadline := time.Now().Add(retryTimeout)
	for wait := minRetryPause; err == nil; wait = nextWait(wait) {
		tokens, _ := keys.makeSubject("", subject, nil)
		tokens.Acquirer = acquirerPrefix(subject)
		out, err = call(tokens, keys.version)
		if !hasStaleScopes(err) || !time.Now().Before(deadline) || !loop.Pause(ctx, wait) {
			break
		}
		keys, err = c.FreshKeyring(ctx)
	}
	return out, err
}

// StartEscrow puts one of the institution's merchants under escrow. clause is the contract clause that permits this.
// If the merchant already has an escrow that has not ended, StartEscrow returns it.
func (c *Client) StartEscrow(ctx context.Context, merchant, clause string) (*apiv1.Escrow, error) {
	return withMerchantTokens(ctx, c, merchant, func(tokens *apiv1.Subject, version uint64) (*apiv1.Escrow, error) {
		return callEscrows(ctx, c, apiv1.EscrowsClient.StartEscrow, &apiv1.StartEscrowRequest{
			Merchant:      tokens,
			ScopesVersion: version,
			Clause:        clause,
		})
	})
}

// RekeyEscrow replaces the merchant's outdated tokens in an escrow with the current ones.
func (c *Client) RekeyEscrow(ctx context.Context, id, merchant string) (*apiv1.Escrow, error) {
	return withMerchantTokens(ctx, c, merchant, func(tokens *apiv1.Subject, version uint64) (*apiv1.Escrow, error) {
		return c.ChangeEscrow(ctx, &apiv1.ChangeEscrowRequest{
			Id:            id,
			Change:        "rekey",
			Merchant:      tokens,
			ScopesVersion: version,
		})
	})
}

// ChangeEscrow records a person's decision about an escrow, such as to pay the merchant, refund the
// buyer or end the escrow.
func (c *Client) ChangeEscrow(ctx context.Context, in *apiv1.ChangeEscrowRequest) (*apiv1.Escrow, error) {
	return callEscrows(ctx, c, apiv1.EscrowsClient.ChangeEscrow, in)
}

// Escrows returns the escrow with the given id, or all escrows, newest first, if id is empty.
func (c *Client) Escrows(ctx context.Context, id string) ([]*apiv1.Escrow, error) {
	out, err := callEscrows(ctx, c, apiv1.EscrowsClient.ListEscrows, &apiv1.ListEscrowsRequest{Id: id})
	return out.GetEscrows(), err
}

// EscrowsOf returns a merchant's escrows, newest first.
func (c *Client) EscrowsOf(ctx context.Context, merchant string) ([]*apiv1.Escrow, error) {
	out, err := withMerchantTokens(ctx, c, merchant, func(tokens *apiv1.Subject, version uint64) (*apiv1.ListEscrowsResponse, error) {
		return callEscrows(ctx, c, apiv1.EscrowsClient.ListEscrows, &apiv1.ListEscrowsRequest{
			Merchant:      tokens,
			ScopesVersion: version,
		})
	})
	return out.GetEscrows(), err
}

// EscrowNotice returns the text of the notice to the merchant about an escrow.
func (c *Client) EscrowNotice(ctx context.Context, in *apiv1.GetEscrowNoticeRequest) (string, error) {
	out, err := callEscrows(ctx, c, apiv1.EscrowsClient.GetEscrowNotice, in)
	return out.GetText(), err
}

// AddEscrowOrders adds orders to an escrow. The order numbers must be normalised with [OrderNumber].
func (c *Client) AddEscrowOrders(
	ctx context.Context, in *apiv1.AddEscrowOrdersRequest,
) (*apiv1.AddEscrowOrdersResponse, error) {
	return callEscrows(ctx, c, apiv1.EscrowsClient.AddEscrowOrders, in)
}

// ChangeEscrowOrders records changes to orders, and returns the updated orders.
func (c *Client) ChangeEscrowOrders(
	ctx context.Context, in *apiv1.ChangeEscrowOrdersRequest,
) ([]*apiv1.EscrowOrder, error) {
	out, err := callEscrows(ctx, c, apiv1.EscrowsClient.ChangeEscrowOrders, in)
	return out.GetOrders(), err
}

// EscrowOrders returns the orders that match a filter and have changed since the cursor
// filter.After. It returns each order once, in its newest state.
func (c *Client) EscrowOrders(
	ctx context.Context, filter *apiv1.ListEscrowOrdersRequest,
) (list []*apiv1.EscrowOrder, err error) {
	request := proto.CloneOf(filter)
	fetch := func(after uint64) ([]*apiv1.EscrowOrder, bool, error) {
		request.After = after
		page, err := callEscrows(ctx, c, apiv1.EscrowsClient.ListEscrowOrders, request)
		return page.GetOrders(), page.GetMore(), err
	}
	indexByOrder := map[string]int{}
	err = loop.Items(filter.After, (*apiv1.EscrowOrder).GetCursor, fetch, func(o *apiv1.EscrowOrder) error {
		if i, isSeen := indexByOrder[o.Order]; isSeen {
			list[i] = o
			return nil
		}
		indexByOrder[o.Order] = len(list)
		list = append(list, o)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return list, nil
}

// FollowEscrowOrders calls visit for every order that matches filter. It then waits for changes
// until ctx is done, and reconnects if the node becomes unreachable.
func (c *Client) FollowEscrowOrders(
	ctx context.Context, filter *apiv1.ListEscrowOrdersRequest, visit func(*apiv1.EscrowOrder) error,
) error {
	open := func(ctx context.Context, conn grpc.ClientConnInterface, after uint64) (grpc.ServerStreamingClient[apiv1.EscrowOrder], error) {
		request := proto.CloneOf(filter)
		request.After = after
		return apiv1.NewEscrowsClient(conn).WatchEscrowOrders(ctx, request)
	}
	reader := cursorReader[apiv1.EscrowOrder]{open: open, cursor: (*apiv1.EscrowOrder).GetCursor}
	return reader.read(ctx, c, filter.After, true, visit)
}

// CustomerOrders returns our customers' open orders that an acquirer holds in escrow.
func (c *Client) CustomerOrders(ctx context.Context, acquirer string) (list []*apiv1.EscrowOrder, err error) {
	return collectItems((*apiv1.EscrowOrder).GetOrder, func(after string) ([]*apiv1.EscrowOrder, bool, error) {
		request := &apiv1.ListCustomerOrdersRequest{Partner: acquirer, After: after}
		page, err := callEscrows(ctx, c, apiv1.EscrowsClient.ListCustomerOrders, request)
		orders := page.GetOrders()
		// If the acquirer's node repeats a page, the list must still end.
		hasAdvanced := len(orders) > 0 && orders[len(orders)-1].Order > after
		return orders, page.GetMore() && hasAdvanced, err
	})
}

// ConfirmDeliveries informs an acquirer that customers of the institution received their orders.
func (c *Client) ConfirmDeliveries(
	ctx context.Context, acquirer string, orders []string,
) ([]*apiv1.DeliveryConfirmation, error) {
	out, err := callEscrows(ctx, c, apiv1.EscrowsClient.ConfirmDeliveries, &apiv1.ConfirmDeliveriesRequest{
		Partner: acquirer,
		Orders:  orders,
	})
	return out.GetConfirmations(), err
}

// Confirmations returns the institution's delivery confirmations, sorted by acquirer and order
// number.
func (c *Client) Confirmations(ctx context.Context) (list []*apiv1.DeliveryConfirmation, err error) {
	type position struct{ partner, order string }
	positionOf := func(d *apiv1.DeliveryConfirmation) position { return position{d.Partner, d.Order} }
	return collectItems(positionOf, func(after position) ([]*apiv1.DeliveryConfirmation, bool, error) {
		request := &apiv1.ListConfirmationsRequest{AfterPartner: after.partner, AfterOrder: after.order}
		page, err := callEscrows(ctx, c, apiv1.EscrowsClient.ListConfirmations, request)
		confirmations := page.GetConfirmations()
		return confirmations, page.GetMore() && len(confirmations) > 0, err
	})
}
