package audit

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// testMessages is a test network with one wallet node and two acquirer nodes, and the messages
// stored on each node.
type testMessages struct {
	*testLedger
	keepDir     string
	requestTime int64                           // when the hold was requested, in Unix milliseconds
	messages    map[string][]*apiv1.KeptMessage // messages by the address of their node
	onRead      func(address string)            // called before a node answers
	nodeErrors  map[string]error                // errors of the nodes that do not answer
}

var testHoldID = strings.Repeat("a1", partner.IDBytes)

func newTestMessages(t *testing.T) *testMessages {
	t.Helper()
	l := &testMessages{testLedger: newTestLedger(t), keepDir: t.TempDir(), requestTime: time.Now().UnixMilli() - 60_000, messages: map[string][]*apiv1.KeptMessage{}, nodeErrors: map[string]error{}, onRead: func(string) {}}
	l.now = l.requestTime - 600_000
	l.addNode("w1", "wallet")
	l.addNode("a1", "acquirer")
	l.addNode("a2", "acquirer")
	return l
}

func (l *testMessages) addNode(name, institution string) {
	l.t.Helper()
	l.propose(hubID, &risk.NodeRecord{Node: nodeID(name), Name: name, Institution: institution, Raft: name + ":1", API: name + ":2", HTTP: name + ":3",
		Suffrage: risk.NonVoter, LogKey: publicKeyOf(testKey(name))}, nil, nil, l.hub[:]...)
	l.apply()
}

func (l *testMessages) removeNode(name string) {
	l.t.Helper()
	l.propose(hubID, &risk.RemoveNode{Node: nodeID(name)}, nil, nil, l.hub[:]...)
	l.apply()
}

func nodeID(name string) (id risk.ID) {
	copy(id[:], name)
	return id
}

func (l *testMessages) signer(node string) ledger.Signer {
	l.t.Helper()
	s, err := ledger.NewSigner(testOrigin, testKey(node))
	l.must(err)
	return s
}

// signMessage returns m, signed by the sending node. If receiver is not empty, that node signs a
// receipt one second later.
func (l *testMessages) signMessage(sender, receiver string, m *apiv1.PartnerMessage) *apiv1.KeptMessage {
	l.t.Helper()
	if m.About == "" {
		m.About = testHoldID
	}
	data, err := m.MarshalVT()
	l.must(err)
	hash := sha256.Sum256(data)
	stored := &apiv1.KeptMessage{Signed: &apiv1.SignedMessage{Message: data, Node: nodeID(sender).String()}}
	stored.Signed.Signature, err = ledger.SignMessage(hash, l.signer(sender))
	l.must(err)
	if receiver != "" {
		stored.Receipt = &apiv1.MessageReceipt{Hash: hash[:], Node: nodeID(receiver).String(), AtMs: m.AtMs + 1000}
		stored.Receipt.Signature, err = ledger.SignReceipt(hash, stored.Receipt.AtMs, l.signer(receiver))
		l.must(err)
	}
	return stored
}

// holdMessages returns three messages about a hold (a delayed payout): the request, the
// confirmation, and the notice that the money was returned.
func (l *testMessages) holdMessages() (requestMessage, heldMessage, returnedMessage *apiv1.KeptMessage) {
	l.t.Helper()
	requestMessage = l.signMessage("w1", "a1", &apiv1.PartnerMessage{From: "wallet", To: "acquirer", What: partner.Ask, AtMs: l.requestTime, Orders: []string{"T-1"}, Amount: 50000, Currency: "CNY", Code: 12, Hours: 72})
	heldMessage = l.signMessage("a1", "w1", &apiv1.PartnerMessage{From: "acquirer", To: "wallet", What: partner.Held, AtMs: l.requestTime + 2000, Amount: 50000, OrderAmount: 50000, PaidBy: "wallet", UntilMs: l.requestTime + 3_600_000})
	returnedMessage = l.signMessage("a1", "w1", &apiv1.PartnerMessage{From: "acquirer", To: "wallet", What: partner.Returned, AtMs: l.requestTime + 4000})
	return requestMessage, heldMessage, returnedMessage
}

func (l *testMessages) readNode(_ context.Context, address, threadID string, yield func(*apiv1.KeptMessage)) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.onRead(address)
	for _, stored := range l.messages[address] {
		if threadID == "" || decodeUnverified(stored).About == threadID {
			yield(stored)
		}
	}
	return l.nodeErrors[address]
}

func (l *testMessages) readNodeDirectory() *NodeDirectory {
	l.t.Helper()
	s, err := ReadNodeDirectory(l.t.Context(), l.log(), Options{Network: l.id, Keep: l.keepDir})
	l.must(err)
	return s
}

// readBoth reads the messages of both institutions, beginning with the wallet.
func (l *testMessages) readBoth() []*Correspondence {
	l.t.Helper()
	s := l.readNodeDirectory()
	e, err := s.ReadBothSides(l.t.Context(), "w1:2", "", l.readNode)
	l.must(err)
	return s.GroupMessages(e)
}

// listFaults describes the missing messages and the messages with a bad signature.
func listFaults(c *Correspondence) (faults []string) {
	for _, m := range c.Messages {
		if m.MissingAt != "" {
			faults = append(faults, m.What+" is missing at "+m.MissingAt)
		}
		if m.Err != nil {
			faults = append(faults, m.What+" is wrong")
		}
	}
	return faults
}

func TestGroupMessagesFindsMissingCopies(t *testing.T) {
	fixture := newTestMessages(t)
	requestMessage, heldMessage, returnedMessage := fixture.holdMessages()
	undelivered := fixture.signMessage("a1", "", decodeUnverified(returnedMessage))
	badlySigned := fixture.signMessage("a1", "w1", decodeUnverified(returnedMessage))
	badlySigned.Signed.Signature = heldMessage.Signed.Signature
	type copies = []*apiv1.KeptMessage
	for name, c := range map[string]struct {
		wallet, acquirer1, acquirer2 copies
		down                         []string
		lateMessages                 copies // reach the wallet while the audit reads the acquirer
		want, state                  string
	}{
		"both institutions have all messages":           {wallet: copies{requestMessage, heldMessage, returnedMessage}, acquirer1: copies{requestMessage, heldMessage, returnedMessage}, state: partner.Returned},
		"the receiver lacks a message with a receipt":   {wallet: copies{requestMessage, heldMessage}, acquirer1: copies{requestMessage, heldMessage, returnedMessage}, state: partner.Returned, want: "returned is missing at wallet"},
		"the sender lacks its own message":              {wallet: copies{requestMessage, heldMessage, returnedMessage}, acquirer1: copies{requestMessage, heldMessage}, state: partner.Returned, want: "returned is missing at acquirer"},
		"the wallet lacks its request":                  {wallet: copies{heldMessage, returnedMessage}, acquirer1: copies{requestMessage, heldMessage, returnedMessage}, state: partner.Returned, want: "ask is missing at wallet"},
		"the acquirer lacks all messages":               {wallet: copies{requestMessage, heldMessage}, state: partner.Held, want: "ask is missing at acquirer, held is missing at acquirer"},
		"an answer is not delivered yet":                {wallet: copies{requestMessage, heldMessage}, acquirer1: copies{requestMessage, heldMessage, undelivered}, state: partner.Returned},
		"only the second node has the answers":          {wallet: copies{requestMessage, heldMessage, returnedMessage}, acquirer1: copies{requestMessage}, acquirer2: copies{heldMessage, returnedMessage}, state: partner.Returned},
		"only the second node has the last message":     {wallet: copies{requestMessage, heldMessage}, acquirer1: copies{requestMessage, heldMessage}, acquirer2: copies{requestMessage, heldMessage, returnedMessage}, state: partner.Returned, want: "returned is missing at wallet"},
		"only the first node has the last message":      {wallet: copies{requestMessage, heldMessage}, acquirer1: copies{requestMessage, heldMessage, returnedMessage}, acquirer2: copies{requestMessage, heldMessage}, state: partner.Returned, want: "returned is missing at wallet"},
		"one of two nodes is down":                      {wallet: copies{requestMessage, heldMessage}, acquirer2: copies{requestMessage, heldMessage, returnedMessage}, down: []string{"a1:2"}, state: partner.Returned, want: "returned is missing at wallet"},
		"a message came while the acquirer was read":    {wallet: copies{requestMessage}, acquirer1: copies{requestMessage, heldMessage}, lateMessages: copies{heldMessage}, state: partner.Held},
		"no node of the acquirer answers":               {wallet: copies{requestMessage, heldMessage}, down: []string{"a1:2", "a2:2"}, state: partner.Held, want: "acquirer was not asked"},
		"one copy has the signature of another message": {wallet: copies{requestMessage, heldMessage, returnedMessage}, acquirer1: copies{requestMessage, heldMessage, badlySigned}, state: partner.Returned, want: "returned is wrong"},
	} {
		t.Run(name, func(t *testing.T) {
			l := *fixture
			l.t, l.nodeErrors = t, map[string]error{}
			l.messages = map[string][]*apiv1.KeptMessage{"w1:2": c.wallet, "a1:2": c.acquirer1, "a2:2": c.acquirer2}
			for _, node := range c.down {
				l.nodeErrors[node] = errors.New("does not answer")
			}
			l.onRead = func(address string) {
				if address == "a1:2" {
					l.messages["w1:2"] = append(l.messages["w1:2"], c.lateMessages...)
				}
			}
			threads := l.readBoth()
			if len(threads) != 1 || threads[0].Hold == nil || threads[0].Hold.State != c.state {
				t.Fatalf("got %d threads: %+v; want one hold in state %s", len(threads), threads, c.state)
			}
			got := listFaults(threads[0])
			for _, institution := range threads[0].NotAsked { // none of their nodes answered
				got = append(got, institution+" was not asked")
			}
			if text := strings.Join(got, ", "); text != c.want {
				t.Errorf("got faults %q, want %q", text, c.want)
			}
		})
	}
}

func TestMessagesMayBeDeletedAfter180Days(t *testing.T) {
	l := newTestMessages(t)
	l.requestTime -= partner.Retention.Milliseconds()
	requestMessage, heldMessage, returnedMessage := l.holdMessages()
	l.messages["w1:2"] = []*apiv1.KeptMessage{requestMessage, heldMessage, returnedMessage}
	if got := listFaults(l.readBoth()[0]); len(got) != 0 {
		t.Errorf("got faults %q, want none", got)
	}
}

func TestHoldWithoutItsRequestIsFound(t *testing.T) {
	l := newTestMessages(t)
	_, heldMessage, returnedMessage := l.holdMessages()
	l.messages["w1:2"] = []*apiv1.KeptMessage{heldMessage, returnedMessage}
	l.nodeErrors["a1:2"], l.nodeErrors["a2:2"] = errors.New("down"), errors.New("down")
	c := l.readBoth()[0]
	if from, to := c.Parties(); c.HasOpeningMessage() || c.IsWarning() || from != "wallet" || to != "acquirer" {
		t.Errorf("got a hold from %s to %s, HasOpeningMessage %v; want wallet, acquirer, false", from, to, c.HasOpeningMessage())
	}
	if !c.MayBeAbout("T-1") {
		t.Error("MayBeAbout returned false although the request is missing")
	}
}

func TestSavedNodeDirectoryIncludesRemovedNodes(t *testing.T) {
	for name, change := range map[string]func(file string) error{
		"the saved nodes are complete": func(string) error { return nil },
		"the file is missing":          os.Remove,
		"the file is damaged":          func(file string) error { return os.WriteFile(file, []byte("0\n{}"), 0o600) },
		"the file belongs to another ledger": func(file string) error {
			return (&NodeDirectory{Size: 3, Root: []byte("another")}).save(filepath.Dir(file))
		},
		"the file belongs to another, longer ledger": func(file string) error {
			return (&NodeDirectory{Size: 999, Root: []byte("another")}).save(filepath.Dir(file))
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestMessages(t)
			requestMessage, heldMessage, _ := l.holdMessages()
			l.now = l.requestTime + 3000
			l.removeNode("a1")
			l.readNodeDirectory()
			l.must(change(filepath.Join(l.keepDir, nodeDirectoryFile)))
			lateMessage := l.signMessage("a1", "", &apiv1.PartnerMessage{From: "acquirer", To: "wallet", What: partner.Returned, AtMs: l.requestTime + 30_000})
			l.messages["w1:2"], l.messages["a2:2"] = []*apiv1.KeptMessage{requestMessage, heldMessage}, []*apiv1.KeptMessage{requestMessage, heldMessage, lateMessage}
			c := l.readBoth()[0]
			if got := strings.Join(listFaults(c), ", "); got != "returned is wrong" || c.Hold.State != partner.Held {
				t.Fatalf("got faults %q and hold state %s", got, c.Hold.State)
			}
			if text, leftAt := c.Messages[2].Err.Error(), apiv1.FormatMillis(l.requestTime+4000); !strings.Contains(text, "a1 of acquirer signed this at") || !strings.Contains(text, "had left the network at "+leftAt) {
				t.Errorf("got error %q, want one saying that a1 left at %s", text, leftAt)
			}
			if s := LoadNodeDirectory(l.keepDir); s.Size != l.store.Head().Size || len(s.Nodes) != 4 {
				t.Errorf("the saved file has %d leaves and %d nodes", s.Size, len(s.Nodes))
			}
		})
	}
}

func TestMessagesOfFormerNodeBelongToItsInstitution(t *testing.T) {
	l := newTestMessages(t)
	requestMessage, heldMessage, returnedMessage := l.holdMessages()
	l.now = l.requestTime + 10_000
	l.removeNode("w1")
	l.messages["w1:2"], l.messages["a1:2"] = []*apiv1.KeptMessage{requestMessage, heldMessage}, []*apiv1.KeptMessage{requestMessage, heldMessage, returnedMessage}
	c := l.readBoth()[0]
	if got := strings.Join(listFaults(c), ", "); got != "returned is missing at wallet" || len(c.NotAsked) > 0 {
		t.Errorf("got faults %q and unread institutions %v", got, c.NotAsked)
	}
}

func TestChangedMessagesFileIsRefused(t *testing.T) {
	l := newTestMessages(t)
	requestMessage, heldMessage, returnedMessage := l.holdMessages()
	l.messages["w1:2"], l.messages["a1:2"] = []*apiv1.KeptMessage{requestMessage, heldMessage}, []*apiv1.KeptMessage{requestMessage, heldMessage, returnedMessage}
	s := l.readNodeDirectory()
	e, err := s.ReadBothSides(t.Context(), "w1:2", testHoldID, l.readNode)
	l.must(err)
	data, err := e.Encode()
	l.must(err)
	decoded, err := ReadExchange(data)
	l.must(err)
	if got := listFaults(LoadNodeDirectory(l.keepDir).GroupMessages(decoded)[0]); !slices.Equal(got, []string{"returned is missing at wallet"}) {
		t.Errorf("the decoded file has the faults %q", got)
	}
	for i := range data {
		changed := bytes.Clone(data)
		changed[i] ^= 1
		if _, err := ReadExchange(changed); !errors.Is(err, ErrChanged) {
			t.Fatalf("with byte %d changed, the error is %v", i, err)
		}
		if _, err := ReadExchange(data[:i]); !errors.Is(err, ErrChanged) {
			t.Fatalf("truncated to %d bytes, the error is %v", i, err)
		}
	}
}

func TestUnreadableMessagesAreFaults(t *testing.T) {
	l := newTestMessages(t)
	l.messages["w1:2"] = []*apiv1.KeptMessage{{}, {Signed: &apiv1.SignedMessage{Message: []byte("\xff\xff")}}}
	threads := l.readBoth()
	if len(threads) != 1 || len(listFaults(threads[0])) != 2 {
		t.Errorf("got %+v, want one thread with two faults", threads)
	}
}

func TestMessageIsNotMissingWhileNodeIsDown(t *testing.T) {
	l := newTestMessages(t)
	requestMessage, _, _ := l.holdMessages() // the receipt is from node a1
	l.messages["w1:2"], l.nodeErrors["a1:2"] = []*apiv1.KeptMessage{requestMessage}, errors.New("down")
	if got := listFaults(l.readBoth()[0]); len(got) > 0 {
		t.Errorf("got faults %q while a1 is down, want none", got)
	}
}
