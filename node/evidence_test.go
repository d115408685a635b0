package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/controls/brake"
	"github.com/risknet/risknet/node/controls/exceptions"
	"github.com/risknet/risknet/node/controls/losses"
	"github.com/risknet/risknet/node/controls/ownlists"
	"github.com/risknet/risknet/node/controls/ownrules"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/history/closeddays"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/node/history/imports"
	"github.com/risknet/risknet/node/history/trials"
	"github.com/risknet/risknet/node/history/usual"
	"github.com/risknet/risknet/node/replica/backups"
	"github.com/risknet/risknet/node/replica/cluster"
	"github.com/risknet/risknet/node/replica/registry"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/node/tasks/complaints"
	"github.com/risknet/risknet/node/tasks/drafts"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/node/tasks/permits"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
)

// Each time a node starts with empty data, it begins a new, numbered incarnation. At startup, a
// node calls Witness on its peers to learn what they last saw of it. In the response, Size is the
// size of the peer's ledger. Ready means that the peer is ready and its leader has a majority.

func TestDataIsUntrustedIfAPeerHasSeenNewerData(t *testing.T) {
	node := testIncarnation(2).Node
	self, later, earlier := serverID(node, 2), serverID(node, 3), serverID(node, 1)
	logEnd := logPosition{index: 100, term: 7}
	for name, tc := range map[string]struct {
		resp          *apiv1.WitnessResponse
		wantUntrusted bool
	}{
		"the peer has seen the same data":                      {&apiv1.WitnessResponse{Server: self, Term: 7, Index: 100}, false},
		"the peer has seen less data":                          {&apiv1.WitnessResponse{Server: self, Term: 7, Index: 90}, false},
		"the peer has seen more data in the same term":         {&apiv1.WitnessResponse{Server: self, Term: 7, Index: 101}, true},
		"the peer has seen a later term":                       {&apiv1.WitnessResponse{Server: self, Term: 8, Index: 50}, true},
		"the peer has seen more data in an earlier term":       {&apiv1.WitnessResponse{Server: self, Term: 6, Index: 101}, false},
		"the peer knows a later incarnation, and is ready":     {&apiv1.WitnessResponse{Server: later, Ready: true}, true},
		"the peer knows a later incarnation, but is not ready": {&apiv1.WitnessResponse{Server: later}, false},
		"the peer knows an earlier incarnation":                {&apiv1.WitnessResponse{Server: earlier, Term: 9, Index: 900, Ready: true}, false},
		"the peer has never seen the node":                     {&apiv1.WitnessResponse{Term: 9, Index: 900, Ready: true}, false},
	} {
		t.Run(name, func(t *testing.T) {
			reply := witnessReply{WitnessResponse: tc.resp}
			if err := reply.validate(*testIncarnation(2), time.Now()); err != nil {
				t.Fatal(err)
			}
			err := compareWithPeer(&reply, *testIncarnation(2), logEnd, 0)
			if _, isUntrusted := asUntrusted(err); isUntrusted != tc.wantUntrusted || (err != nil) != tc.wantUntrusted {
				t.Errorf("got error %v, want untrusted=%v", err, tc.wantUntrusted)
			}
		})
	}
}

func TestImpossibleAnswerIsRefused(t *testing.T) {
	now := time.UnixMilli(5_000_000_000)
	self := testIncarnation(2)
	for server, isPossible := range map[string]bool{
		"":                     true,
		serverID(self.Node, 1): true,
		serverID(self.Node, 2): true,
		serverID(self.Node, 5_000_000_000+3_600_000): true,
		serverID(self.Node, 5_000_000_000+3_600_001): false,
		serverID(self.Node, math.MaxUint64):          false,
		serverID(risk.ID{9}, 3):                      false,
		"garbage":                                    false,
		self.Node.String() + "+x":                    false,
	} {
		reply := &witnessReply{WitnessResponse: &apiv1.WitnessResponse{Server: server, Ready: true}}
		if err := reply.validate(*self, now); (err == nil) != isPossible {
			t.Errorf("server %q: %v; want it accepted: %v", server, err, isPossible)
		}
	}
}

// fakePeer returns a fixed response to Witness.
type fakePeer struct {
	apiv1.UnimplementedPeersServer
	resp *apiv1.WitnessResponse
}

func (s fakePeer) Witness(context.Context, *apiv1.WitnessRequest) (*apiv1.WitnessResponse, error) {
	return s.resp, nil
}

// stoppedNode is a node that is not running. Tests can add fake peers that answer its requests.
type stoppedNode struct {
	*Node
	t      testing.TB
	ca     *identity.Authority
	others []knownPeer
}

func newStoppedNode(t testing.TB) *stoppedNode {
	ca, err := identity.NewAuthority("net", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	n := &stoppedNode{Node: &Node{base: base{cfg: *createNodeDirs(t, 2), id: testIncarnation(2).Node, network: testIncarnation(2).Network,
		now: time.Now, log: slog.New(slog.DiscardHandler)}}, t: t, ca: ca}
	n.creds = n.credentials("n1")
	n.peers = newPeers(n.creds, Environment{}.withDefaults().Dial)
	t.Cleanup(n.peers.closeAll)
	n.recovery = newRecovery(&n.base, nil, nil)
	n.recovery.self = *testIncarnation(2)
	n.access, n.institution = newAccess(&n.base, nil), newOwnInstitution(&n.base)
	// These empty services can be registered, but cannot handle calls.
	n.features = features{shared: &shared.Store{}, closedDays: &closeddays.Keeper{}, cluster: &cluster.Service{}, inbox: &inbox.Keeper{}, complaints: &complaints.Service{}, trials: &trials.Service{}, paymentCounts: &usual.Keeper{},
		answers: &answers.Service{Env: n.newEnv(), Copies: copies.New(n.newEnv()), Recorder: decisions.NewRecorder(decisions.NodeIDPrefixOf(n.id), nil, 0)}, drafts: &drafts.Keeper{}, permits: &permits.Service{}, registry: &registry.Service{}, imports: &imports.Service{},
		exceptions: &exceptions.Keeper{}, identityChecks: &exceptions.IdentityChecks{}}
	n.features.backups, n.features.losses = &backups.Service{}, &losses.Keeper{}
	n.features.ownLists = &ownlists.Keeper{}
	n.rules.brake, n.rules.own = &brake.Keeper{}, &ownrules.Keeper{}
	n.features.checkService = sync.OnceValue(n.newChecks)
	return n
}

func (n *stoppedNode) credentials(name string) *identity.Credentials {
	n.t.Helper()
	cert, key, err := n.ca.Issue(identity.Identity{Network: "net", Institution: "member", Role: identity.RoleNode, Name: name}, []string{"127.0.0.1"}, time.Now())
	dir := n.t.TempDir()
	files := map[string][]byte{"ca.pem": n.ca.CertificatePEM(), "c.pem": cert, "k.pem": key}
	for file, text := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, file), text, 0o600))
	}
	creds, loadErr := LoadCredentials(filepath.Join(dir, "ca.pem"), filepath.Join(dir, "c.pem"), filepath.Join(dir, "k.pem"))
	if err := errors.Join(err, loadErr); err != nil {
		n.t.Fatal(err)
	}
	return creds
}

// addPeer starts a fake peer and adds it to the known peers. If resp is nil, calls to the peer
// fail.
func (n *stoppedNode) addPeer(name string, voter bool, resp *apiv1.WitnessResponse) {
	n.t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		n.t.Fatal(err)
	}
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(n.credentials(name).ServerTLS(apiListener))), grpc.ForceServerCodecV2(apiv1.Codec{}))
	if resp != nil {
		apiv1.RegisterPeersServer(server, fakePeer{resp: resp})
	}
	done := make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	n.t.Cleanup(func() {
		server.Stop()
		if err := <-done; err != nil {
			n.t.Error(err)
		}
	})
	n.others = append(n.others, knownPeer{Institution: "member", Name: name, API: listener.Addr().String(), Voter: voter})
	text, err := json.Marshal(n.others)
	if err := errors.Join(err, os.WriteFile(filepath.Join(n.cfg.Anchor, peersFile), text, 0o600)); err != nil {
		n.t.Fatal(err)
	}
}

// openState opens the node's anchor and an empty store.
func (n *stoppedNode) openState() {
	n.t.Helper()
	var err, openErr error
	n.recovery.anchor, err = openAnchor(n.cfg.Anchor, n.recovery.self)
	n.store, openErr = store.Open(n.t.TempDir(), store.Options{Network: n.network, Logger: n.log})
	if err := errors.Join(err, openErr); err != nil {
		n.t.Fatal(err)
	}
	if err := n.recovery.useState(n.store); err != nil {
		n.t.Fatal(err)
	}
}

// A node writes a new raft term first to the anchor, a file outside the data directory, and then to
// its data. A crash between the two writes leaves the data older than the anchor. A node with peers
// must distrust that data, but a single node must be able to start.
func TestAnchorTermAheadOfData(t *testing.T) {
	for name, tc := range map[string]struct {
		hasPeer       bool
		logEnd        logPosition
		wantUntrusted bool
	}{
		"a single node whose term is only in the anchor": {false, logPosition{index: 5, term: 1}, false},
		"a single node that has lost entries":            {false, logPosition{index: 4, term: 1}, true},
		"a node in a network with another node":          {true, logPosition{index: 5, term: 1}, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newStoppedNode(t)
			if tc.hasPeer {
				n.addPeer("n2", true, nil)
			}
			n.openState()
			defer n.store.Close()
			if err := n.recovery.anchor.advance(3, ledger.Hash{1}, 5, 2); err != nil {
				t.Fatal(err)
			}
			err := n.recovery.verifyFreshness(t.Context(), tc.logEnd)
			if _, isUntrusted := asUntrusted(err); isUntrusted != tc.wantUntrusted || (err != nil) != tc.wantUntrusted {
				t.Errorf("got error %v, want untrusted=%v", err, tc.wantUntrusted)
			}
		})
	}
}

func TestRebuildRequiresMajority(t *testing.T) {
	ready := &apiv1.WitnessResponse{Ready: true, Size: 40, Server: testIncarnation(2).raftServerID()}
	shorterLedger := &apiv1.WitnessResponse{Ready: true, Size: 39}
	notReady := &apiv1.WitnessResponse{Size: 40}
	impossibleNumber := &apiv1.WitnessResponse{Ready: true, Size: math.MaxUint64, Server: serverID(testIncarnation(2).Node, math.MaxUint64)}
	invalidServer := &apiv1.WitnessResponse{Ready: true, Size: 40, Server: "garbage"}
	hugeSizeAndTerm := &apiv1.WitnessResponse{Ready: true, Size: math.MaxUint64, Term: math.MaxUint64, Server: testIncarnation(3).raftServerID()}
	for name, tc := range map[string]struct {
		voters, nonVoters []*apiv1.WitnessResponse
		wantRebuilt       bool
	}{
		"both other voters":                                      {[]*apiv1.WitnessResponse{ready, ready}, nil, true},
		"the only other voter":                                   {[]*apiv1.WitnessResponse{ready}, nil, true},
		"three of four voters":                                   {[]*apiv1.WitnessResponse{ready, nil, ready, ready}, nil, true},
		"one of two voters, the other is down":                   {[]*apiv1.WitnessResponse{hugeSizeAndTerm, nil}, nil, false},
		"one of two voters, the other has less data":             {[]*apiv1.WitnessResponse{hugeSizeAndTerm, shorterLedger}, nil, false},
		"one of two voters, the other is not ready":              {[]*apiv1.WitnessResponse{hugeSizeAndTerm, notReady}, nil, false},
		"two of four voters":                                     {[]*apiv1.WitnessResponse{ready, nil, nil, ready}, nil, false},
		"one of two voters, and a non-voter":                     {[]*apiv1.WitnessResponse{ready, nil}, []*apiv1.WitnessResponse{ready}, false},
		"the only other voter has an invalid response":           {[]*apiv1.WitnessResponse{invalidServer}, nil, false},
		"the only other voter has an impossible incarnation":     {[]*apiv1.WitnessResponse{impossibleNumber}, nil, false},
		"two of three voters, the third has an invalid response": {[]*apiv1.WitnessResponse{invalidServer, ready, ready}, nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newStoppedNode(t)
			for i, resp := range tc.voters {
				n.addPeer(fmt.Sprintf("v%d", i+2), true, resp)
			}
			for i, resp := range tc.nonVoters {
				n.addPeer(fmt.Sprintf("o%d", i+2), false, resp)
			}
			ctx, cancel := context.WithCancel(await.Context(t))
			defer cancel()
			if !tc.wantRebuilt {
				n.recovery.log = newLoggerThatCalls(cancel, "enough") // the node has found too few voters
			}
			err := n.recovery.handleUntrusted(ctx, &untrustedError{reason: "a test", requiredLedgerSize: 40})
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				t.Fatalf("the node came to no decision: %v", err)
			}
			hasData, _ := dirHasData(n.cfg.Data)
			if (err == nil) != tc.wantRebuilt || hasData == tc.wantRebuilt {
				t.Errorf("new incarnation: %v (%v), data kept: %v; want a new incarnation: %v", err == nil, err, hasData, tc.wantRebuilt)
			}
			if limit := uint64(time.Now().Add(2 * time.Hour).UnixMilli()); n.recovery.self.Number > limit {
				t.Errorf("got incarnation number %d, want a timestamp at most two hours ahead", n.recovery.self.Number)
			}
		})
	}
}

// newLoggerThatCalls returns a logger that calls onKey for each line with this key.
func newLoggerThatCalls(onKey func(), key string) *slog.Logger {
	watch := func(_ []string, attr slog.Attr) slog.Attr {
		if attr.Key == key {
			onKey()
		}
		return attr
	}
	return slog.New(slog.NewTextHandler(io.Discard, &slog.HandlerOptions{ReplaceAttr: watch}))
}

// Impossible responses are ignored. A plausible response with a later term makes the data
// untrusted.
func TestVerifyFreshnessIgnoresInvalidResponses(t *testing.T) {
	for name, tc := range map[string]struct {
		resp          *apiv1.WitnessResponse
		wantUntrusted bool
	}{
		"an invalid server id":      {&apiv1.WitnessResponse{Server: "garbage", Ready: true, Term: 9}, false},
		"the id of another node":    {&apiv1.WitnessResponse{Server: serverID(risk.ID{9}, 7), Ready: true, Term: 9}, false},
		"an impossible incarnation": {&apiv1.WitnessResponse{Server: serverID(testIncarnation(2).Node, math.MaxUint64), Ready: true, Term: 9}, false},
		"a later term":              {&apiv1.WitnessResponse{Server: testIncarnation(2).raftServerID(), Ready: true, Term: 9}, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newStoppedNode(t)
			n.addPeer("n2", true, tc.resp)
			n.openState()
			defer n.store.Close()
			err := n.recovery.verifyFreshness(t.Context(), logPosition{index: 5, term: 3})
			if _, isUntrusted := asUntrusted(err); isUntrusted != tc.wantUntrusted || (err != nil) != tc.wantUntrusted {
				t.Errorf("got error %v, want untrusted=%v", err, tc.wantUntrusted)
			}
		})
	}
}

// A node counts once, even if it answers at several addresses.
func TestPeerWithSeveralAddressesCountsOnce(t *testing.T) {
	n := newStoppedNode(t)
	resp := &apiv1.WitnessResponse{Ready: true, Size: 40}
	n.addPeer("n2", true, resp)
	n.addPeer("n2", true, resp)
	n.others[0].Name = "n3" // n2 answers at this address too
	n.addPeer("n4", true, nil)
	evidence, err := n.recovery.queryPeers(t.Context(), n.recovery.peerDirectory.addresses())
	if ready, needed := n.recovery.rebuildSources(evidence, 40); err != nil || len(ready) != 1 || needed != 2 {
		t.Errorf("ready %v, needed %d, %v; want only n2, and 2 needed", ready, needed, err)
	}
}
