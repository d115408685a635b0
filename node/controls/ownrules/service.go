package ownrules

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/serving/hubcall"
	"github.com/risknet/risknet/rules"
)

func (k *Keeper) GetOwnRules(ctx context.Context, req *apiv1.GetOwnRulesRequest) (*apiv1.OwnRulesStatus, error) {
	k.records.Refresh(ctx)
	if k.Caller(ctx).Role == identity.RoleNode { // a sibling only asks which publication runs here
		running := &apiv1.OwnPublication{Id: k.current.Load().running.Id}
		return &apiv1.OwnRulesStatus{History: []*apiv1.OwnPublication{running}, Fills: k.fills()}, nil
	}
	return k.status(req.Set)
}

func (k *Keeper) status(set string) (*apiv1.OwnRulesStatus, error) {
	s := k.current.Load()
	wanted := s.history.find(cmp.Or(set, s.history.newest().Set))
	if wanted == nil {
		return nil, unknownSetError(set)
	}
	response := &apiv1.OwnRulesStatus{Source: wanted.Source, Brake: s.brakeStatus(k.Now().UnixMilli()), Fills: k.fills(), SupportsExemptLimits: true}
	for _, p := range s.history {
		p = proto.CloneOf(p)
		p.Source = nil
		response.History = append(response.History, p)
	}
	return response, nil
}

func unknownSetError(set string) error {
	return rpcerror.Errorf(problem.NotFound, "set: %.64q is not one of your recent own rule sets; see risknet rules history --only-here", set)
}

func (k *Keeper) ChangeOwnRules(ctx context.Context, req *apiv1.ChangeOwnRulesRequest) (*apiv1.OwnRulesStatus, error) {
	call := &apiv1.OwnRulesCall{}
	if err := hubcall.ReadFromInstitution(k.State, k.ReporterID(), k.Now(), apiv1.OwnRulesDomain, req, call); err != nil {
		return nil, err
	}
	if err := wire.KnownFieldsOnly(req, call); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	k.records.Refresh(ctx)
	program, err := validateNewSet(call, k.current.Load().history.newest().Source)
	if err != nil {
		return nil, err
	}
	if err := k.refuseLosses(ctx, call, program); err != nil {
		return nil, err
	}
	siblings, err := k.Siblings()
	if err != nil {
		return nil, err
	}
	by := k.Caller(ctx).Name
	if err := k.records.Change(func() ([]shared.Record, error) { return k.recordsFor(call, program, by) }); err != nil {
		return nil, err
	}
	s := k.current.Load()
	k.Log.Info("the own rule set was changed", "set", s.running.Set, "brake_off", s.isBrakeOff, "by", by, "key", req.Key)
	lagging := k.awaitSiblings(ctx, siblings, s.running.Id)
	k.awaitFills(ctx)
	response, err := k.status("")
	if err != nil {
		return nil, err
	}
	response.LaggingNodes = lagging
	return response, nil
}

// allPayments is the highest stop limit, in millionths.
const allPayments = 1_000_000

// validateNewSet returns the program that a call publishes, or nil for another change.
func validateNewSet(call *apiv1.OwnRulesCall, active []byte) (*rules.Program, error) {
	if call.MayStop > allPayments || call.MayStop != 0 && call.GetSource() == nil {
		return nil, rpcerror.Errorf(problem.Invalid, "may_stop: requires source, and must be at most %d (parts per million)", allPayments)
	}
	switch call.Change.(type) {
	case nil:
		return nil, rpcerror.Errorf(problem.Invalid, "call: no change was specified; set source, roll_back_to or brake_off")
	case *apiv1.OwnRulesCall_Source:
		program, err := rules.CompileNewOwn(call.GetSource(), active)
		if err != nil {
			return nil, rpcerror.Errorf(problem.Invalid, "rules: %w", err)
		}
		return program, nil
	}
	return nil, nil
}

// recordsFor returns the records that carry out a call. It returns none if the set is in force
// already with that stop limit, so a call can be repeated.
func (k *Keeper) recordsFor(call *apiv1.OwnRulesCall, program *rules.Program, by string) ([]shared.Record, error) {
	s := k.current.Load()
	newest, set := s.history.newest(), call.GetRollBackTo()
	if program != nil {
		set = rules.OwnSetID(program.Hash())
	}
	_, isAboutBrake := call.Change.(*apiv1.OwnRulesCall_BrakeOff)
	isNewLimit := call.MayStop != 0 && call.MayStop != stopLimit(newest) && call.MayStop != k.requestedLimit(newest)
	switch {
	case set == newest.Set && !isNewLimit:
		return nil, nil
	case call.After != newest.Id:
		return nil, rpcerror.Errorf(problem.WrongState, "rules: own rule set %s was activated in the meantime, so nothing was changed; see risknet rules history --only-here, and try again", newest.Set)
	case isAboutBrake && s.rules.Program == nil:
		return nil, ErrNoSet
	case isAboutBrake:
		return s.switchBrake(call.GetBrakeOff()), nil
	case program != nil:
		return k.publicationRecords(s, program, call, by)
	}
	earlier := proto.CloneOf(s.history.find(set))
	if earlier == nil {
		return nil, unknownSetError(set)
	}
	earlier.Rollback = true
	return k.appendPublication(s.brakesAfterRollback(earlier), earlier, by)
}

// ErrNoSet is returned by calls that need an own set in force.
var ErrNoSet = rpcerror.Errorf(problem.WrongState, "rules: your institution has no active own rule set; publish one with risknet rules publish --only-here")

func (k *Keeper) publicationRecords(s *state, program *rules.Program, call *apiv1.OwnRulesCall, by string) ([]shared.Record, error) {
	p := &apiv1.OwnPublication{
		Set: rules.OwnSetID(program.Hash()), Source: call.GetSource(), Name: program.Name(), Rules: uint32(len(program.Rules())),
		Before: s.history.newest().Set, MayStop: call.MayStop,
	}
	for _, limit := range program.SpendingLimits() {
		staysExempt := slices.Contains(s.running.ExemptLimits, limit.ID) && program.StopsLike(s.rules.Program, limit.ID)
		if (staysExempt || slices.Contains(call.ExemptLimits, limit.ID)) && !limit.IsBrakeOn {
			p.ExemptLimits = append(p.ExemptLimits, limit.ID)
		}
	}
	if p.Set == p.Before { // only the stop limit changes
		p.Before = s.history.newest().Before
	}
	k.setBaseline(s, p)
	records, err := k.appendPublication(k.brakesFor(s, program, call.MayStop), p, by)
	if err == nil && p.MayStop != call.MayStop {
		records = append(records, requestedLimitRecord(p, call.MayStop))
	}
	return records, err
}

func (k *Keeper) appendPublication(records []shared.Record, p *apiv1.OwnPublication, by string) ([]shared.Record, error) {
	h := k.current.Load().history
	p.AtMs, p.By, p.Node = k.Now().UnixMilli(), by, k.Config.Name
	p.Id, p.After = h.nextID(p.AtMs, k.ID), h.newest().Id
	value, err := p.MarshalVT()
	if err != nil {
		return nil, env.InternalError(err)
	}
	records = append(records, shared.Record{ID: recordID(publicationKind, p.Id), Value: string(value)})
	return append(records, h.outdatedRecords(k.records, p)...), nil
}
