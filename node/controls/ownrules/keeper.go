package ownrules

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/brake"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/serving/hubcall"
	"github.com/risknet/risknet/node/tasks/conflicts"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// Dependencies are the parts of a node that a [Keeper] needs.
type Dependencies struct {
	Records *shared.Store
	Checker *check.Checker
	State   hubcall.Keys
	Inbox   conflicts.Inbox
	// ReporterID returns the institution's reporting id, or zero if the node does not know it.
	ReporterID func() risk.ID
	// CopyPayers returns the payers who have had an allowed payment until now.
	CopyPayers func() *brake.Payers
	// Fills describes the counters that rules wait for. It may be nil.
	Fills func() *apiv1.CounterFills
	// Loss, if not nil, returns the period that a changed counter would lack; see fills.Keeper.Loss.
	Loss func(ctx context.Context, r rules.Replacement, factsSince int64) (from, until int64, err error)
}

// Keeper serves the own rule set.
type Keeper struct {
	apiv1.UnimplementedOwnRulesServer
	*env.Env
	Dependencies
	records *shared.Set
	wake    chan struct{}

	applying sync.Mutex
	current  atomic.Pointer[state] // never nil
}

// state is what the records mean. It never changes.
type state struct {
	history history
	running *apiv1.OwnPublication // the newest that compiles
	rules   check.OwnRules
	altered []string // the rules and counters that YAML has altered

	braked     []*apiv1.BrakeRule
	isBrakeOff bool
	watch      *watch // nil unless the brake counts payments
}

// Open reads the records, and puts the newest set in force.
func Open(e *env.Env, d Dependencies) (k *Keeper, err error) {
	k = &Keeper{Env: e, Dependencies: d, wake: make(chan struct{}, 1)}
	k.current.Store(&state{})
	k.records, err = d.Records.Open(shared.Kind{
		Name: "own-rules", MaxRecords: 100_000, MaxBytes: 4 * maxPublications * risk.MaxRuleSetBytes,
		TombstoneRetention: 180 * 24 * time.Hour,
		OnChange:           func([]shared.Record) { k.apply() },
		Count:              func() int { return len(k.current.Load().history) },
	})
	if err != nil {
		return nil, err
	}
	k.apply()
	return k, nil
}

// apply gives the checker what the records say. It does not touch the disk.
func (k *Keeper) apply() {
	k.applying.Lock()
	defer k.applying.Unlock()
	old := k.current.Load()
	next := &state{history: readHistory(k.records), running: noPublication}
	for _, publication := range next.history {
		program, err := old.compile(publication)
		if err == nil {
			next.running, next.rules.Program = publication, program
			break
		}
		k.Log.Error("an own rule set does not compile on this node, so an earlier one runs; upgrade the node", "set", publication.Set, "error", err)
	}
	next.altered = rules.AlteredRules(next.running.Source)
	next.rules.Since = max(next.running.AtMs, k.Checker.FilledAt(next.rules.Program))
	next.rules.Earlier = sync.OnceValue(func() []check.EarlierSet { return k.earlierSets(next) })
	k.setBrake(old, next)
	k.Checker.SetOwnRules(next.rules)
	k.current.Store(next)
	if len(next.braked) > len(old.braked) { // no alarm, because the hub reads a node's alarms
		k.Log.Warn("own rules have stopped too many payments, and are reverted; see risknet rules brake --only-here", "rules", next.rules.Braked)
	}
	k.wakeUp()
}

// FollowFirstDay begins the first day again when a rule takes effect that has waited for its counters.
func (k *Keeper) FollowFirstDay() {
	if s := k.current.Load(); k.Checker.FilledAt(s.rules.Program) > s.rules.Since {
		k.apply()
	}
}

// earlierSets returns the sets that were in force before the running one, newest first.
func (k *Keeper) earlierSets(s *state) (sets []check.EarlierSet) {
	for _, p := range s.history[slices.Index(s.history, s.running)+1:] {
		program, _ := s.compile(p) // a set that does not compile has never run here
		if program == nil || len(sets) == check.MaxEarlierSets {
			break
		}
		set := check.EarlierSet{Program: program}
		for _, rule := range program.Rules() {
			if _, wasBraked := k.records.Get(recordID(brakedKind, p.Set, rule.ID)); wasBraked {
				set.Off = append(set.Off, rule.ID)
			}
		}
		sets = append(sets, set)
	}
	return sets
}

// compile returns the program of a publication, or nil if it has no set. It reuses the programs of s.
func (s *state) compile(p *apiv1.OwnPublication) (*rules.Program, error) {
	if len(p.GetSource()) == 0 {
		return nil, nil
	}
	for _, program := range []*rules.Program{s.rules.Program, s.rules.Former} {
		if program != nil && rules.OwnSetID(program.Hash()) == p.Set {
			return program, nil
		}
	}
	return rules.CompileOwn(p.Source)
}

// Program returns the program of a set, or nil if the node no longer has it.
func (k *Keeper) Program(set string) *rules.Program {
	s := k.current.Load()
	program, _ := s.compile(s.history.find(set)) // a set that does not compile has never run here
	return program
}

func (k *Keeper) wakeUp() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

const retryInterval = 10 * time.Second

// Run brakes rules and keeps the inbox up to date, until the context ends.
func (k *Keeper) Run(ctx context.Context) error {
	for {
		select {
		case <-k.wake:
		case <-time.After(retryInterval):
		case <-ctx.Done():
			return nil
		}
		if err := errors.Join(k.updateBrake(), k.updateBrakeEntry(), k.reportLostSets(), k.reportAlteredRules()); err != nil {
			k.Log.Warn("cannot save what has happened to the own rule set; will retry", "error", err)
		}
	}
}
