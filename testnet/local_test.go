package testnet

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/timelimit"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

func TestMain(m *testing.M) {
	// Run more tests at a time than there are processors; see start. The flag -parallel overrides
	// this.
	if err := flag.Set("test.parallel", strconv.Itoa(max(6, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
	timelimit.Extend()
	goleak.VerifyTestMain(quicktests.New(m))
}

// shortElections sets a short election timeout. On a slow machine, Demo.setTimeouts raises it
// again.
func shortElections(cfg *config.Config) { setElectionTimeout(cfg, 300*time.Millisecond) }

// network is a running network and the test that uses it.
type network struct {
	*Local
	t   *testing.T
	ctx context.Context
}

// start marks the test as parallel and starts a network. Parallel tests save time, because a
// network mostly waits for elections and disk syncs, and needs little CPU.
func start(t *testing.T, nodes, voters int) *network {
	t.Helper()
	t.Parallel()
	return startNonParallel(t, nodes, voters)
}

// startWithShortElections is like start, for tests in which a leader dies.
func startWithShortElections(t *testing.T, nodes, voters int) *network {
	t.Helper()
	t.Parallel()
	return startWithOptions(t, Options{Nodes: nodes, Voters: voters, Tune: shortElections})
}

// startNonParallel starts a network without marking the test as parallel. It is for tests that
// measure the whole process, such as its heap.
func startNonParallel(t *testing.T, nodes, voters int) *network {
	t.Helper()
	return startWithOptions(t, Options{Nodes: nodes, Voters: voters})
}

func startWithOptions(t *testing.T, o Options) *network {
	t.Helper()
	ctx := await.Context(t)
	log := slog.New(slog.NewTextHandler(io.Discard, nil))
	if testing.Verbose() {
		log = slog.New(slog.NewTextHandler(t.Output(), nil))
	}
	o.Dir, o.Now = quicktests.Dir(t), cmp.Or(o.Now, time.Now())
	if o.Rules == nil {
		o.Rules = industry.Source
	}
	l, err := NewLocal(ctx, o, log)
	t.Cleanup(func() {
		if l != nil {
			if err := l.Stop(); err != nil {
				t.Errorf("stop: %v", err)
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return &network{Local: l, t: t, ctx: ctx}
}

func (n *network) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// waitUntil polls a condition until it is true.
func (n *network) waitUntil(description string, condition func() bool) {
	n.t.Helper()
	await.Condition(n.t, description, condition)
}

func (n *network) client(profile, nodeName string) *client.Client {
	n.t.Helper()
	c, err := n.Client(profile, nodeName)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(c.Close)
	return c
}

// report puts identifiers on the blacklist as the institution named by profile. It sends them to
// the named node, or to the institution's own node if nodeName is empty.
func (n *network) report(profile, nodeName string, kind risk.Kind, values ...string) client.ImportResult {
	n.t.Helper()
	result, err := n.tryReport(profile, nodeName, kind, values...)
	if err != nil {
		n.t.Fatalf("%s reports through %s: %v", profile, nodeName, err)
	}
	return result
}

func (n *network) tryReport(profile, nodeName string, kind risk.Kind, values ...string) (client.ImportResult, error) {
	c := n.client(profile, nodeName)
	defer c.Close() // a test that reports in a loop would reach the limit of connections
	author, err := client.NewAuthor(n.ctx, c)
	if err != nil {
		return client.ImportResult{}, err
	}
	author.AllowsOldProtocol = true
	keys, err := c.Keyring(n.ctx)
	if err != nil {
		return client.ImportResult{}, err
	}
	template := client.NewReport(kind, time.Now())
	rows, err := template.OpenRows(strings.NewReader(strings.Join(values, "\n")), time.Time{},
		client.RowOptions{Format: client.FormatValues, Identity: kind.String()})
	if err != nil {
		return client.ImportResult{}, err
	}
	importer := &client.Importer{Template: template, Keys: keys, To: author,
		Reject: func(r client.Reject) error { return errors.New(r.Reason) }}
	return importer.Run(n.ctx, rows)
}

// check asks a node about one identifier. The node answers once its ledger has at least minSize
// entries.
func (n *network) check(nodeName string, field, value string, minSize uint64) *apiv1.CheckResponse {
	n.t.Helper()
	q := &client.Question{MinSize: minSize}
	if err := q.Set(field, value); err != nil {
		n.t.Fatal(err)
	}
	answer, err := n.client(n.institution(nodeName), nodeName).Check(n.ctx, q)
	if err != nil {
		n.t.Fatalf("check %s at %s: %v", value, nodeName, err)
	}
	return answer
}

// institution returns the institution that runs a node.
func (n *network) institution(name string) string {
	planned, err := n.planned(name)
	if err != nil {
		n.t.Fatal(err)
	}
	return planned.Institution
}

func (n *network) runningNames() []string {
	var names []string
	for _, planned := range n.Plan.Nodes {
		if n.Node(planned.Name) != nil {
			names = append(names, planned.Name)
		}
	}
	return names
}

// awaitLeader returns the name of the leader. It waits, because on a busy machine the leader may
// have just stepped down.
func (n *network) awaitLeader() (name string) {
	n.t.Helper()
	n.waitUntil("a leader", func() bool { name = n.Leader(); return name != "" })
	return name
}

// awaitNodeSize waits until a node's ledger has at least size entries. A node can reopen itself
// during the wait, so each attempt looks up its current instance.
func (n *network) awaitNodeSize(name string, size uint64) {
	n.t.Helper()
	n.waitUntil(fmt.Sprintf("%s to reach size %d", name, size), func() bool {
		ctx, cancel := context.WithTimeout(n.ctx, time.Second)
		defer cancel()
		return n.Node(name).AwaitSize(ctx, size) == nil
	})
}

// awaitEqualRoots waits until the ledgers of all running nodes have the same size, and asserts that
// their root hashes are equal.
func (n *network) awaitEqualRoots() {
	n.t.Helper()
	size := uint64(0)
	for _, name := range n.runningNames() {
		size = max(size, n.Node(name).Head().Size)
	}
	var heads []risk.Head
	for _, name := range n.runningNames() {
		n.awaitNodeSize(name, size)
		heads = append(heads, n.Node(name).Head())
	}
	if len(slices.Compact(heads)) != 1 {
		n.t.Fatalf("the roots differ: %v", heads)
	}
}

// testIPs returns count consecutive IP addresses. The address with index 0 is 198.18.0.0.
func testIPs(from, count int) []string {
	var list []string
	for i := from; i < from+count; i++ {
		list = append(list, fmt.Sprintf("198.%d.%d.%d", 18+i>>16, i>>8&255, i&255))
	}
	return list
}

func TestEachNodeKnowsListingsOfAllInstitutions(t *testing.T) {
	n := start(t, 5, 3)
	result := n.report("member-1", "n2", risk.KindIP, testIPs(0, 1500)...)
	if result.Accepted != 1500 || result.Rejected != 0 {
		t.Fatalf("result %+v", result)
	}
	for _, name := range n.runningNames() {
		if answer := n.check(name, "ip", "198.18.2.7", result.Size); !answer.Listed || answer.Advice != "step_up" || len(answer.Reasons) == 0 {
			t.Errorf("%s: got %v for a listed address", name, answer)
		}
		if answer := n.check(name, "ip", "203.0.113.9", result.Size); answer.Listed || answer.Advice != "allow" {
			t.Errorf("%s: got %v for a clean address", name, answer)
		}
	}
	again := n.report("member-1", "n5", risk.KindIP, testIPs(0, 1500)...)
	if again.Accepted != 0 || again.Unchanged != 1500 {
		t.Errorf("the same list again: %+v", again)
	}
	n.awaitEqualRoots()
}

func TestAcknowledgedListingsSurviveLossOfLeader(t *testing.T) {
	n := startWithShortElections(t, 3, 3)
	first := n.report("member-1", "n2", risk.KindIP, testIPs(0, 600)...)
	leader := n.awaitLeader()
	if leader == "" {
		t.Fatal("there is no leader")
	}
	if err := n.Kill(leader); err != nil {
		t.Fatal(err)
	}
	for _, name := range n.runningNames() {
		if answer := n.check(name, "ip", "198.18.1.1", first.Size); !answer.Listed {
			t.Errorf("%s forgot a listing when %s died", name, leader)
		}
	}
	survivor := n.runningNames()[0]
	second := n.report(n.institution(survivor), survivor, risk.KindIP, testIPs(600, 600)...)
	if second.Accepted != 600 {
		t.Fatalf("after the leader died: %+v", second)
	}
	if err := n.Start(leader); err != nil {
		t.Fatal(err)
	}
	if err := n.AwaitReady(n.ctx, leader); err != nil {
		t.Fatal(err)
	}
	if answer := n.check(leader, "ip", "198.18.3.3", second.Size); !answer.Listed {
		t.Errorf("%s lacks a listing that was added while it was down: %v", leader, answer)
	}
	n.awaitEqualRoots()
}

// The client does not notice the election. Its single call succeeds without a retry.
func TestWriteWaitsForNextLeader(t *testing.T) {
	n := startWithShortElections(t, 3, 3)
	items, bodies := newListing(time.Now().Add(time.Hour), "")
	signed, err := n.author("member-1").Sign(&risk.Listings{}, items, bodies)
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Kill(n.awaitLeader()); err != nil {
		t.Fatal(err)
	}
	receipt, err := n.submit(hubName, n.runningNames()[0], signed.Encode())
	if err != nil || receipt.Result != risk.Accepted.String() || !receipt.Visible {
		t.Errorf("a write right after the leader died: %v, %v", receipt, err)
	}
}

func TestListedPrefixesAndParentDomainsMatch(t *testing.T) {
	n := start(t, 1, 1)
	if answer := n.check("n1", "ip", "203.0.113.77", 0); answer.Listed {
		t.Fatalf("nothing is listed yet: %v", answer)
	}
	r := n.report("hub", "n1", risk.KindIP, "203.0.113.0/24")
	if answer := n.check("n1", "ip", "203.0.113.77", r.Size); !answer.Listed {
		t.Errorf("got %v for an address in a listed prefix", answer)
	}
	r = n.report("hub", "n1", risk.KindDomain, "fraud.example")
	for field, value := range map[string]string{"domain": "pay.fraud.example", "email": "a@pay.fraud.example", "url": "https://pay.fraud.example/x"} {
		if answer := n.check("n1", field, value, r.Size); !answer.Listed {
			t.Errorf("%s %s is under a listed domain, but got %v", field, value, answer)
		}
	}
}

func TestRuleSetIsActivatedAndRestoredOnAllNodes(t *testing.T) {
	n := start(t, 3, 3)
	c := n.client(hubName, "n1")
	author, err := client.NewAuthor(n.ctx, c)
	if err != nil {
		t.Fatal(err)
	}
	withHiddenCondition := strings.Replace(string(industry.Source), "when: ", "when: payee.listed // of anybody\n      && ", 1)
	if _, err := c.PublishRules(n.ctx, author, []byte(withHiddenCondition)); err == nil || !strings.Contains(err.Error(), "hides the next line") {
		t.Errorf("a rule set in which a comment hides a condition was not refused: %v", err)
	}
	version, err := c.PublishRules(n.ctx, author, append(slices.Clone(industry.Source), demoRule...))
	if err != nil {
		t.Fatal(err)
	}
	receipt, err := client.ActivateRules(n.ctx, author, version)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range n.runningNames() {
		if answer := n.check(name, "ip", "203.0.113.9", receipt.Leaf+1); answer.RulesVersion != version {
			t.Errorf("%s uses rule set %d, want %d", name, answer.RulesVersion, version)
		}
	}
	if _, err := author.Do(n.ctx, &risk.RollbackRules{From: version}, nil, nil); err != nil {
		t.Fatal(err)
	}
	n.awaitEqualRoots()
	if answer := n.check("n3", "ip", "203.0.113.9", 0); answer.RulesVersion != 1 {
		t.Errorf("after the rollback rule set %d decides, not 1", answer.RulesVersion)
	}
}

// If a node needs entries that were truncated from the Raft log, it gets a Raft snapshot instead.
func TestNodeThatIsFarBehindGetsSnapshot(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: func(cfg *config.Config) {
		cfg.Raft.TrailingLogs, cfg.Raft.SnapshotThreshold, cfg.Raft.SnapshotInterval = 4, 8, 100*time.Millisecond
	}})
	n.report("member-1", "n2", risk.KindIP, testIPs(0, 100)...)
	_, lastIndexOfN3 := n.Node("n3").Log()
	if err := n.Kill("n3"); err != nil {
		t.Fatal(err)
	}
	hasTruncated := func(name string) bool {
		first, _ := n.Node(name).Log()
		return first > lastIndexOfN3+1
	}
	var last client.ImportResult
	for i := 0; i < 40 || !hasTruncated("n1") || !hasTruncated("n2"); i++ {
		last = n.report("member-1", "n2", risk.KindIP, testIPs(1000+10*i, 10)...)
	}
	if err := n.Start("n3"); err != nil {
		t.Fatal(err)
	}
	if err := n.AwaitReady(n.ctx, "n3"); err != nil {
		t.Fatal(err)
	}
	for value, listed := range map[string]bool{"198.18.0.7": true, "198.18.5.100": true, "203.0.113.9": false} {
		if answer := n.check("n3", "ip", value, last.Size); answer.Listed != listed {
			t.Errorf("check of %s at n3: got %v", value, answer)
		}
	}
	if images := n.Node("n3").ImagesReceived(); images == 0 {
		t.Error("n3 received no snapshot, so the test proves nothing")
	}
	n.awaitEqualRoots()
	n.wantWholeLedger("n3")
}

// wantWholeLedger waits until a node has fetched the ledger entries that are older than its
// snapshot. It then asserts that each entry equals the entry of n1.
func (n *network) wantWholeLedger(name string) {
	n.t.Helper()
	n.must(n.Node(name).AwaitLedger(n.ctx))
	for i := range n.Node(name).Head().Size {
		want, err := n.Node("n1").Leaf(i)
		n.must(err)
		if got, err := n.Node(name).Leaf(i); err != nil || !bytes.Equal(got, want) {
			n.t.Fatalf("%s: ledger entry %d differs from n1's: %v", name, i, err)
		}
	}
}

// Listings are stored as tokens, which are keyed hashes of identifiers. An epoch is the period in
// which one token key is used. A node without the key of an open epoch would miss that epoch's
// listings. So a node refuses to open an epoch without its key, and does not start if it has lost
// the key.
func TestEpochNeedsItsTokenKey(t *testing.T) {
	n := start(t, 1, 1)
	c := n.client(hubName, "n1")
	author, err := client.NewAuthor(n.ctx, c)
	if err != nil {
		t.Fatal(err)
	}
	before := n.Node("n1").Head()
	if _, err := author.Do(n.ctx, &risk.OpenEpoch{Epoch: 2, Commitment: risk.Hash{2}}, nil, nil); err == nil || !strings.Contains(err.Error(), "does not have the key of epoch 2") {
		t.Errorf("opening an epoch without its key: got %v, want a refusal", err)
	}
	if head := n.Node("n1").Head(); head != before {
		t.Errorf("after the refused command the ledger head is %v, want %v", head, before)
	}
	old := n.report("hub", "n1", risk.KindPhone, "+8613800138000")

	second := serving.TokenKey{Epoch: 2, Secret: [32]byte{2}}
	n.restartWithKeys(func(keys []serving.TokenKey) []serving.TokenKey { return append(keys, second) })
	author, err = client.NewAuthor(n.ctx, n.client(hubName, "n1"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := author.Do(n.ctx, &risk.OpenEpoch{Epoch: 2, Commitment: risk.CommitEpochKey(second.Secret)}, nil, nil); err != nil {
		t.Fatal(err)
	}
	fresh := n.report("hub", "n1", risk.KindPhone, "+8613800138001")
	for value, size := range map[string]uint64{"+8613800138000": old.Size, "+8613800138001": fresh.Size} {
		if answer := n.check("n1", "phone", value, size); !answer.Listed {
			t.Errorf("%s is listed under one of two epochs, but got %v", value, answer)
		}
	}
	if err := n.tryRestartWithKeys(func(keys []serving.TokenKey) []serving.TokenKey { return keys[:1] }); err == nil || !strings.Contains(err.Error(), "the key of epoch 2 is missing") {
		t.Errorf("started without a key that is in use: %v", err)
	}
}

func (n *network) restartWithKeys(change func([]serving.TokenKey) []serving.TokenKey) {
	n.t.Helper()
	if err := n.tryRestartWithKeys(change); err != nil {
		n.t.Fatal(err)
	}
	if err := n.AwaitReady(n.ctx, "n1"); err != nil {
		n.t.Fatal(err)
	}
}

// tryRestartWithKeys stops n1, changes its token keys and starts it.
func (n *network) tryRestartWithKeys(change func([]serving.TokenKey) []serving.TokenKey) error {
	n.t.Helper()
	if err := n.Stop(); err != nil {
		n.t.Fatal(err)
	}
	file := filepath.Join(n.Plan.Nodes[0].Dir, "token.keys")
	keys, err := node.LoadTokenKeys(file)
	if err != nil {
		n.t.Fatal(err)
	}
	if err := os.WriteFile(file, node.FormatTokenKeys(change(keys)), 0o600); err != nil {
		n.t.Fatal(err)
	}
	return n.Start("n1")
}

// Once a node has returned the receipt for a listing, a check at that node finds the listing. This
// holds for followers as well as for the leader.
func TestListingAppliesOnceItsReceiptIsReturned(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: func(c *config.Config) {
		c.Raft.CommitTimeout = 200 * time.Millisecond // followers learn of a commit this late
	}})
	for i := range 3 {
		for _, name := range n.runningNames() {
			value := testIPs(100*i, 1)[0]
			last := n.report(n.institution(name), name, risk.KindIP, value)
			if size := n.Node(name).Head().Size; size < last.Size {
				t.Errorf("%s: the receipt is for ledger entry %d, but the node has only %d entries", name, last.Size-1, size)
			}
			if answer := n.check(name, "ip", value, 0); !answer.Listed {
				t.Fatalf("%s: check of its own listing %d: got %v", name, i, answer)
			}
		}
	}
}
