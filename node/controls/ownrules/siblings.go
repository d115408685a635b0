package ownrules

import (
	"context"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

const siblingTimeout = 2 * time.Second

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
