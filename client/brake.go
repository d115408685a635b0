package client

import (
	"context"
	"errors"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	apiv1 "github.com/risknet/risknet/api/v1"

	"github.com/risknet/risknet/internal/problem"
)

// Brake returns the state of the node's brake, a circuit breaker that monitors each new rule set
// for a day. If a new rule stops too many payments, the node falls back to the previous version of
// that rule.
func (c *Client) Brake(ctx context.Context) (*apiv1.BrakeStatus, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.BrakeStatus, error) {
		return apiv1.NewBrakesClient(conn).GetBrake(ctx, &apiv1.GetBrakeRequest{})
	})
	return out, explainBrake(err)
}

// SwitchBrake turns the brake on or off on all of the institution's nodes. version must be the
// active rule set's version.
func (c *Client) SwitchBrake(ctx context.Context, version uint32, off bool) (*apiv1.BrakeStatus, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.BrakeStatus, error) {
		return apiv1.NewBrakesClient(conn).SwitchBrake(ctx, &apiv1.SwitchBrakeRequest{RulesVersion: version, Off: off})
	})
	return out, explainBrake(err)
}

// explainBrake rewords the error from a node that predates the brake.
func explainBrake(err error) error {
	if callErr, ok := errors.AsType[*CallError](err); ok && callErr.Status.Code() == codes.Unimplemented {
		return problem.Errorf("endpoint: the node at %s runs an older release and has no brake; %s", callErr.Address, updateOrAskAnother)
	}
	return err
}
