package countersync

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

const countingRules = `
name: counting
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: many, phase: in, when: payer.count_24h < 0, advice: observe, reason: {en: a, zh: 一}}
`

type emptyState struct{}

func (emptyState) Standing(uint64, risk.Kind, risk.Token) ([]risk.ListingDetail, check.ListingChecksum, error) {
	return nil, 0, nil
}

func (emptyState) Tokens(uint64, func(risk.Kind, risk.Token, check.ListingChecksum) error) error {
	return nil
}

// network holds the nodes of one institution. It needs the fake time of synctest.
type network struct {
	*testing.T
	records          []*risk.NodeRecord
	dirs             []string
	hasSavedCounters bool     // for the nodes that start from now on
	nodes            sync.Map // from risk.ID to a running *testNode
	isCut            atomic.Bool
	sent             atomic.Int64 // responses
}

type testNode struct {
	checker *check.Checker
	keeper  *Keeper
	conn    *grpc.ClientConn
	payers  atomic.Int64 // calls of onAllowed
	kill    func()
}

type service struct {
	apiv1.UnimplementedSiblingsServer
	network *network
	keeper  *Keeper // nil if the node counts no payments
}

func (s service) FollowPayments(req *apiv1.FollowPaymentsRequest, stream grpc.ServerStreamingServer[apiv1.FollowPaymentsResponse]) error {
	if s.keeper == nil {
		return errNoCounters
	}
	return s.keeper.FollowPayments(req, link{stream, s.network})
}

type link struct {
	grpc.ServerStreamingServer[apiv1.FollowPaymentsResponse]
	network *network
}

var errDown = status.Error(codes.Unavailable, "down")

func (l link) Send(resp *apiv1.FollowPaymentsResponse) error {
	if l.network.isCut.Load() {
		return errDown
	}
	l.network.sent.Add(1)
	return l.ServerStreamingServer.Send(resp)
}

func runNetwork(t *testing.T, nodes int, test func(*network)) {
	synctest.Test(t, func(t *testing.T) {
		n := &network{T: t}
		for i := range nodes {
			n.records = append(n.records, &risk.NodeRecord{Node: risk.ID{byte(1 + i)}, Institution: "bank"})
			n.dirs = append(n.dirs, t.TempDir())
		}
		test(n)
	})
}

func (n *network) dial(record *risk.NodeRecord) (grpc.ClientConnInterface, error) {
	if node, isUp := n.nodes.Load(record.Node); isUp {
		return node.(*testNode).conn, nil
	}
	return nil, errDown
}

// start starts a node without counters.
func (n *network) start(i int, countsNothing bool) *testNode {
	checker, err := check.New(check.Config{Dynamics: check.NewVelocityCounters(4096, 0, 0), MaxAge: 1000 * time.Hour})
	if err != nil {
		n.Fatal(err)
	}
	if err := checker.Reset(n.Context(), emptyState{}, check.Batch{Version: 1, Rules: []check.RuleSet{{Version: 1, Text: []byte(countingRules)}}}); err != nil {
		n.Fatal(err)
	}
	checker.MarkViewComplete(time.Now())
	node, id := &testNode{checker: checker}, n.records[i].Node
	ctx, cancel := context.WithCancel(n.Context())
	var running sync.WaitGroup
	s := service{network: n}
	if !countsNothing {
		e := &env.Env{Config: &config.Config{Data: n.dirs[i]}, ID: id, Identity: identity.Identity{Institution: "bank"}, Log: slog.New(slog.DiscardHandler), Now: time.Now, Dial: n.dial}
		e.Nodes = func() ([]*risk.NodeRecord, error) { return n.records, nil }
		loaded := func() {}
		if n.hasSavedCounters {
			loaded = checker.VelocityCounters().Restore(time.Now().UnixMilli()).Done
		}
		s.keeper = New(e, checker, func(*check.Query) { node.payers.Add(1) })
		loaded()
		node.keeper = s.keeper
		running.Go(func() { _ = s.keeper.Run(ctx) })
	}
	listener, server := bufconn.Listen(1<<20), grpc.NewServer(grpc.WaitForHandlers(true))
	apiv1.RegisterSiblingsServer(server, s)
	running.Go(func() { _ = server.Serve(listener) })
	dial := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) })
	if node.conn, err = grpc.NewClient("passthrough:///node", dial, grpc.WithTransportCredentials(insecure.NewCredentials())); err != nil {
		n.Fatal(err)
	}
	node.kill = sync.OnceFunc(func() {
		n.nodes.Delete(id)
		_ = node.conn.Close()
		server.Stop()
		cancel()
		running.Wait()
	})
	n.Cleanup(node.kill)
	n.nodes.Store(id, node)
	return node
}

// ask checks a payment, or looks the payer up if id is 0. It returns count_24h, and whether the answer
// says that the counts are incomplete.
func (n *network) ask(node *testNode, id int) (count int64, isIncomplete bool) {
	q := &check.Query{Payment: risk.Payment{TransactionID: fmt.Sprint(id), Amount: 100, Currency: "CNY", Phase: risk.PhaseIn}}
	if id == 0 {
		q.Payment = risk.Payment{Phase: risk.PhasePre, Currency: "CNY"}
	}
	q.Subjects = []check.Subject{{Kind: risk.KindCard, Role: risk.RolePayer, Asked: []risk.TokenLookup{{Kind: risk.KindCard, Token: risk.Token{1}}}}}
	var v risk.Verdict
	if err := node.checker.Check(q, &v); err != nil || v.Advice != risk.Allow {
		n.Fatalf("got %s and error %v", v.Advice, err)
	}
	facts := &q.Facts().ByRole[risk.RolePayer].Moves
	if facts.Payments != facts.Count[3] {
		n.Fatalf("the habit has %d of %d payments", facts.Payments, facts.Count[3])
	}
	return facts.Count[3], strings.Contains(fmt.Sprint(v.Reasons), "still copying velocity counters")
}

func (n *network) expect(node *testNode, wantCount int64, wantIncomplete bool) {
	n.Helper()
	if count, isIncomplete := n.ask(node, 0); count != wantCount || isIncomplete != wantIncomplete {
		n.Fatalf("got %d payments, incomplete: %t; want %d and %t", count, isIncomplete, wantCount, wantIncomplete)
	}
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestPaymentCountsOnceAtAllNodesWithinASecond(t *testing.T) {
	runNetwork(t, 3, func(n *network) {
		nodes := []*testNode{n.start(0, false), n.start(1, false), n.start(2, false)}
		pass(2 * time.Second)
		for id := 1; id <= 200; id++ { // longer than maxCallAge
			n.ask(nodes[0], id)
			n.ask(nodes[id%2], id)
			pass(time.Second / 2)
			for _, node := range nodes {
				n.expect(node, int64(id), false)
			}
		}
		if got := nodes[2].payers.Load(); got != 400 {
			t.Errorf("the brake got the payers of %d checks, want 400", got)
		}
		before := n.sent.Load()
		pass(10 * time.Minute)
		if perCall := (n.sent.Load() - before) / 6; perCall > int64(10*time.Minute/heartbeat) {
			t.Errorf("an idle node has sent %d responses in ten minutes", perCall)
		}
	})
}

func TestKilledNodeGetsEverythingBack(t *testing.T) {
	runNetwork(t, 2, func(n *network) {
		first, second := n.start(0, false), n.start(1, false)
		for id := 1; id <= 100; id++ {
			n.ask(first, id)
			pass(time.Second)
		}
		first.kill()
		pass(time.Minute)
		n.ask(second, 101)
		n.expect(second, 101, false)
		n.isCut.Store(true)
		first = n.start(0, false)
		pass(time.Minute)
		n.expect(first, 0, true)
		n.isCut.Store(false)
		pass(2 * time.Second)
		n.expect(first, 101, false)
		n.expect(second, 101, false)
	})
}

func TestNodeThatMissedMoreThanTheFeedHoldsTakesACopy(t *testing.T) {
	const payments = 5000
	runNetwork(t, 2, func(n *network) {
		first, second := n.start(0, false), n.start(1, false)
		pass(2 * time.Second)
		n.isCut.Store(true)
		for id := 1; id <= payments; id++ {
			n.ask(first, id)
		}
		pass(2 * time.Second)
		n.isCut.Store(false)
		pass(2 * time.Second)
		n.expect(second, payments, false)
	})
}

func TestNodeDoesNotWaitForASiblingThatCannotHelp(t *testing.T) {
	t.Run("it has none", func(t *testing.T) {
		runNetwork(t, 1, func(n *network) { n.expect(n.start(0, false), 0, false) })
	})
	t.Run("it counts no payments", func(t *testing.T) {
		runNetwork(t, 2, func(n *network) {
			n.start(1, true)
			node := n.start(0, false)
			pass(time.Millisecond)
			n.expect(node, 0, false)
		})
	})
	t.Run("it is down, and this node has its counters", func(t *testing.T) {
		runNetwork(t, 2, func(n *network) {
			n.hasSavedCounters = true
			node := n.start(0, false)
			pass(time.Second)
			n.expect(node, 0, false)
		})
	})
}

func TestNodeWithoutCountersWaitsUntilAPersonEndsIt(t *testing.T) {
	runNetwork(t, 2, func(n *network) {
		node := n.start(0, false)
		pass(time.Hour)
		n.expect(node, 0, true)
		if node.keeper.IsStarting() || node.keeper.Alarm() == nil {
			t.Errorf("got starting: %t and alarm %v, want a ready node with an alarm", node.keeper.IsStarting(), node.keeper.Alarm())
		}
		node.kill()
		n.hasSavedCounters = true
		node = n.start(0, false)
		pass(time.Hour)
		n.expect(node, 0, true)
		if err := os.Remove(node.keeper.owedPath()); err != nil {
			t.Fatal(err)
		}
		pass(5 * time.Second)
		n.expect(node, 0, false)
	})
}

func TestNodesWithoutCountersDoNotSatisfyEachOther(t *testing.T) {
	runNetwork(t, 3, func(n *network) {
		first, second := n.start(0, false), n.start(1, false)
		pass(time.Hour)
		n.expect(first, 0, true)
		n.expect(second, 0, true)
		n.start(2, false)
		pass(5 * time.Second)
		n.expect(first, 0, false)
		n.expect(second, 0, false)
	})
}
