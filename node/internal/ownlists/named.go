package ownlists

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/format/listname"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/rpcerror"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
)

// nameOf returns the name of the list that an import fills, or "" if the import gives an advice.
func nameOf(list *apiv1.OwnList) string { return listname.InAdvice(list.Advice) }

func isNamed(list *apiv1.OwnList) bool { return nameOf(list) != "" }

// adviceOf returns zero for an import into a named list.
func adviceOf(list *apiv1.OwnList) (risk.Advice, error) {
	if isNamed(list) {
		return 0, listname.Validate("only-here", nameOf(list))
	}
	return risk.ParseAdvice(list.Advice)
}

// versionTimeout is how long a sibling has to say whether it has named lists.
const versionTimeout = 2 * time.Second

// admitNamed returns an error if an import into a named list has a wrong source, or if another node of the
// institution may run v0.4.0. That release cannot read the import, so the nodes would disagree.
func (k *Keeper) admitNamed(ctx context.Context, list *apiv1.OwnList) error {
	if listname.InSource(list.Source) != nameOf(list) {
		return rpcerror.Errorf(problem.Invalid, "source: must start with the list name, %s", list.Advice)
	}
	siblings, err := k.Siblings()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, versionTimeout)
	defer cancel()
	answers, errs := env.CallEach(k.Env, siblings, func(conn grpc.ClientConnInterface) (*apiv1.OwnRulesStatus, error) {
		return apiv1.NewOwnRulesClient(conn).GetOwnRules(ctx, &apiv1.GetOwnRulesRequest{})
	})
	stored := k.read()
	for i, sibling := range siblings {
		if err := stored.requireNamedLists(sibling.Name, answers[i], errs[i]); err != nil {
			return err
		}
	}
	return nil
}

// requireNamedLists judges what a sibling has answered to GetOwnRules. A sibling that is down blocks only the
// first named list, because an earlier import shows that it was upgraded.
func (s stored) requireNamedLists(node string, answer *apiv1.OwnRulesStatus, err error) error {
	isSilent := err != nil && status.Code(err) != codes.Unimplemented
	switch {
	case isSilent && !slices.ContainsFunc(s.lists, isNamed):
		return rpcerror.Errorf(problem.WrongState, "only-here: your node %s is not responding, and its version may not support named lists; start it and try again", node)
	case !isSilent && !answer.GetSupportsBrakeSettings():
		return rpcerror.Errorf(problem.WrongState, "only-here: your node %s runs a version that does not support named lists; upgrade it first", node)
	}
	return nil
}
