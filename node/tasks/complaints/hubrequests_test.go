package complaints

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
)

var hubID = risk.ID{1}

type fakeState struct{ State }

func (fakeState) Network() (*risk.Network, error) { return &risk.Network{Hub: hubID}, nil }

// fakeInbox stores entries by id.
type fakeInbox map[string]*apiv1.InboxEntry

func (i fakeInbox) Put(id string, change func(*apiv1.InboxEntry) bool) error {
	i[id] = &apiv1.InboxEntry{Id: id}
	change(i[id])
	return nil
}
func (fakeInbox) RecordForwardedComplaints([]string, []string) error       { return nil }
func (fakeInbox) RecordProductRequest(string, string) error                { return nil }
func (fakeInbox) ForwardedComplaints() (map[risk.ID]bool, map[string]bool) { return nil, nil }

// testNetwork has one node for each institution.
type testNetwork struct {
	*testing.T
	nodes       map[string]*Service
	hangingNode string

	mu        sync.Mutex
	receivers []string // institutions that received the encrypted request
}

func newTestNetwork(t *testing.T, institutions ...string) *testNetwork {
	network := &testNetwork{T: t, nodes: map[string]*Service{}}
	var records []*risk.NodeRecord
	for i, institution := range institutions {
		records = append(records, &risk.NodeRecord{Node: risk.ID{byte(i + 1)}, Institution: institution, Name: "n" + fmt.Sprint(i+1)})
	}
	for _, record := range records {
		cfg := &config.Config{Name: record.Name, Data: t.TempDir(), Reporter: risk.ID{9}.String()}
		if record.Institution == "hub" {
			cfg.Reporter = hubID.String()
		}
		network.startNode(&env.Env{Config: cfg, ID: record.Node, Identity: identity.Identity{Institution: record.Institution}, Log: slog.New(slog.DiscardHandler), Now: time.Now,
			Nodes: func() ([]*risk.NodeRecord, error) { return records, nil },
			Dial: func(to *risk.NodeRecord) (grpc.ClientConnInterface, error) {
				return testConn{network, to.Institution}, nil
			},
			Caller: func(context.Context) identity.Identity { return identity.Identity{Institution: "member-1"} }})
	}
	return network
}

func (network *testNetwork) startNode(e *env.Env) {
	network.Helper()
	records := shared.New(e)
	s, err := New(e, records, fakeState{}, nil, fakeInbox{})
	if err != nil {
		network.Fatal(err)
	}
	network.Cleanup(func() { _ = records.Close() })
	network.nodes[e.Institution()] = s
}

// testConn is a connection to the node of an institution.
type testConn struct {
	*testNetwork
	institution string
}

func (c testConn) Invoke(ctx context.Context, _ string, in, resp any, _ ...grpc.CallOption) error {
	if c.institution == c.hangingNode {
		<-ctx.Done()
		return status.FromContextError(ctx.Err()).Err()
	}
	req := in.(*apiv1.PassToHubRequest)
	if len(req.Sealed) > 0 {
		c.mu.Lock()
		c.receivers = append(c.receivers, c.institution)
		c.mu.Unlock()
	}
	reply, err := c.nodes[c.institution].KeepForHub(ctx, req)
	if err == nil {
		resp.(*apiv1.PassToHubResponse).Node = reply.Node
	}
	return err
}

func (testConn) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	return nil, status.Error(codes.Unimplemented, "this node does not stream")
}

// Only a hub node may receive the encrypted request, and an unresponsive node must not delay it.
func TestOnlyHubGetsRequest(t *testing.T) {
	network := newTestNetwork(t, "member-1", "member-2", "member-3", "hub")
	network.hangingNode = "member-2"
	start := time.Now()
	for _, topic := range []string{"", topicPermit} {
		resp, err := network.nodes["member-1"].PassToHub(t.Context(), &apiv1.PassToHubRequest{Sealed: []byte("sealed" + topic), About: topic})
		if err != nil || resp.Node != "n4" {
			t.Fatalf("got %v, %v; want node n4", resp, err)
		}
	}
	if elapsed := time.Since(start); elapsed >= sendTimeout {
		t.Errorf("a node that hangs delayed the requests by %s", elapsed)
	}
	if !slices.Equal(network.receivers, []string{"hub", "hub"}) {
		t.Errorf("got receivers %q, want only the hub", network.receivers)
	}
	// PassedToHub lists the requests that the hub has received.
	resp, err := network.nodes["hub"].PassedToHub(t.Context(), &apiv1.PassedToHubRequest{})
	if err != nil || len(resp.Passed) != 1 || string(resp.Passed[0].Sealed) != "sealed" || resp.Passed[0].Institution != "member-1" {
		t.Errorf("got %v, %v; want the complaint from member-1", resp, err)
	}
	// The inbox has one entry per topic. "products_asked" is the entry for topicPermit.
	if got := slices.Sorted(maps.Keys(network.nodes["hub"].inbox.(fakeInbox))); !slices.Equal(got, []string{"complaints_passed", "products_asked"}) {
		t.Errorf("got inbox entries %q, want complaints_passed and products_asked", got)
	}
}

func TestPassToHubFailsWithoutHubNode(t *testing.T) {
	network := newTestNetwork(t, "member-1", "member-2")
	_, err := network.nodes["member-1"].PassToHub(t.Context(), &apiv1.PassToHubRequest{Sealed: []byte("sealed")})
	if status.Code(err) != codes.FailedPrecondition || !strings.Contains(err.Error(), `set "reporter" in node.yaml`) || len(network.receivers) != 0 {
		t.Errorf("got error %v and receivers %q, want FailedPrecondition and no receivers", err, network.receivers)
	}
}

// An earlier release stored one file per request. Such requests must be returned until the hub
// drops them.
func TestLegacyRequestFilesAreMigrated(t *testing.T) {
	network := newTestNetwork(t, "hub")
	hub := network.nodes["hub"]
	dir, id := filepath.Join(hub.Config.Data, "complaints"), risk.Hash{7}.String()
	data, err := (&apiv1.PassedComplaints{Id: id, Institution: "member-1", AtMs: 5, Sealed: []byte("sealed")}).MarshalVT()
	if err = errors.Join(err, os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, id), data, 0o600), os.WriteFile(filepath.Join(dir, id+".new"), data[:9], 0o600)); err != nil {
		t.Fatal(err)
	}
	network.startNode(hub.Env)
	hub = network.nodes["hub"]
	if resp, err := hub.PassedToHub(t.Context(), &apiv1.PassedToHubRequest{}); err != nil || len(resp.Passed) != 1 || resp.Passed[0].Id != id {
		t.Fatalf("got %v, %v; want the migrated request", resp, err)
	}
	if resp, err := hub.PassedToHub(t.Context(), &apiv1.PassedToHubRequest{Drop: []string{id, "../../anchor"}}); err != nil || len(resp.Passed) != 0 {
		t.Errorf("got %v, %v; want no requests", resp, err)
	}
}

func TestInboxEntryClosesWithTheLastRequestOfItsTopic(t *testing.T) {
	hub := newTestNetwork(t, "hub").nodes["hub"]
	for _, request := range []*apiv1.PassToHubRequest{
		{Sealed: []byte("first")}, {Sealed: []byte("second")}, {Sealed: []byte("product"), About: topicPermit},
	} {
		if _, err := hub.KeepForHub(t.Context(), request); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		topic, entry, wantState string
	}{{"", "complaints_passed", ""}, {"", "complaints_passed", "done"}, {topicPermit, "products_asked", "done"}} {
		pending, err := hub.PassedToHub(t.Context(), &apiv1.PassedToHubRequest{About: step.topic})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := hub.PassedToHub(t.Context(), &apiv1.PassedToHubRequest{About: step.topic, Drop: []string{pending.Passed[0].Id}}); err != nil {
			t.Fatal(err)
		}
		if got := hub.inbox.(fakeInbox)[step.entry].State; got != step.wantState {
			t.Errorf("%s, after handling one of %d requests: got state %q, want %q", step.entry, len(pending.Passed), got, step.wantState)
		}
	}
}
