package usual

import (
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// testNetwork is a ledger with one node per institution and a fake clock.
type testNetwork struct {
	*testing.T
	*ledgertest.Ledger
	nodes    []*testNode
	messages []string
}

type testNode struct {
	*Keeper
	network *testNetwork
	env     *env.Env
	author  ledgertest.Author
	inbox   *inbox.Box
	store   *shared.Store
}

func newTestNetwork(t *testing.T) (network *testNetwork, hub, wallet, acquirer *testNode) {
	network = &testNetwork{T: t, Ledger: ledgertest.New(t)}
	var err error
	if network.Store, err = store.Open(t.TempDir(), store.Options{Logger: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	network.CreateNetwork([32]byte{1}) // founds the network
	t.Cleanup(func() {
		for _, node := range network.nodes {
			node.stop()
		}
		if err := network.Store.Close(); err != nil {
			t.Error(err)
		}
	})
	return network, network.addNode("hub", network.Hub), network.addNode("wallet", network.Members[0]), network.addNode("acquirer", network.Members[1])
}

func (network *testNetwork) addNode(name string, author ledgertest.Author) *testNode {
	settings := config.Default()
	settings.Data, settings.Reporter = network.TempDir(), author.ID.String()
	node := &testNode{network: network, author: author}
	node.env = &env.Env{Config: &settings, ID: author.ID, Identity: identity.Identity{Institution: name}, Log: slog.New(slog.DiscardHandler),
		Now: func() time.Time { return network.At }, Caller: func(ctx context.Context) identity.Identity { return ctx.Value(callerKey{}).(identity.Identity) },
		Nodes: func() (nodes []*risk.NodeRecord, err error) {
			for _, other := range network.nodes {
				nodes = append(nodes, &risk.NodeRecord{Node: other.env.ID, Name: other.env.Institution(), Institution: other.env.Institution()})
			}
			return nodes, nil
		},
		Dial: func(to *risk.NodeRecord) (grpc.ClientConnInterface, error) {
			return &testConn{network, name, to.Name}, nil
		}}
	node.start()
	network.nodes = append(network.nodes, node)
	return node
}

// start opens the node's files, as after a restart.
func (node *testNode) start() {
	node.store = shared.New(node.env)
	var err error
	if node.inbox, err = inbox.Open(node.env.Config.Data+"/inbox", node.env.Now); err != nil {
		node.network.Fatal(err)
	}
	if node.Keeper, err = New(node.env, node.store, node.network.Store, func() uint64 { return node.network.Store.Head().Size }, node.inbox, func() risk.ID { return node.author.ID }); err != nil {
		node.network.Fatal(err)
	}
}

func (node *testNode) stop() {
	if err := node.store.Close(); err != nil {
		node.network.Error(err)
	}
	if err := node.inbox.Close(); err != nil {
		node.network.Error(err)
	}
}

type callerKey struct{}

// testConn is an in-memory connection between two nodes that records all messages.
type testConn struct {
	network  *testNetwork
	from, to string
}

func (c *testConn) Invoke(ctx context.Context, method string, args, reply any, _ ...grpc.CallOption) error {
	for _, node := range c.network.nodes {
		if node.env.Institution() != c.to || node.Keeper == nil {
			continue
		}
		resp, err := node.ExchangeHints(context.WithValue(ctx, callerKey{}, identity.Identity{Institution: c.from, Role: identity.RoleNode}), args.(*apiv1.ExchangeHintsRequest))
		c.network.recordMessage(c.from, c.to, args.(proto.Message))
		c.network.recordMessage(c.to, c.from, resp)
		if err == nil {
			proto.Merge(reply.(proto.Message), resp)
		}
		return err
	}
	return status.Error(codes.Unavailable, "is down")
}

// recordMessage records a message as text, replacing reporter IDs with institution names. It skips
// empty and duplicate messages.
func (network *testNetwork) recordMessage(from, to string, message proto.Message) {
	text := strings.Join(strings.Fields(protojson.Format(message)), "")
	for _, node := range network.nodes {
		text = strings.ReplaceAll(text, node.author.ID.String(), node.env.Institution())
	}
	if text = fmt.Sprintf("%s to %s: %s", from, to, text); strings.Contains(text, `"`) && !slices.Contains(network.messages, text) {
		network.messages = append(network.messages, text)
	}
}

func (c *testConn) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	return nil, status.Error(codes.Unimplemented, "no stream is needed")
}

// answerPayments simulates passed and stopped payments. Each stopped payment has a different payee.
// The reasons are assigned round-robin.
func (node *testNode) answerPayments(passed, stopped int, reasons ...risk.Reason) {
	node.network.Helper()
	node.answerPaymentsFor(node.env.Institution(), passed, stopped, reasons...)
}

func (node *testNode) answerPaymentsFor(institution string, passed, stopped int, reasons ...risk.Reason) {
	node.network.Helper()
	node.Count(institution, &[risk.Deny + 1]uint32{risk.Allow: uint32(passed), risk.Deny: uint32(stopped)}, &[risk.Deny + 1]uint32{})
	for i := range stopped {
		token := risk.Token{}
		binary.LittleEndian.PutUint64(token[:], uint64(i+1))
		v := &risk.Verdict{Advice: risk.Deny, Reasons: []risk.Reason{{Rule: "old", Advice: risk.Deny}}}
		if len(reasons) > 0 {
			v.Reasons = []risk.Reason{reasons[i%len(reasons)]}
		}
		node.RecordStoppedPayment(&check.Query{Institution: institution, Subjects: []check.Subject{{Kind: risk.KindMerchant, Role: risk.RolePayee, Asked: []risk.TokenLookup{{Kind: risk.KindMerchant, Token: token}}}}}, v)
	}
	node.collectCounts()
	if err := node.saveAndCompare(); err != nil {
		node.network.Fatal(err)
	}
}

// answerHours simulates n identical hours and advances the clock.
func (node *testNode) answerHours(n, passed, stopped int) {
	node.network.Helper()
	for range n {
		node.answerPayments(passed, stopped)
		node.network.At = node.network.At.Add(time.Hour)
	}
}

// importPhones blacklists the given number of phones, 100 per command, and returns the first
// listing's ID.
func (network *testNetwork) importPhones(node *testNode, listings int) (first risk.ListingID) {
	network.Helper()
	for i := 0; i < listings; i += 100 {
		phones := make([]risk.Token, min(100, listings-i))
		for j := range phones {
			binary.LittleEndian.PutUint64(phones[j][:], network.Store.Head().Size<<32+uint64(j)+1)
		}
		id := network.Report(node.author, 1, phones...)
		if i == 0 {
			first = id
		}
		network.At = network.At.Add(time.Second)
	}
	return first
}

// closeEntries closes all inbox entries, as undoing the import would.
func (node *testNode) closeEntries() {
	node.network.Helper()
	entries, _ := node.inbox.After(0, 100, nil)
	for _, entry := range entries {
		if err := node.inbox.Put(entry.Id, func(e *apiv1.InboxEntry) bool {
			e.State, e.Reason = inbox.StateDone, inbox.ReasonUndone
			return false
		}); err != nil {
			node.network.Fatal(err)
		}
	}
}

// expectStoppedPaymentsEntry checks the inbox entry about stopped payments: its start time, its state, and
// the blacklist import that it blames.
func (node *testNode) expectStoppedPaymentsEntry(wantStart, want string) {
	node.network.Helper()
	e := node.inbox.Get(stoppedEntryID)
	if e == nil {
		node.network.Fatal("there is no entry")
	}
	reporter := ""
	for _, other := range node.network.nodes {
		if e.Reporter == other.author.ID.String() {
			reporter = other.env.Institution()
		}
	}
	got := fmt.Sprintf("%s, %d listings of %s in [%d, %d)", e.State, e.Count, reporter, e.UndoFrom, e.UndoTo)
	if start := time.UnixMilli(e.SinceMs).UTC().Format("15:04"); got != want || start != wantStart || e.Share < 3*e.UsualShare {
		node.network.Errorf("%s since %s, %d -> %d; want %s since %s", got, start, e.UsualShare, e.Share, want, wantStart)
	}
}

// wantEntries compares the node's inbox entries with want. An entry's kind is in e.What. Of every
// ten stopped payments, e.Tenths have the reported cause.
func (node *testNode) wantEntries(want ...string) {
	node.network.Helper()
	entries, _ := node.inbox.After(0, 100, nil)
	var got []string
	for _, e := range entries {
		text := fmt.Sprintf("%s %s: %d -> %d since %s, %s %d", e.What, e.State, e.UsualShare, e.Share, time.UnixMilli(e.SinceMs).UTC().Format("15:04"), e.Reason, e.Tenths)
		if e.What == "listings_doubted" {
			text = fmt.Sprintf("%s %s", e.What, e.State)
		}
		if e.Count > 0 {
			text += fmt.Sprintf(", %d listings", e.Count)
		}
		for _, other := range node.network.nodes {
			if e.Reporter == other.author.ID.String() {
				text += " of " + other.env.Institution()
			}
		}
		if e.UndoTo > 0 {
			text += fmt.Sprintf(" in [%d, %d)", e.UndoFrom, e.UndoTo)
		}
		got = append(got, text)
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		node.network.Errorf("%s has\n\t%s\nwant\n\t%s", node.env.Institution(), strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

// exchangeAllHints makes each node exchange hints with the hub. A hint is a notice that a blacklist
// import stops unusually many payments.
func (network *testNetwork) exchangeAllHints() {
	network.Helper()
	for range 2 {
		for _, node := range network.nodes {
			if err := node.exchangeOnce(network.Context()); err != nil {
				network.Errorf("%s: %v", node.env.Institution(), err)
			}
		}
	}
}
