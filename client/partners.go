package client

import (
	"context"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
)

// callPartnerService runs an RPC about holds or order warnings. If the node is too old to support
// them, it returns an error that says so. A hold asks another institution to withhold the money for
// a purchase order.
func callPartnerService[Out any](ctx context.Context, c *Client, call func(context.Context, grpc.ClientConnInterface) (Out, error)) (Out, error) {
	response, err := query(ctx, c, call)
	if isUnimplemented(err) {
		err = problem.Errorf("endpoint: the node does not support holds and warnings; upgrade the node")
	}
	return response, err
}

// OrderNumber normalises an order number pasted from a spreadsheet or chat, so that both
// institutions refer to the same order.
func OrderNumber(text string) (string, error) {
	number, err := parseOrderNumber(text)
	switch trimmed := strings.TrimSpace(text); {
	case trimmed != "" && strings.Trim(trimmed, "#") == "":
		return "", problem.Errorf("order: %q is how a spreadsheet shows a number in a narrow column; widen the column and copy the number again", text)
	case err != nil:
		return "", problem.Errorf("order: %q was rounded by a spreadsheet; copy the whole number from the payment", text)
	case number == "":
		return "", problem.Errorf("order: is missing; give the number of the order")
	}
	return number, nil
}

// AskHold asks another institution to withhold the money for a purchase order. Repeating the
// request returns the same hold.
func (c *Client) AskHold(ctx context.Context, request *apiv1.AskHoldRequest) (*apiv1.Hold, error) {
	request, err := c.prepareHoldRequest(ctx, request)
	if err != nil {
		return nil, err
	}
	return callPartnerService(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Hold, error) {
		return apiv1.NewHoldsClient(conn).AskHold(ctx, request)
	})
}

// ChangeHold withdraws or extends a hold that we requested.
func (c *Client) ChangeHold(ctx context.Context, request *apiv1.ChangeHoldRequest) (*apiv1.Hold, error) {
	return callPartnerService(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Hold, error) {
		return apiv1.NewHoldsClient(conn).ChangeHold(ctx, request)
	})
}

// AnswerHold responds to a hold that a partner requested.
func (c *Client) AnswerHold(ctx context.Context, request *apiv1.AnswerHoldRequest) (*apiv1.Hold, error) {
	return callPartnerService(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Hold, error) {
		return apiv1.NewHoldsClient(conn).AnswerHold(ctx, request)
	})
}

// Holds calls visit for each matching hold that changed after the filter's cursor. No hold is
// visited twice, even after a failover.
func (c *Client) Holds(ctx context.Context, filter *apiv1.ListHoldsRequest, visit func(*apiv1.Hold) error) error {
	request, isSeen := proto.CloneOf(filter), map[string]bool{}
	for {
		response, err := callPartnerService(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListHoldsResponse, error) {
			return apiv1.NewHoldsClient(conn).ListHolds(ctx, request)
		})
		if err != nil {
			return err
		}
		for _, h := range response.Holds {
			if request.After = h.Cursor; isSeen[h.Id] {
				continue
			}
			isSeen[h.Id] = true
			if err := visit(h); err != nil {
				return err
			}
		}
		if !response.More {
			return nil
		}
	}
}

// FollowHolds is like [Client.Holds], but then waits for changes until ctx is done. It reconnects
// if the node becomes unreachable.
func (c *Client) FollowHolds(ctx context.Context, filter *apiv1.ListHoldsRequest, visit func(*apiv1.Hold) error) error {
	holds := cursorReader[apiv1.Hold]{cursor: (*apiv1.Hold).GetCursor, open: func(ctx context.Context, conn grpc.ClientConnInterface, after uint64) (grpc.ServerStreamingClient[apiv1.Hold], error) {
		request := proto.CloneOf(filter)
		request.After = after
		return apiv1.NewHoldsClient(conn).WatchHolds(ctx, request)
	}}
	return holds.read(ctx, c, filter.After, true, visit)
}

// HoldNotice returns the text of the notice to the merchant about a hold.
func (c *Client) HoldNotice(ctx context.Context, request *apiv1.GetHoldNoticeRequest) (string, error) {
	response, err := callPartnerService(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.HoldNotice, error) {
		return apiv1.NewHoldsClient(conn).GetHoldNotice(ctx, request)
	})
	return response.GetText(), err
}

// SendWarning warns another institution of suspicious orders.
func (c *Client) SendWarning(ctx context.Context, request *apiv1.SendWarningRequest) (*apiv1.OrderWarning, error) {
	request = proto.CloneOf(request)
	for i, order := range request.Orders {
		number, err := OrderNumber(order)
		if err != nil {
			return nil, err
		}
		request.Orders[i] = number
	}
	return callPartnerService(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OrderWarning, error) {
		return apiv1.NewWarningsClient(conn).SendWarning(ctx, request)
	})
}

// AnswerWarning replies to a warning from another institution.
func (c *Client) AnswerWarning(ctx context.Context, request *apiv1.AnswerWarningRequest) (*apiv1.OrderWarning, error) {
	return callPartnerService(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OrderWarning, error) {
		return apiv1.NewWarningsClient(conn).AnswerWarning(ctx, request)
	})
}

// Warnings calls visit once for each matching warning that changed after the filter's cursor.
func (c *Client) Warnings(ctx context.Context, filter *apiv1.ListWarningsRequest, visit func(*apiv1.OrderWarning) error) error {
	request, isSeen := proto.CloneOf(filter), map[string]bool{}
	for {
		response, err := callPartnerService(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListWarningsResponse, error) {
			return apiv1.NewWarningsClient(conn).ListWarnings(ctx, request)
		})
		if err != nil {
			return err
		}
		for _, w := range response.Warnings {
			if request.After = w.Cursor; isSeen[w.Id] {
				continue
			}
			isSeen[w.Id] = true
			if err := visit(w); err != nil {
				return err
			}
		}
		if !response.More {
			return nil
		}
	}
}

// Partners returns the other institutions that run a node, with the number of requests exchanged
// with each.
func (c *Client) Partners(ctx context.Context) ([]*apiv1.Partner, error) {
	response, err := callPartnerService(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListPartnersResponse, error) {
		return apiv1.NewPartnersClient(conn).ListPartners(ctx, &apiv1.ListPartnersRequest{})
	})
	return response.GetPartners(), err
}

// SetAcceptance sets the limits within which a partner's holds are accepted automatically.
func (c *Client) SetAcceptance(ctx context.Context, request *apiv1.SetAcceptanceRequest) (*apiv1.Partner, error) {
	return callPartnerService(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Partner, error) {
		return apiv1.NewPartnersClient(conn).SetAcceptance(ctx, request)
	})
}

// PartnerMessages calls visit for each signed message about the hold or warning with the given ID.
// Each message comes with its receipt. An empty id selects all
// messages.
func (c *Client) PartnerMessages(ctx context.Context, id string, visit func(*apiv1.KeptMessage) error) error {
	request := &apiv1.ListMessagesRequest{About: id}
	for {
		response, err := callPartnerService(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListMessagesResponse, error) {
			return apiv1.NewPartnersClient(conn).ListMessages(ctx, request)
		})
		if err != nil {
			return err
		}
		for _, m := range response.Messages {
			if err := visit(m); err != nil {
				return err
			}
		}
		if request.After = response.Next; request.After == 0 {
			return nil
		}
	}
}
