package ownrules

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/rpcerror"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
)

const (
	siblingTimeout = 2 * time.Second
	// Programs without own rules stop at this protocol.
	firstProtocolWithOwnRules = 9
)

// requireCapableSiblings returns an error if another node of the institution may answer without the
// own set. A node that is down does not block a change, unless nothing shows that it was upgraded.
func (k *Keeper) requireCapableSiblings(ctx context.Context) error {
	siblings, err := k.Siblings()
	if err != nil {
		return err
	}
	network, err := k.State.Network()
	if err != nil {
		return env.InternalError(err)
	}
	if network.Protocol >= firstProtocolWithOwnRules {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, siblingTimeout)
	defer cancel()
	_, errs := env.CallEach(k.Env, siblings, func(conn grpc.ClientConnInterface) (*apiv1.OwnRulesStatus, error) {
		return apiv1.NewOwnRulesClient(conn).GetOwnRules(ctx, &apiv1.GetOwnRulesRequest{})
	})
	for i, err := range errs {
		switch {
		case status.Code(err) == codes.Unimplemented:
			return rpcerror.Errorf(problem.WrongState, "rules: your node %s runs an earlier version, and would answer without own rules; upgrade it first", siblings[i].Name)
		case err != nil && len(k.current.Load().history) == 0:
			return rpcerror.Errorf(problem.WrongState, "rules: your node %s does not answer, and may run a version without own rules; start it, and try again", siblings[i].Name)
		}
	}
	return nil
}

// awaitSiblings waits until the other nodes have a publication, and names those that have not confirmed it.
func (k *Keeper) awaitSiblings(ctx context.Context, siblings []*risk.NodeRecord, id string) (lagging []string) {
	ctx, cancel := context.WithTimeout(ctx, siblingTimeout)
	defer cancel()
	hasIt, _ := env.CallEach(k.Env, siblings, func(conn grpc.ClientConnInterface) (bool, error) {
		for {
			theirs, err := apiv1.NewOwnRulesClient(conn).GetOwnRules(ctx, &apiv1.GetOwnRulesRequest{})
			if err != nil || theirs.InForce().Id >= id {
				return err == nil, err
			}
			env.Pause(ctx, siblingTimeout/20)
		}
	})
	for i := range siblings {
		if !hasIt[i] {
			lagging = append(lagging, siblings[i].Name)
		}
	}
	return lagging
}
