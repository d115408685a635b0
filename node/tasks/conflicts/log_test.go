package conflicts

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

// testNode is one of three nodes of an institution. It gets other nodes' steps only through copyFrom.
type testNode struct {
	t   *testing.T
	log *Log
	box *inbox.Box
}

var errCutOff = status.Error(codes.Unavailable, "cut off")

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newTestNodes(t *testing.T) (a, b, c *testNode) {
	records := []*risk.NodeRecord{{Node: risk.ID{1}}, {Node: risk.ID{2}}, {Node: risk.ID{3}}}
	var nodes []*testNode
	for i, record := range records {
		clock := time.Date(2027, 1, 1, i, 0, 0, 0, time.UTC) // the clocks differ by an hour
		e := &env.Env{Config: &config.Config{Data: t.TempDir()}, ID: record.Node, Log: slog.New(slog.DiscardHandler),
			Now:    func() time.Time { return clock },
			Nodes:  func() ([]*risk.NodeRecord, error) { return records, nil },
			Dial:   func(*risk.NodeRecord) (grpc.ClientConnInterface, error) { return nil, errCutOff },
			Caller: func(context.Context) identity.Identity { return identity.Identity{Name: "li"} }}
		e.DownSiblings, e.OwnData = &owndata.NodeSet{}, &owndata.Registry{}
		box, err := inbox.Open(filepath.Join(t.TempDir(), "inbox"), e.Now)
		must(t, err)
		store := shared.New(e)
		log, err := Open(e, store, box)
		must(t, err)
		t.Cleanup(func() { must(t, errors.Join(store.Close(), box.Close())) })
		nodes = append(nodes, &testNode{t, log, box})
	}
	return nodes[0], nodes[1], nodes[2]
}

// call makes a call that sets the brake, and returns result.
func (n *testNode) call(state string, result error) {
	method := func(context.Context, string) (any, error) { return nil, result }
	_, err := record(n.t.Context(), n.log, set("brake", state), method, state)
	if !errors.Is(err, result) {
		n.t.Fatalf("got %v; want %v", err, result)
	}
}

func (n *testNode) copyFrom(other *testNode) {
	must(n.t, n.log.steps.Put(slices.Collect(other.log.steps.All())...))
}

// expectSteps compares the start of each step in the inbox with want.
func (n *testNode) expectSteps(want ...string) {
	n.t.Helper()
	var steps []string
	entries, _ := n.box.After(0, 100, nil)
	for _, e := range entries {
		for _, step := range e.Steps {
			steps = append(steps, step.What)
		}
	}
	if !slices.EqualFunc(steps, want, strings.HasPrefix) {
		n.t.Errorf("got %q; want %q", steps, want)
	}
}

func TestEveryNodeReportsStepsThatDidNotKnowEachOther(t *testing.T) {
	a, b, c := newTestNodes(t)
	a.call("off", nil)
	b.call("on", nil)
	a.copyFrom(b)
	c.copyFrom(a)
	b.copyFrom(c)
	for _, node := range []*testNode{a, b, c} {
		node.expectSteps("brake: off", "brake: on")
	}
}

func TestRestoredStepStillConflicts(t *testing.T) {
	lost, b, _ := newTestNodes(t)
	lost.call("off", nil)
	snapshot, err := lost.log.env.OwnData.Kinds()[0].Save()
	must(t, err)
	backup := &owndata.Restored{Dir: t.TempDir(), MadeAtMs: lost.log.env.Now().UnixMilli()}
	file, err := os.Create(filepath.Join(backup.Dir, snapshot.Streams[0].Name))
	must(t, err)
	must(t, errors.Join(snapshot.Streams[0].Write(file, 0), file.Close()))

	restored, _, _ := newTestNodes(t) // the same node with an empty disk
	_, err = restored.log.env.OwnData.Kinds()[0].Restore(backup)
	must(t, err)
	b.call("on", nil)
	restored.copyFrom(b)
	restored.expectSteps("brake: off", "brake: on")
}

func TestCorrectionIsNoConflict(t *testing.T) {
	a, b, _ := newTestNodes(t)
	for range 2 {
		b.call("off", nil)
		a.copyFrom(b)
		a.call("on", nil)
		b.copyFrom(a)
	}
	a.expectSteps()
	b.expectSteps()
}

func TestEqualAndRefusedStepsAreNoConflict(t *testing.T) {
	a, b, c := newTestNodes(t)
	a.call("off", nil)
	b.call("off", nil)
	c.call("on", errors.New("refused"))
	a.copyFrom(b)
	a.copyFrom(c)
	a.expectSteps()
}
