package ownrules

import (
	"context"
	"slices"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/rules"
)

// refuseLosses fails if a set would reopen a limit, because a counter of it would know less than the one that it replaces.
// program is nil for a rollback.
func (k *Keeper) refuseLosses(ctx context.Context, call *apiv1.OwnRulesCall, program *rules.Program) error {
	s := k.current.Load()
	if earlier := s.history.find(call.GetRollBackTo()); program == nil && earlier != nil {
		program, _ = rules.CompileOwn(earlier.Source) // nil for none
	}
	for _, r := range program.Replacements(s.rules.Program) {
		if k.Loss == nil || r.IsAccepted(call.AcceptedLosses) {
			continue
		}
		from, until, err := k.Loss(ctx, r, s.history.declaredSince(r.New.OwnFacts, k.Now().UnixMilli()))
		if err != nil {
			return err
		}
		if from < until {
			return rpcerror.Errorf(problem.WrongState, "rules: the counter %[1]s of rule %[2]s would lack the payments from %[3]s to %[4]s, which its former version has, so nothing was changed; "+
				"add the new rule beside the old one until its window is full, or accept the loss with --accept-loss %[1]s", r.New.ShortName(), r.Rule, formatTime(from), formatTime(until))
		}
	}
	return nil
}

func formatTime(millis int64) string { return time.UnixMilli(millis).UTC().Format(time.RFC3339) }

// declaredSince returns the time from which every set has declared some facts. That is 0 without any.
func (h history) declaredSince(names []string, now int64) (since int64) {
	if len(names) == 0 {
		return 0
	}
	since = now
	for _, p := range h {
		program, err := rules.CompileOwn(p.Source)
		isMissing := func(name string) bool {
			return !slices.ContainsFunc(program.Set().Facts, func(d *rules.Declaration) bool { return d.Name == name })
		}
		if err != nil || slices.ContainsFunc(names, isMissing) {
			break
		}
		since = p.AtMs
	}
	return since
}
