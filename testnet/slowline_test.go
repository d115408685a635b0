//go:build guides

package testnet_test

import (
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem/readiness"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet"
	"github.com/risknet/risknet/testnet/sim"
)

// These tests run on fake time, so their sleeps take none.

func TestNodeCatchesUpOverASlowLine(t *testing.T) {
	for name, needsSnapshot := range map[string]bool{"entries": false, "snapshot": true} {
		t.Run(name, func(t *testing.T) {
			options := testnet.Options{Dir: t.TempDir(), Nodes: 2, Voters: 1}
			if needsSnapshot {
				options.Tune = func(c *config.Config) {
					c.Raft.TrailingLogs, c.Raft.SnapshotThreshold, c.Raft.SnapshotInterval = 1, 1, time.Second
				}
			}
			synctest.Test(t, func(t *testing.T) {
				n := startFakeTimeNetwork(t, options)
				time.Sleep(10 * time.Second)
				n.wires.Set("n1", "n2", func(f *sim.Faults) { f.BytesPerSecond, f.Delay = 300_000/8, 15*time.Millisecond })
				for range 4 {
					n.submitLargestEntry()
				}
				time.Sleep(40 * time.Second)
				n.nodes["n2"].stop()
				n.nodes["n2"] = n.startNode(n.plan.Nodes[1])
				time.Sleep(31 * time.Second)
				leader, member, seconds := n.nodes["n1"].Load(), n.nodes["n2"].Load(), 0
				for ; member.Head() != leader.Head(); seconds++ {
					if mode := member.Status().Payments.Mode; mode == readiness.ModeStale || seconds > 400 {
						t.Fatalf("after %d s, the member has the mode %s and %d of %d entries", seconds, mode, member.Head().Size, leader.Head().Size)
					}
					time.Sleep(time.Second)
				}
				if seconds == 0 || (member.ImagesReceived() > 0) != needsSnapshot {
					t.Errorf("the member needed %d s and %d snapshots, so the test proves nothing", seconds, member.ImagesReceived())
				}
			})
		})
	}
}

// submitLargestEntry submits random listings that nearly fill an entry, and that compress poorly.
func (n *fakeTimeNetwork) submitLargestEntry() {
	text := func() string {
		data := make([]byte, 370)
		_, _ = rand.Read(data)
		for i := range data {
			data[i] = '!' + data[i]%94
		}
		return string(data)
	}
	var items []risk.Item
	var bodies []risk.Body
	for size := 0; size < risk.MaxEntryBytes-risk.MaxLeafBytes && len(items) < risk.MaxItems; {
		report := client.NewReport(risk.KindDevice, time.Now())
		content := report.Body
		content.Token, content.Epoch, content.Note, content.NoteZH = risk.Token([]byte(text())), 1, text(), text()
		content.Action = risk.Deny
		content.Exit = risk.AppealInstructions{How: text(), Papers: text(), Whom: text(), Days: 7}
		data, err := content.Encode()
		if err != nil {
			n.t.Fatal(err)
		}
		body := risk.NewBody(data)
		report.Item.Op, report.Item.Kind, report.Item.Commitment = risk.ItemPublish, risk.KindDevice, body.Commit()
		items, bodies, size = append(items, report.Item), append(bodies, body), size+len(data)+len(body.Salt)
	}
	n.submit(&risk.Listings{}, items, bodies)
}

func (n *fakeTimeNetwork) submit(params risk.Params, items []risk.Item, bodies []risk.Body) {
	author, err := client.NewAuthor(n.t.Context(), n.hub)
	if err == nil {
		_, err = author.Do(n.t.Context(), params, items, bodies)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

func TestCallsWithoutALeaderDoNotGrowWithTheNetwork(t *testing.T) {
	callsBySize := map[int]int64{}
	for _, size := range []int{20, 340} {
		dir := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			n := startFakeTimeNetwork(t, testnet.Options{Dir: dir, Nodes: 2, Voters: 1})
			var calls atomic.Int64
			for i := range size - 2 {
				n.addCountingNode(i, &calls)
			}
			time.Sleep(time.Second)
			n.nodes["n1"].stop()
			n.countCalls("hub", "n1", n.plan.Nodes[0].API, &calls)
			time.Sleep(time.Minute + 123*time.Millisecond) // between two rounds
			calls.Store(0)
			time.Sleep(time.Minute)
			callsBySize[size] = calls.Load()
		})
	}
	t.Logf("calls in a minute, by the number of nodes: %v", callsBySize)
	if callsBySize[20] == 0 || callsBySize[340] > callsBySize[20] {
		t.Error("the larger network causes more calls")
	}
}

func (n *fakeTimeNetwork) addCountingNode(i int, calls *atomic.Int64) {
	name := fmt.Sprint("bank-", i)
	n.countCalls(name, name, name+":2", calls)
	n.submit(&risk.NodeRecord{
		Node: risk.ID{1, byte(i), byte(i >> 8)}, Name: name, Institution: name,
		Raft: name + ":1", API: name + ":2", HTTP: name + ":3", Suffrage: risk.NonVoter,
		LogKey: risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte{1, byte(i), byte(i >> 8)}},
	}, nil, nil)
}

// countCalls starts a server that has no messages, and refuses all other calls, as a member refuses those for the hub.
func (n *fakeTimeNetwork) countCalls(institution, name, address string, calls *atomic.Int64) {
	listener, err := n.wires.Listen(name, address)
	if err != nil {
		n.t.Fatal(err)
	}
	certificate := n.issueNodeCertificate(institution, name)
	server := grpc.NewServer(grpc.Creds(credentials.NewServerTLSFromCert(&certificate)),
		grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
			calls.Add(1)
			if method, _ := grpc.MethodFromServerStream(stream); method == apiv1.PartnerNodes_CopyMessages_FullMethodName {
				return stream.SendMsg(&apiv1.CopyMessagesResponse{})
			}
			return status.Error(codes.FailedPrecondition, "")
		}))
	go func() { _ = server.Serve(listener) }()
	n.t.Cleanup(server.Stop)
}

func (n *fakeTimeNetwork) issueNodeCertificate(institution, name string) tls.Certificate {
	cert, certErr := os.ReadFile(filepath.Join(n.plan.Dir, "ca.pem"))
	key, keyErr := os.ReadFile(filepath.Join(n.plan.Dir, "ca.key"))
	ca, err := identity.LoadAuthority(cert, key)
	if err := errors.Join(certErr, keyErr, err); err != nil {
		n.t.Fatal(err)
	}
	id := identity.Identity{Network: n.plan.Network, Institution: institution, Role: identity.RoleNode, Name: name}
	cert, key, certErr = ca.Issue(id, []string{name, "127.0.0.1"}, time.Now())
	pair, err := tls.X509KeyPair(cert, key)
	if err := errors.Join(certErr, err); err != nil {
		n.t.Fatal(err)
	}
	return pair
}
