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
	"github.com/risknet/risknet/internal/problem/rpcerror"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const (
	siblingTimeout = 2 * time.Second
	// Programs without own rules stop at this protocol.
	firstProtocolWithOwnRules = 9
)

// featureAfterV040 names something in a publication that v0.4.0 lacks, or returns "". That release
// runs an earlier set instead of one that it cannot compile. It also brakes at 1%, for all siblings.
// program may be nil.
func featureAfterV040(program *rules.Program, mayStop uint32) string {
	switch {
	case mayStop != 0:
		return "may_stop"
	case program == nil:
		return ""
	}
	return program.FeatureAfterV040()
}

// hasUsedFeatureAfterV040 reports whether the siblings have shown before that they are upgraded.
func (s *state) hasUsedFeatureAfterV040() bool {
	return slices.ContainsFunc(s.history, func(p *apiv1.OwnPublication) bool {
		program, _ := s.compile(p) // a set that does not compile shows nothing
		return featureAfterV040(program, p.MayStop) != ""
	})
}

// requireCapableSiblings returns an error if another node of the institution may answer without the
// own set. A node that is down does not block a change, unless nothing shows that it was upgraded.
// newFeature is the result of featureAfterV040.
func (k *Keeper) requireCapableSiblings(ctx context.Context, newFeature string) error {
	siblings, err := k.Siblings()
	if err != nil {
		return err
	}
	network, err := k.State.Network()
	if err != nil {
		return env.InternalError(err)
	}
	if network.Protocol >= firstProtocolWithOwnRules && newFeature == "" {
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
		if newFeature != "" {
			if err := s.requireUpgraded(name, newFeature, answers[i], err); err != nil {
				return err
			}
			continue
		}
		switch {
		case status.Code(err) == codes.Unimplemented:
			return rpcerror.Errorf(problem.WrongState, "rules: your node %s runs an older version, and would serve checks without your own rules; upgrade it first", name)
		case err != nil && len(s.history) == 0:
			return rpcerror.Errorf(problem.WrongState, "rules: your node %s is not responding, and its version may not support own rules; start it and try again", name)
		}
	}
	return nil
}

// requireUpgraded returns an error unless a sibling's answer to GetOwnRules allows the use of feature.
func (s *state) requireUpgraded(name, feature string, answer *apiv1.OwnRulesStatus, err error) error {
	isSilent := err != nil && status.Code(err) != codes.Unimplemented
	switch {
	case isSilent && !s.hasUsedFeatureAfterV040():
		return rpcerror.Errorf(problem.WrongState, "rules: the rule set uses %q, but your node %s is not responding, and its version may not support this feature; start the node, or remove the feature from the set", feature, name)
	case !isSilent && !answer.GetSupportsBrakeSettings():
		return rpcerror.Errorf(problem.WrongState, "rules: the rule set uses %q, but your node %s runs a version that does not support this feature; upgrade the node first, or remove the feature from the set", feature, name)
	}
	return nil
}

// requireSiblingsForRollback is like requireCapableSiblings, for an earlier set. A node may have been
// added or downgraded since. The stop limit does not matter, because v0.4.0 does not watch a rollback.
func (k *Keeper) requireSiblingsForRollback(ctx context.Context, set string) error {
	if k.current.Load().history.find(set) == nil {
		k.records.Refresh(ctx) // a sibling may have just published it
	}
	newFeature := featureAfterV040(k.Program(set), 0)
	if newFeature == "" {
		return nil
	}
	return k.requireCapableSiblings(ctx, newFeature)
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
