package cluster

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// fakeNode is a connection to a node that reports the given ledger size. A size of zero means that
// the node is down.
type fakeNode struct {
	grpc.ClientConnInterface
	size uint64
}

func (n fakeNode) Invoke(_ context.Context, _ string, _, reply any, _ ...grpc.CallOption) error {
	if n.size == 0 {
		return status.Error(codes.Unavailable, "connection refused")
	}
	proto.Merge(reply.(proto.Message), &apiv1.NodeStatusResponse{Role: "follower", Size: n.size})
	return nil
}

func TestStatusListsAllNodes(t *testing.T) {
	chain := ledgertest.New(t)
	var err error
	if chain.Store, err = store.Open(t.TempDir(), store.Options{Logger: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := chain.Store.Close(); err != nil {
			t.Error(err)
		}
	})
	chain.CreateNetwork([32]byte{1}) // founds a new network
	sizes := map[string]uint64{"behind": 7, "down": 0}
	for i, name := range []string{"self", "behind", "down"} {
		chain.Apply(chain.Hub, &risk.NodeRecord{Node: risk.ID{byte(i + 1)}, Name: name, Institution: "hub", Raft: name + ":1", API: name + ":2", HTTP: name + ":3",
			Suffrage: risk.Voter, LogKey: chain.Hub.Public(0)}, nil, nil)
	}
	e := &env.Env{Config: &config.Config{Data: t.TempDir()}, ID: risk.ID{1}, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return chain.At },
		Dial: func(to *risk.NodeRecord) (grpc.ClientConnInterface, error) {
			return fakeNode{size: sizes[to.Name]}, nil
		}}
	s := New(e, chain.Store, func(context.Context, *apiv1.NodeStatusRequest) *apiv1.NodeStatusResponse {
		return &apiv1.NodeStatusResponse{Role: "leader", Size: 9}
	})
	got, err := s.Status(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]*apiv1.StatusRow{"self": {Role: "leader", Size: 9}, "behind": {Role: "follower", Size: 7, Lag: 2}, "down": {Role: "down", Lag: 9}}
	if len(got.Rows) != len(want) {
		t.Fatalf("got %d rows, want %d", len(got.Rows), len(want))
	}
	for _, row := range got.Rows {
		if wantRow := want[row.Name]; row.Role != wantRow.Role || row.Size != wantRow.Size || row.Lag != wantRow.Lag {
			t.Errorf("%s: got role %s, size %d, lag %d; want %s, %d, %d", row.Name, row.Role, row.Size, row.Lag, wantRow.Role, wantRow.Size, wantRow.Lag)
		}
	}
	// The test network's hub needs all of its signing keys for a command, so it cannot afford to
	// lose a key. The status must warn about that.
	if len(got.Warnings) != 1 || !strings.Contains(got.Warnings[0], "Add a spare key") {
		t.Errorf("got warnings %q, want one about a spare key", got.Warnings)
	}
}
