package owncontrols

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
)

// rig is a guard with a clock, and the checker that it informs.
type rig struct {
	*Guard
	t     *testing.T
	now   time.Time
	age   time.Duration
	nodes []*risk.NodeRecord
	state check.OwnControlsState
}

func (r *rig) SetOwnControlsState(state check.OwnControlsState) { r.state = state }
func (r *rig) Age() time.Duration                               { return r.age }

func newRig(t *testing.T, siblings ...string) *rig {
	r := &rig{t: t, now: time.Unix(1_800_000_000, 0), age: time.Hour}
	e := &env.Env{Config: new(config.Default()), OwnData: &owndata.Registry{}}
	e.Now = func() time.Time { return r.now }
	e.Nodes = func() ([]*risk.NodeRecord, error) { return r.nodes, nil }
	for _, name := range owndata.ControlKinds {
		e.OwnData.Register(testKind(name))
	}
	r.Guard = New(e, r)
	r.setSiblings(siblings...)
	r.age = 0
	return r
}

func (r *rig) setSiblings(names ...string) {
	r.nodes = nil
	for _, name := range names {
		r.nodes = append(r.nodes, &risk.NodeRecord{Node: idOf(name), Name: name})
	}
	if err := r.FindSiblings(); err != nil {
		r.t.Fatal(err)
	}
}

func testKind(name string) owndata.Kind {
	return owndata.Kind{
		Name: name, Files: []string{name},
		Copy:    &owndata.CopyStep{Run: func(context.Context, *risk.NodeRecord) error { return nil }},
		Save:    func() (owndata.Snapshot, error) { return owndata.Snapshot{}, nil },
		Restore: func(*owndata.Restored) (bool, error) { return true, nil },
	}
}

func idOf(name string) risk.ID { return risk.ID{name[1]} }

func (r *rig) copyFrom(name string, steps []*owndata.CopyStep) {
	for _, step := range steps {
		r.env.OwnData.RecordCopy(step, idOf(name), r.now)
	}
}

func (r *rig) wantSilent(when string, names ...string) {
	r.t.Helper()
	isMarked := !r.state.OldFrom.IsZero() && !r.now.Before(r.state.OldFrom)
	silent, isWanted := r.Status().SilentNodes, len(names) > 0
	if !slices.Equal(silent, names) || isMarked != isWanted || (r.Alarm() != nil) != isWanted {
		r.t.Errorf("%s: silent are %v, the mark is %t, and the alarm %v", when, silent, isMarked, r.Alarm())
	}
}

func TestAnswersAreMarkedWhileAnySiblingIsSilent(t *testing.T) {
	r := newRig(t, "n2", "n3")
	r.wantSilent("at the start", "n2", "n3")
	r.copyFrom("n2", r.steps)
	r.copyFrom("n3", r.steps[:1])
	r.wantSilent("after a part of a copy", "n3")
	r.copyFrom("n3", r.steps)
	r.wantSilent("after both copies")

	r.now = r.now.Add(29 * time.Second)
	r.copyFrom("n2", r.steps)
	r.wantSilent("within stale.max_age")
	r.now = r.now.Add(time.Second)
	r.wantSilent("after stale.max_age", "n3")
	if lag := r.Lag(); lag != 30*time.Second {
		t.Errorf("the lag is %v", lag)
	}
	r.setSiblings("n2")
	r.wantSilent("after the hub has removed it")
}

func TestSiblingThatJoinsHasTimeToStart(t *testing.T) {
	r := newRig(t)
	r.wantSilent("alone")
	r.setSiblings("n2")
	r.wantSilent("when it has joined")
	r.now = r.now.Add(30 * time.Second)
	r.wantSilent("after stale.max_age", "n2")
}
