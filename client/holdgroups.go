package client

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// ValidMerchant returns an error if text is not a valid merchant identifier.
func ValidMerchant(text string) error {
	_, err := token.Normalise(risk.KindMerchant, text)
	return err
}

// prepareHoldRequest returns a copy of a request that is ready to send. It normalises the order
// number and replaces the merchant's identifier with its tokens.
func (c *Client) prepareHoldRequest(ctx context.Context, in *apiv1.AskHoldRequest) (out *apiv1.AskHoldRequest, err error) {
	out = proto.CloneOf(in)
	if out.Order, err = OrderNumber(in.Order); err != nil || in.Merchant == "" {
		return out, err
	}
	if err := ValidMerchant(in.Merchant); err != nil {
		return nil, err
	}
	merchant, err := c.DecisionSubject(ctx, risk.KindMerchant.String(), in.Merchant)
	if err != nil {
		return nil, fmt.Errorf("merchant: %w", err)
	}
	out.Merchant, out.MerchantTokens = "", merchant.Tokens
	return out, nil
}

func isUnimplemented(err error) bool {
	callErr, ok := errors.AsType[*CallError](err)
	return ok && callErr.Status.Code() == codes.Unimplemented
}

// AskHolds asks partner institutions to withhold the money for up to 2,000 purchase orders. It
// returns one hold for each request. Orders from the same merchant form a group, which the partner
// answers as a whole. If any request is invalid, none is sent.
//
// An older node does not support groups, so it gets the requests one by one. If a request then
// fails, AskHolds returns the earlier holds with the error.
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
	if !isUnimplemented(err) {
		return out.GetHolds(), err
	}
	for _, request := range in.Holds {
		request.MerchantTokens = nil // the node would refuse the field
		hold, err := c.AskHold(ctx, request)
		if err != nil {
			return holds, err
		}
		holds = append(holds, hold)
	}
	return holds, nil
}

// AnswerHoldGroup allows or refuses a group's pending holds, and returns them.
func (c *Client) AnswerHoldGroup(ctx context.Context, in *apiv1.AnswerHoldGroupRequest) ([]*apiv1.Hold, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.AnswerHoldGroupResponse, error) {
		return apiv1.NewHoldsClient(conn).AnswerHoldGroup(ctx, in)
	})
	if isUnimplemented(err) {
		err = problem.Errorf("endpoint: the node does not support groups of holds; update it, or answer each order separately")
	}
	return out.GetHolds(), err
}

// WithdrawConcededHolds tells our own node to immediately withdraw the holds connected with a
// complaint that our institution has lost. It never calls another institution's node, because the
// call would reveal which institution lost the complaint.
func (c *Client) WithdrawConcededHolds(ctx context.Context, complaint string) (out *apiv1.WithdrawConcededHoldsResponse, err error) {
	trustedNodes := c.trustedNodes(nil) // the profile's node, then the caller's choice, if any
	ownNode := trustedNodes[len(trustedNodes)-1]
	defer ownNode.Close()
	out, err = query(ctx, ownNode, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.WithdrawConcededHoldsResponse, error) {
		return apiv1.NewHoldsClient(conn).WithdrawConcededHolds(ctx, &apiv1.WithdrawConcededHoldsRequest{Complaint: complaint})
	})
	if callErr, ok := errors.AsType[*CallError](err); ok && callErr.Status.Code() == codes.PermissionDenied {
		out, err = &apiv1.WithdrawConcededHoldsResponse{}, nil // an institution without a node has no holds
	}
	if isUnimplemented(err) {
		err = problem.Errorf("endpoint: the node runs an older release, which does not withdraw holds automatically")
	}
	return out, err
}
