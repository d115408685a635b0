package ownrules

import (
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const siblingTimeout = 2 * time.Second

// awaitSiblings waits until the other nodes have a publication, and names those that have not confirmed it.
func (k *Keeper) awaitSiblings(ctx context.Context, siblings []*risk.NodeRecord, id string) (lagging []string) {
	ctx, cancel := context.WithTimeout(ctx, siblingTimeout)
	defer cancel()
	hasIt, _ := env.CallEach(k.Env, siblings, func(conn grpc.ClientConnInterface) (bool, error) {
		for hasIt := false; ; {
			theirs, err := apiv1.NewOwnRulesClient(conn).GetOwnRules(ctx, &apiv1.GetOwnRulesRequest{})
			if hasIt = hasIt || err == nil && theirs.InForce().Id >= id; err != nil || hasIt && !theirs.Fills.IsFilling() {
				return hasIt, nil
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

// fills returns the own rules that wait, and their counters.
func (k *Keeper) fills() *apiv1.CounterFills {
	program := k.current.Load().rules.Program
	if k.Fills == nil || program == nil {
		return &apiv1.CounterFills{}
	}
	fills := k.Fills()
	fills.WaitingRules = slices.DeleteFunc(fills.WaitingRules, func(id string) bool { return !strings.HasPrefix(id, rules.OwnPrefix) })
	fills.Counters = slices.DeleteFunc(fills.Counters, func(c *apiv1.CounterFill) bool {
		isRead := func(read *rules.Counter) bool { return read.IsBuiltIn && read.Name == c.Name }
		return !strings.HasPrefix(c.Name, rules.OwnPrefix) && !slices.ContainsFunc(program.Counters(), isRead)
	})
	return fills
}

// awaitFills lets a short history be read before a change is confirmed.
func (k *Keeper) awaitFills(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, siblingTimeout)
	defer cancel()
	for k.fills().IsFilling() && env.Pause(ctx, siblingTimeout/200) {
	}
}
