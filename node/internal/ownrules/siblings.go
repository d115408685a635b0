package ownrules

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/rpcerror"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const (
	siblingTimeout = 2 * time.Second
	// Programs without own rules stop at this protocol.
	firstProtocolWithOwnRules = 9
)

// hasBrakeSettings reports whether a publication needs nodes after v0.4.0. That release cannot compile
// an exempt rule, and so would run an earlier set. It also brakes at 1%, for all siblings.
func hasBrakeSettings(program *rules.Program, mayStop uint32) bool {
	return mayStop != 0 || len(exemptRules(program)) > 0
}

// hasUsedBrakeSettings reports whether the siblings have shown before that they support these settings.
func (s *state) hasUsedBrakeSettings() bool {
	hasLimit := func(p *apiv1.OwnPublication) bool { return p.MayStop != 0 }
	return slices.ContainsFunc(s.history, hasLimit) || len(exemptRules(s.rules.Program)) > 0
}

// requireCapableSiblings returns an error if another node of the institution may answer without the
// own set. A node that is down does not block a change, unless nothing shows that it was upgraded.
func (k *Keeper) requireCapableSiblings(ctx context.Context, needsBrakeSettings bool) error {
	siblings, err := k.Siblings()
	if err != nil {
		return err
	}
	network, err := k.State.Network()
	if err != nil {
		return env.InternalError(err)
	}
	if network.Protocol >= firstProtocolWithOwnRules && !needsBrakeSettings {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, siblingTimeout)
	defer cancel()
	answers, errs := env.CallEach(k.Env, siblings, func(conn grpc.ClientConnInterface) (*apiv1.OwnRulesStatus, error) {
		return apiv1.NewOwnRulesClient(conn).GetOwnRules(ctx, &apiv1.GetOwnRulesRequest{})
	})
	s := k.current.Load()
	for i, err := range errs {
		name := siblings[i].Name
		if needsBrakeSettings {
			if err := s.requireBrakeSettings(name, answers[i], err); err != nil {
				return err
			}
			continue
		}
		switch {
		case status.Code(err) == codes.Unimplemented:
			return rpcerror.Errorf(problem.WrongState, "rules: your node %s runs an earlier version, and would answer without own rules; upgrade it first", name)
		case err != nil && len(s.history) == 0:
			return rpcerror.Errorf(problem.WrongState, "rules: your node %s does not answer, and may run a version without own rules; start it, and try again", name)
		}
	}
	return nil
}

// requireBrakeSettings judges what a sibling has answered to GetOwnRules.
func (s *state) requireBrakeSettings(name string, answer *apiv1.OwnRulesStatus, err error) error {
	isSilent := err != nil && status.Code(err) != codes.Unimplemented
	switch {
	case isSilent && !s.hasUsedBrakeSettings():
		return rpcerror.Errorf(problem.WrongState, "rules: your node %s does not answer, and may run a version without exempt rules and stop limits; start it, or turn the brake off for the whole set", name)
	case !isSilent && !answer.GetSupportsBrakeSettings():
		return rpcerror.Errorf(problem.WrongState, "rules: your node %s runs a version without exempt rules and stop limits; upgrade it first, or turn the brake off for the whole set", name)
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
