package decisions

import (
	"context"
	"errors"
	"math"
	"os"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// copyLog gives a log all segments of another.
func copyLog(t testing.TB, to, from *recordlog.Log) {
	t.Helper()
	source := to.NewSource()
	defer source.Close()
	for {
		resp, err := from.Serve(source.Request())
		if err != nil {
			t.Fatal(err)
		}
		backlog, err := source.Apply(resp)
		if err != nil {
			t.Fatal(err)
		}
		if backlog.Bytes+backlog.OldBytes == 0 {
			return
		}
	}
}

func (l *Logs) copiedLogs() []*recordlog.Log {
	return []*recordlog.Log{l.Allowed, l.Advised, l.Outcomes, l.Findings}
}

// copyFrom gives the node all records of the other nodes.
func (node *testNode) copyFrom(t testing.TB, nodes ...*testNode) {
	t.Helper()
	for _, other := range nodes {
		for i, log := range other.logs.copiedLogs() {
			if other != node {
				copyLog(t, node.logs.copiedLogs()[i], log)
			}
		}
	}
}

// testSiblings implements [Siblings].
type testSiblings struct {
	isSilent bool
	copy     func()
	fetches  int
}

func (*testSiblings) IsAlone() bool { return false }

func (s *testSiblings) FetchNewest(context.Context) bool {
	if s.fetches++; !s.isSilent {
		s.copy()
	}
	return !s.isSilent
}

// connect makes the nodes siblings whose copies lag until an outcome asks for them.
func connect(t testing.TB, nodes ...*testNode) {
	for _, node := range nodes {
		node.Siblings = &testSiblings{copy: func() { node.copyFrom(t, nodes...) }}
	}
}

// mustWait also requires a decision in the result, because the libraries of v0.10.0 take none for a refusal.
func (node *testNode) mustWait(t *testing.T, o *apiv1.PaymentOutcome) {
	t.Helper()
	results, err := node.Report(t.Context(), []*apiv1.PaymentOutcome{o}, "acme")
	if err != nil || results[0] != (OutcomeResult{Decisions: 1, IsWaiting: true}) {
		t.Fatalf("%v: got %+v, %v; want it to wait", o, results, err)
	}
}

// sibling is a node that can restart, and notes what its outcomes tell the counters.
type sibling struct {
	*testNode
	t         *testing.T
	name, dir string

	freed     []string // the decisions whose amounts have left the limits
	setbacks  []string // the ids of the counted declines and frauds
	findings  []string
	unmatched []string // transaction ids or decision ids
}

// newSiblings returns two nodes that cannot reach each other.
func newSiblings(t *testing.T) (n1, n2 *sibling) {
	return newSibling(t, "n1"), newSibling(t, "n2")
}

func newSibling(t *testing.T, name string) *sibling {
	n := &sibling{t: t, name: name, dir: t.TempDir()}
	n.start()
	return n
}

func (n *sibling) start() {
	n.testNode = openNode(n.t, n.dir, Options{Node: n.name, Bytes: 1 << 30, UnfinishedBytes: 1 << 16})
	n.idPart, n.Siblings = NodeIDPrefix([]byte(n.name+"--")), &testSiblings{isSilent: true}
	n.OnAuthorization = func(d *apiv1.Decision, result string, _ payment.Counted) {
		if result == "declined" {
			n.freed = append(n.freed, d.Id)
		}
	}
	n.OnReport = func(_ *apiv1.Decision, r check.Report) { n.setbacks = append(n.setbacks, r.ID) }
	n.OnPaymentFinding = func(_ *apiv1.Decision, _, result string) { n.findings = append(n.findings, result) }
}

// crash keeps only what has reached the operating system.
func (n *sibling) crash() {
	survived, now := n.t.TempDir(), n.now
	if err := os.CopyFS(survived, os.DirFS(n.dir)); err != nil {
		n.t.Fatal(err)
	}
	n.dir = survived
	n.start()
	n.now = now
}

// at sets the clock, in milliseconds since startTime.
func (n *sibling) at(millis int64) *sibling {
	n.now = startTime + millis
	return n
}

// check records an allowed check of order 42 at shop 1.
func (n *sibling) check(edits ...func(*check.Query)) string {
	q, _ := newAnsweredQuery(n.t)
	q.Payment.TransactionID, q.Payment.Time = "42", n.now
	atShop(1)(q)
	for _, edit := range edits {
		edit(q)
	}
	return n.recordAllowed(NewRecorder(n.idPart, n.logs, allowAnswersPerSecond), q)
}

func (node *testNode) recordAllowed(recorder *Recorder, q *check.Query) string {
	var req RequestState
	answer := &apiv1.CheckResponse{Advice: "allow"}
	q.Facts().Payment = q.Payment
	req.Begin(time.UnixMilli(node.now))
	recorder.AssignID(&req, answer, new(IDText))
	recorder.Record(&req, &identity.Identity{Institution: "acme"}, q, answer, true)
	recorder.End(&req)
	return answer.DecisionId
}

func shopToken(shop int) risk.Token { return risk.Token{byte(shop), byte(shop >> 8), 1} }

func atShop(shop int) func(*check.Query) {
	return func(q *check.Query) { q.Subjects[1].Asked[0].Token = shopToken(shop) }
}

func inPhaseIn(q *check.Query) { q.Payment.Phase = risk.PhaseIn }

// of42 returns an outcome of order 42. It names the shop, if there is one.
func of42(result string, shops ...int) *apiv1.PaymentOutcome {
	o := &apiv1.PaymentOutcome{TransactionId: "42", Result: result}
	for _, shop := range shops {
		token := shopToken(shop)
		o.Subjects = append(o.Subjects, &apiv1.Subject{Role: "payee", Kind: "merchant", Tokens: []*apiv1.AskedToken{{Epoch: 3, Token: token[:]}}})
	}
	return o
}

func timed(o *apiv1.PaymentOutcome, millis int64) *apiv1.PaymentOutcome {
	o.AtMs = startTime + millis
	return o
}

func (n *sibling) mustStore(o *apiv1.PaymentOutcome, decisions uint32) {
	n.t.Helper()
	results, err := n.Report(n.t.Context(), []*apiv1.PaymentOutcome{o}, "acme")
	if err != nil || results[0] != (OutcomeResult{Decisions: decisions}) {
		n.t.Fatalf("%v: got %+v, %v; want it stored with %d decisions", o, results, err, decisions)
	}
}

// exchange gives each node the records of all.
func exchange(nodes ...*sibling) {
	for _, n := range nodes {
		for _, other := range nodes {
			n.copyFrom(n.t, other.testNode)
		}
	}
}

// outcomeRecords counts the stored outcomes, without merging those that two nodes have stored.
func (n *sibling) outcomeRecords() (count int) {
	n.t.Helper()
	err := n.logs.Outcomes.Scan(n.t.Context(), 0, math.MaxInt64, func(_ string, _ int64, record []byte) bool {
		if checklog.IsOutcome(record) {
			count++
		}
		return true
	})
	if err != nil {
		n.t.Fatal(err)
	}
	return count
}

func expectEqual[T comparable](t *testing.T, what string, got []T, want ...T) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// distinct returns each id once, which is how the counters count them.
func distinct(ids ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(ids...))))
}

func TestAnyNodeAcceptsAnOutcomeForASiblingsDecisions(t *testing.T) {
	for _, result := range []string{"approved", "declined", "charged_back"} {
		n1, n2 := newSiblings(t)
		connect(t, n1.testNode, n2.testNode)
		pre, in := n1.at(10).check(), n1.at(20).check(inPhaseIn)
		n2.at(30).mustStore(of42(result), 2)
		exchange(n1, n2)
		n1.at(40).mustStore(of42(result), 2)
		n2.at(50).mustStore(&apiv1.PaymentOutcome{DecisionId: in, Result: result}, 1)
		exchange(n1, n2)
		for _, n := range []*sibling{n1, n2} {
			n.expectResults(t, pre, result)
			n.expectResults(t, in, result)
			if got := n.outcomeRecords(); got != 2 {
				t.Errorf("%s at %s: got %d records, want one for each decision", result, n.name, got)
			}
		}
	}
}

func TestResultOfAnOpenPaymentAsksNoSibling(t *testing.T) {
	n1, n2 := newSiblings(t)
	n1.at(10).check()
	exchange(n1, n2)
	n2.at(20).mustStore(of42("approved"), 1)
	if fetches := n2.Siblings.(*testSiblings).fetches; fetches != 0 {
		t.Errorf("the siblings were asked %d times", fetches)
	}
}

func TestBatchAsksTheSiblingsOnce(t *testing.T) {
	n := newSibling(t, "n1")
	if _, err := n.Report(t.Context(), []*apiv1.PaymentOutcome{of42("approved"), of42("declined"), of42("charged_back")}, "acme"); err != nil {
		t.Fatal(err)
	}
	if fetches := n.Siblings.(*testSiblings).fetches; fetches != 1 {
		t.Errorf("the siblings were asked %d times", fetches)
	}
}

func TestUnknownPaymentIsRefusedIfAllSiblingsAnswer(t *testing.T) {
	n1, n2 := newSiblings(t)
	connect(t, n1.testNode, n2.testNode)
	for _, o := range []*apiv1.PaymentOutcome{of42("approved"), of42("charged_back"), {DecisionId: firstIDAt(startTime), Result: "declined"}} {
		count, err := n2.report(t, o)
		if _, isNotFound := errors.AsType[*NotFoundError](err); count != 0 || !isNotFound {
			t.Errorf("%v: got %d, %v", o, count, err)
		}
	}
}

func TestOutcomeFindsARetryThatIsNotCopiedYet(t *testing.T) {
	for _, result := range []string{"approved", "declined"} {
		n1, n2 := newSiblings(t)
		connect(t, n1.testNode, n2.testNode)
		first := n2.at(10).check()
		n2.at(20).mustStore(of42("declined"), 1)
		retry := n1.at(5010).check(func(q *check.Query) { q.Payment.Amount /= 2 })
		n2.at(5020).mustStore(of42(result), 1)
		n2.expectResults(t, first, "declined")
		n2.expectResults(t, retry, result)
	}
}

func TestReportsAtTwoNodesAreOneOutcome(t *testing.T) {
	const none = 0
	for name, times := range map[string][2]int64{"without a time": {none, none}, "with a time": {25, 25}, "resent without its time": {25, none}} {
		for _, result := range []string{"declined", "confirmed_fraud"} {
			t.Run(result+" "+name, func(t *testing.T) {
				n1, n2 := newSiblings(t)
				pre, in := n1.at(10).check(), n1.at(20).check(inPhaseIn)
				exchange(n1, n2)
				for i, n := range []*sibling{n2.at(30), n1.at(2030)} {
					o := of42(result, 1)
					if times[i] != none {
						o = timed(o, times[i])
					}
					n.mustStore(o, 2)
				}
				exchange(n1, n2)
				for _, n := range []*sibling{n1, n2} {
					n.expectResults(t, pre, result)
					n.expectResults(t, in, result)
				}
				counted := distinct(n1.setbacks, n2.setbacks)
				if len(counted) != 1 {
					t.Errorf("the nodes count the setbacks %v, want one", counted)
				}
				var replayed []string
				n1.replayOutcomes(t, func(_ *apiv1.Decision, r check.Report) { replayed = append(replayed, r.ID) })
				if result == "declined" {
					expectEqual(t, "replayed", distinct(replayed), counted...)
				}
			})
		}
	}
}

func TestFileThatIsSentToTwoNodesCountsOnce(t *testing.T) {
	n1, n2 := newSiblings(t)
	id := n1.at(10).check()
	exchange(n1, n2)
	for _, n := range []*sibling{n1.at(100), n2.at(200)} {
		for _, result := range []string{"approved", "confirmed_fraud", "charged_back"} {
			n.mustStore(of42(result, 1), 1)
		}
	}
	exchange(n1, n2)
	n1.expectResults(t, id, "approved confirmed_fraud charged_back")
	n2.expectResults(t, id, "approved confirmed_fraud charged_back")
}

func TestDifferentReportsAtTwoNodesAreAllKept(t *testing.T) {
	n1, n2 := newSiblings(t)
	id := n1.at(10).check()
	exchange(n1, n2)
	n1.at(100).mustStore(of42("confirmed_fraud", 1), 1)
	n1.at(200).mustStore(of42("confirmed_good", 1), 1)
	n2.at(300).mustStore(of42("confirmed_fraud", 1), 1)
	n1.at(400).mustStore(timed(of42("declined"), 20), 1)
	n2.at(400).mustStore(timed(of42("declined"), 30), 1)
	exchange(n1, n2)
	n1.expectResults(t, id, "declined declined confirmed_fraud confirmed_good confirmed_fraud")
}

func TestRefundThatIsDeclinedAtTwoNodesIsDeclinedOnce(t *testing.T) {
	n1, n2 := newSiblings(t)
	paid := n1.at(10).check()
	n1.at(20).mustStore(of42("approved"), 1)
	refund := n1.at(5010).check(makeRefund)
	connect(t, n1.testNode, n2.testNode)
	n2.at(5020).mustStore(of42("declined"), 1)
	n1.at(5030).mustStore(of42("declined"), 1)
	exchange(n1, n2)
	for _, n := range []*sibling{n1, n2} {
		n.expectResults(t, paid, "approved")
		n.expectResults(t, refund, "declined")
		expectEqual(t, "freed", n.freed)
	}
}

// The others get the correction with its counts.
func TestOnlyTheReceivingNodeCountsAnOutcome(t *testing.T) {
	n1, n2 := newSiblings(t)
	pre, in := n1.at(10).check(), n1.at(20).check(inPhaseIn)
	exchange(n1, n2)
	n2.at(30).mustStore(of42("declined"), 2)
	exchange(n1, n2)
	expectEqual(t, "freed", distinct(n2.freed), pre, in)
	expectEqual(t, "setbacks", n2.setbacks, in+"/0")
	expectEqual(t, "counted at the deciding node", slices.Concat(n1.freed, n1.setbacks))
}

func TestSearchesDoNotDependOnTheOrderOfTheCopies(t *testing.T) {
	n1, n2 := newSiblings(t)
	connect(t, n1.testNode, n2.testNode)
	fraud := n1.at(10).check()
	n1.at(20).check(atShop(2))
	n2.at(30).check(atShop(3))
	n2.at(40).mustStore(of42("approved", 1), 1)
	n2.at(50).mustStore(of42("confirmed_fraud", 1), 1)
	n1.at(60).mustStore(of42("declined", 3), 1)
	exchange(n1.at(100), n2.at(100))
	searches := map[*apiv1.ListDecisionsRequest]int{
		{}: 3, {TransactionId: "42"}: 3, {Outcome: "confirmed_fraud"}: 1, {Outcome: "declined"}: 1, {Outcome: "none"}: 1,
	}
	const allowed, outcomes, findings = 0, 2, 3
	for _, order := range [][]int{{allowed, outcomes, findings}, {outcomes, allowed, findings}, {outcomes, findings, allowed}, {findings, outcomes, allowed}} {
		n3 := newSibling(t, "n3").at(100)
		for _, i := range order {
			copyLog(t, n3.logs.copiedLogs()[i], n2.logs.copiedLogs()[i])
			n3.logs.keepEarlierFindings(t.Context()) // as after a restart
		}
		n3.expectResults(t, fraud, "approved confirmed_fraud")
		for req, count := range searches {
			got, want := n3.list(t, req), n1.list(t, req)
			if len(got.Decisions) != count || !proto.Equal(got, want) {
				t.Errorf("logs %v, search %v:\ngot  %v\nwant %v, with %d decisions", order, req, got, want, count)
			}
		}
	}
}

func TestPagesOfFindingsCoverAllOriginsOnce(t *testing.T) {
	nodes := []*sibling{newSibling(t, "n1"), newSibling(t, "n2"), newSibling(t, "n3")}
	var want []string
	for i := range 30 {
		want = append(want, nodes[i%3].at(int64(i/4)).check(atShop(i))) // the nodes share milliseconds
	}
	exchange(nodes...)
	for i, id := range want {
		for _, n := range nodes[i%2 : 2] { // every other finding reaches two nodes
			n.now = max(nodes[0].now, nodes[1].now, nodes[2].now) + 1
			n.mustStore(&apiv1.PaymentOutcome{DecisionId: id, Result: "charged_back"}, 1)
		}
	}
	exchange(nodes[0].at(100), nodes[1].at(100), nodes[2].at(100))
	slices.Sort(want)
	slices.Reverse(want)
	for _, req := range []*apiv1.ListDecisionsRequest{{Outcome: "charged_back"}, {TransactionId: "42"}, {}} {
		var got []string
		req.Limit = 7
		for page := 0; page == 0 || req.After != ""; page++ {
			found := nodes[page%3].list(t, req)
			for _, d := range found.Decisions {
				got = append(got, d.Id)
				if id, _ := ParseID(d.Id); len(d.Outcomes) != 1 || id.Node() != NodeIDPrefix([]byte(d.Node+"--")) {
					t.Errorf("got the outcomes %v and the node %q", d.Outcomes, d.Node)
				}
			}
			req.After = found.Next
		}
		expectEqual(t, req.String(), got, want...)
	}
}
