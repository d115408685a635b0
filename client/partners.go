package client

import (
	"context"
	"errors"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/risk/token"
)

// OrderNumber normalises an order number pasted from a spreadsheet or chat, so that both
// institutions refer to the same order.
func OrderNumber(text string) (string, error) {
	number, err := listfile.ParseOrderNumber(text)
	switch trimmed := strings.TrimSpace(text); {
	case trimmed != "" && strings.Trim(trimmed, "#") == "":
		return "", problem.Errorf("order: %q is how a spreadsheet shows a number in a narrow column; widen the column and copy the number again", text)
	case err != nil:
		return "", problem.Errorf("order: %q was rounded by a spreadsheet; copy the whole number from the payment", text)
	case number == "":
		return "", problem.Errorf("order: required; enter the order number")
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
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Hold, error) {
		return apiv1.NewHoldsClient(conn).AskHold(ctx, request)
	})
}

// ChangeHold withdraws or extends a hold that we requested.
func (c *Client) ChangeHold(ctx context.Context, request *apiv1.ChangeHoldRequest) (*apiv1.Hold, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Hold, error) {
		return apiv1.NewHoldsClient(conn).ChangeHold(ctx, request)
	})
}

// AnswerHold responds to a hold that a partner requested.
func (c *Client) AnswerHold(ctx context.Context, request *apiv1.AnswerHoldRequest) (*apiv1.Hold, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Hold, error) {
		return apiv1.NewHoldsClient(conn).AnswerHold(ctx, request)
	})
}

// Holds calls visit for each matching hold that changed after the filter's cursor. No hold is
// visited twice, even after a failover.
func (c *Client) Holds(ctx context.Context, filter *apiv1.ListHoldsRequest, visit func(*apiv1.Hold) error) error {
	request := &apiv1.ListHoldsRequest{}
	proto.Merge(request, filter)
	fetch := func(after uint64) ([]*apiv1.Hold, bool, error) {
		request.After = after
		page, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListHoldsResponse, error) {
			return apiv1.NewHoldsClient(conn).ListHolds(ctx, request)
		})
		return page.GetHolds(), page.GetMore(), err
	}
	if request.NewestFirst {
		return loop.Items(request.After, (*apiv1.Hold).GetCursor, fetch, oncePerID(visit))
	}
	return visitChanges(request.After, fetch, visit)
}

// FollowHolds is like [Client.Holds], but then waits for changes until ctx is done. It reconnects
// if the node becomes unreachable.
func (c *Client) FollowHolds(ctx context.Context, filter *apiv1.ListHoldsRequest, visit func(*apiv1.Hold) error) error {
	open := func(ctx context.Context, conn grpc.ClientConnInterface, after uint64) (grpc.ServerStreamingClient[apiv1.Hold], error) {
		request := proto.CloneOf(filter)
		request.After = after
		return apiv1.NewHoldsClient(conn).WatchHolds(ctx, request)
	}
	reader := cursorReader[apiv1.Hold]{open: open, cursor: (*apiv1.Hold).GetCursor}
	return reader.read(ctx, c, filter.After, true, visit)
}

// HoldNotice returns the text of the notice to the merchant about a hold.
func (c *Client) HoldNotice(ctx context.Context, request *apiv1.GetHoldNoticeRequest) (string, error) {
	response, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.HoldNotice, error) {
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
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OrderWarning, error) {
		return apiv1.NewWarningsClient(conn).SendWarning(ctx, request)
	})
}

// AnswerWarning replies to a warning from another institution.
func (c *Client) AnswerWarning(ctx context.Context, request *apiv1.AnswerWarningRequest) (*apiv1.OrderWarning, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OrderWarning, error) {
		return apiv1.NewWarningsClient(conn).AnswerWarning(ctx, request)
	})
}

// Warnings calls visit once for each matching warning that changed after the filter's cursor.
func (c *Client) Warnings(
	ctx context.Context, filter *apiv1.ListWarningsRequest, visit func(*apiv1.OrderWarning) error,
) error {
	request := &apiv1.ListWarningsRequest{}
	proto.Merge(request, filter)
	fetch := func(after uint64) ([]*apiv1.OrderWarning, bool, error) {
		request.After = after
		page, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListWarningsResponse, error) {
			return apiv1.NewWarningsClient(conn).ListWarnings(ctx, request)
		})
		return page.GetWarnings(), page.GetMore(), err
	}
	if request.NewestFirst {
		return loop.Items(request.After, (*apiv1.OrderWarning).GetCursor, fetch, oncePerID(visit))
	}
	return visitChanges(request.After, fetch, visit)
}

// Partners returns the other institutions that run a node, with the number of requests exchanged
// with each.
func (c *Client) Partners(ctx context.Context) ([]*apiv1.Partner, error) {
	response, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListPartnersResponse, error) {
		return apiv1.NewPartnersClient(conn).ListPartners(ctx, &apiv1.ListPartnersRequest{})
	})
	return response.GetPartners(), err
}

// SetAcceptance sets the limits within which a partner's holds are accepted automatically.
func (c *Client) SetAcceptance(ctx context.Context, request *apiv1.SetAcceptanceRequest) (*apiv1.Partner, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Partner, error) {
		return apiv1.NewPartnersClient(conn).SetAcceptance(ctx, request)
	})
}

// PartnerMessages calls visit for each signed message about the hold or warning with the given ID.
// Each message comes with its receipt. An empty id selects all
// messages.
func (c *Client) PartnerMessages(ctx context.Context, id string, visit func(*apiv1.KeptMessage) error) error {
	fetch := func(after uint64) (*apiv1.ListMessagesResponse, error) {
		return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListMessagesResponse, error) {
			return apiv1.NewPartnersClient(conn).ListMessages(ctx, &apiv1.ListMessagesRequest{About: id, After: after})
		})
	}
	_, err := loop.Pages(0, fetch, func(page *apiv1.ListMessagesResponse) (bool, error) {
		for _, m := range page.Messages {
			if err := visit(m); err != nil {
				return false, err
			}
		}
		return true, nil
	})
	return err
}

// ValidMerchant returns an error if text is not a valid merchant identifier.
func ValidMerchant(text string) error {
	_, err := token.Normalise(risk.KindMerchant, text)
	return err
}

// prepareHoldRequest returns a copy of a request that is ready to send. It normalises the order
// number and replaces the merchant's identifier with its tokens.
func (c *Client) prepareHoldRequest(
	ctx context.Context, in *apiv1.AskHoldRequest,
) (out *apiv1.AskHoldRequest, err error) {
	out = proto.CloneOf(in)
	if out.Order, err = OrderNumber(in.Order); err != nil || in.Merchant == "" {
		return out, err
	}
	if err := ValidMerchant(in.Merchant); err != nil {
		return nil, err
	}
	merchant, err := c.hashSubject(ctx, risk.KindMerchant.String(), in.Merchant)
	if err != nil {
		return nil, problem.InField("merchant", err)
	}
	out.Merchant, out.MerchantTokens = "", merchant.Tokens
	out.Words = mask.Identifiers(out.Words, in.Merchant)
	return out, nil
}

// AskHolds asks partner institutions to withhold the money for up to 2,000 purchase orders. It
// returns one hold for each request. Orders from the same merchant form a group, which the partner
// answers as a whole. If any request is invalid, none is sent.
func (c *Client) AskHolds(ctx context.Context, requests []*apiv1.AskHoldRequest) (holds []*apiv1.Hold, err error) {
	in := &apiv1.AskHoldsRequest{Holds: make([]*apiv1.AskHoldRequest, len(requests))}
	for i, request := range requests {
		if in.Holds[i], err = c.prepareHoldRequest(ctx, request); err != nil {
			return nil, err
		}
	}
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.AskHoldsResponse, error) {
		return apiv1.NewHoldsClient(conn).AskHolds(ctx, in)
	})
	return out.GetHolds(), err
}

// AnswerHoldGroup allows or refuses a group's pending holds, and returns them.
func (c *Client) AnswerHoldGroup(ctx context.Context, in *apiv1.AnswerHoldGroupRequest) ([]*apiv1.Hold, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.AnswerHoldGroupResponse, error) {
		return apiv1.NewHoldsClient(conn).AnswerHoldGroup(ctx, in)
	})
	return out.GetHolds(), err
}

// WithdrawConcededHolds tells our own node to immediately withdraw the holds connected with a
// complaint that our institution has lost. It never calls another institution's node, because the
// call would reveal which institution lost the complaint.
func (c *Client) WithdrawConcededHolds(
	ctx context.Context, complaint string,
) (out *apiv1.WithdrawConcededHoldsResponse, err error) {
	trustedNodes := c.trustedNodes(nil) // the profile's node, then the caller's choice, if any
	ownNode := trustedNodes[len(trustedNodes)-1]
	defer ownNode.Close()
	out, err = query(ctx, ownNode, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.WithdrawConcededHoldsResponse, error) {
		return apiv1.NewHoldsClient(conn).WithdrawConcededHolds(ctx, &apiv1.WithdrawConcededHoldsRequest{Complaint: complaint})
	})
	if callErr, ok := errors.AsType[*CallError](err); ok && callErr.Status.Code() == codes.PermissionDenied {
		// An institution without a node has no holds.
		out = &apiv1.WithdrawConcededHoldsResponse{}
		err = nil
	}
	return out, err
}

// RefusePersonalOrderNumber returns an error if an order number is an identity number, phone number
// or e-mail address. Such data must not be sent to other institutions. Nodes enforce this too.
// Card and account numbers are accepted, because many order numbers look like them.
func RefusePersonalOrderNumber(order string) error {
	found := mask.Find(order)
	if len(found) == 1 &&
		found[0].From == 0 &&
		found[0].To == len(order) &&
		slices.Contains([]risk.Kind{risk.KindPerson, risk.KindPhone, risk.KindEmail}, found[0].Kind) {
		return problem.Errorf("order: the value looks like personal data (%s), which cannot be sent to other institutions; enter the order number", found[0].Kind)
	}
	return nil
}

// MaskRequestText returns a request's text and reference as a node would store them, with personal
// numbers and the request's merchant masked.
func MaskRequestText(r *apiv1.AskHoldRequest) (text, reference string) {
	return mask.Text(mask.Identifiers(strings.TrimSpace(r.Words), r.Merchant)), mask.Reference(strings.TrimSpace(r.Reference))
}
