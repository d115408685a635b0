package decisions

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// StoryCounters are the real counters of a story's node. They come from fill_test.go, because a fill imports this package.
type StoryCounters interface {
	// Connect is called after each start.
	Connect(*Archive, *Recorder)
	// Count returns what a stored check has read.
	Count(*apiv1.Decision) string
	// Fill gives the counters their history, and calls between before each record.
	Fill(between func())
}

// EmptySource is for fill_test.go.
type EmptySource = emptySource

// storyNode records checks as a node does, and notes all that its outcomes tell the counters.
type storyNode struct {
	*testNode
	t          *testing.T
	number     byte
	dir        string
	tableBytes int
	recorder   *Recorder
	query      *check.Query
	checks     uint64
	told       *[]string
	counters   StoryCounters // may be nil
}

func newStoryNode(t *testing.T, number byte, tableBytes int, told *[]string) *storyNode {
	t.Helper()
	n := &storyNode{t: t, number: number, dir: t.TempDir(), tableBytes: tableBytes, told: told}
	n.query, _ = newAnsweredQuery(t)
	n.start(startTime)
	return n
}

func (n *storyNode) start(now int64) {
	n.testNode = openNode(n.t, n.dir, Options{
		Node: fmt.Sprint("n", n.number), Bytes: 1 << 30, UnfinishedBytes: n.tableBytes,
	})
	n.now, n.recorder = now, NewRecorder(NodeIDPrefix{n.number}, n.logs, 1_000_000)
	n.recorder.lastCounter.Store(n.checks * grantSize)
	n.OnAuthorization = func(d *apiv1.Decision, result string, before payment.Counted) { n.tell(d, result, before) }
	n.OnReport = func(d *apiv1.Decision, report check.Report) { n.tell(d, report) }
	n.OnFinding = func(d *apiv1.Decision, result string) { n.tell(d, result) }
	n.OnPaymentFinding = func(d *apiv1.Decision, before, after string) { n.tell(d, before, after) }
	n.OnNewOutcomes = func(_ context.Context, approved, frauds []*apiv1.Decision) {
		for _, d := range slices.Concat(approved, frauds) {
			n.tell(d, len(approved))
		}
	}
	if n.counters != nil {
		n.counters.Connect(n.Archive, n.recorder)
	}
}

func (n *storyNode) tell(m proto.Message, details ...any) {
	*n.told = append(*n.told, fmt.Sprint(n.number, " ", m, " ", details))
}

// crash keeps only what has reached the operating system.
func (n *storyNode) crash() {
	survived := n.t.TempDir()
	if err := os.CopyFS(survived, os.DirFS(n.dir)); err != nil {
		n.t.Fatal(err)
	}
	_ = n.logs.Close()
	n.dir = survived
	n.start(n.now)
}

func (n *storyNode) flush() {
	for _, log := range n.logs.allLogs() {
		if err := log.Flush(); err != nil {
			n.t.Fatal(err)
		}
	}
}

type storyCheck struct {
	institution, advice string
	payment             risk.Payment
	merchant            byte
	isPast              bool
}

func (n *storyNode) check(c storyCheck) (id string) {
	q := n.query
	q.Payment, q.Facts().Payment, q.IsPast = c.payment, c.payment, c.isPast
	q.Subjects[1].Asked[0].Token = risk.Token{c.merchant}
	var req RequestState
	answer := &apiv1.CheckResponse{Advice: c.advice}
	req.Begin(time.UnixMilli(n.now))
	n.recorder.AssignID(&req, answer, new(IDText))
	n.recorder.Record(&req, &identity.Identity{Institution: c.institution}, q, answer, c.advice == "allow")
	n.checks++
	if n.counters != nil {
		n.tell(answer, n.counters.Count(&apiv1.Decision{
			Id: answer.DecisionId, AtMs: n.now, Institution: c.institution, Answer: answer, Past: new(c.isPast), Subjects: checklog.SubjectsOf(q),
			Payment: &apiv1.Payment{
				TransactionId: c.payment.TransactionID, TimeMs: c.payment.Time, Amount: c.payment.Amount, Currency: c.payment.Currency,
				Phase: c.payment.Phase.String(), Refund: c.payment.IsRefund,
			},
		}))
	}
	return answer.DecisionId
}

// reportWith records an outcome as a node with a sibling does, and returns whether the table had its checks.
func (n *storyNode) reportWith(sibling *storyNode, o *apiv1.PaymentOutcome) (isFromTable bool) {
	ctx := n.t.Context()
	connect(n.t, n.testNode, sibling.testNode)
	n.copyFrom(n.t, sibling.testNode)
	if o.TransactionId != "" {
		found, _, ok := n.findUnfinished(ctx, o.TransactionId, "acme", n.now-2*dayMillis)
		isFromTable = ok && len(found) > 0
	}
	results, err := n.Report(ctx, []*apiv1.PaymentOutcome{o}, "acme")
	if err != nil {
		n.t.Fatal(err)
	}
	n.tell(o, results[0].Decisions, results[0].Err)
	sibling.copyFrom(n.t, n.testNode)
	return isFromTable
}

func oneOf[T any](dice *rand.Rand, values ...T) T { return values[dice.IntN(len(values))] }

// Story is the result of PlayStory.
type Story struct {
	// Told has the replies, what the counters were told, what checks read from them, and all stored decisions with their
	// outcomes.
	Told []string
	// FromTable counts the outcomes whose checks were in the table, and DuringFill those of them that came during the fill.
	FromTable, DuringFill int
}

// PlayStory plays random steps at two nodes. A third of the way in, the first node fills its counters.
func PlayStory(t *testing.T, seed uint64, tableBytes int, newCounters func(now func() time.Time) StoryCounters) Story {
	t.Helper()
	var told []string
	var story Story
	dice := rand.New(rand.NewPCG(seed, 0))
	nodes := []*storyNode{newStoryNode(t, 0, tableBytes, &told), newStoryNode(t, 1, tableBytes, &told)}
	now, lastID, step, isFilling := startTime, "", 0, false
	nodes[0].counters = newCounters(func() time.Time { return time.UnixMilli(now) })
	nodes[0].counters.Connect(nodes[0].Archive, nodes[0].recorder)
	playStep := func() {
		step++
		now += oneOf[int64](dice, 0, 1, 700, 700, 700, 90_000)
		if dice.IntN(80) == 0 {
			now += dayMillis + dice.Int64N(2*dayMillis)
		}
		nodes[0].now, nodes[1].now = now, now
		at := oneOf(dice, 0, 0, 0, 0, 1)
		node, order := nodes[at], fmt.Sprint("T-", (step/5+dice.IntN(2))%45) // the last orders reuse the first ids
		c := storyCheck{
			institution: oneOf(dice, "acme", "acme", "acme", "acme", "guest"), advice: oneOf(dice, "allow", "allow", "step_up", "deny"),
			merchant: oneOf[byte](dice, 1, 1, 1, 2), isPast: dice.IntN(10) == 0,
			payment: risk.Payment{
				TransactionID: order, Amount: oneOf[int64](dice, 900, 900, 500), Currency: oneOf(dice, "CNY", "CNY", "CNY", "USD"),
				Phase: oneOf(dice, risk.PhasePre, risk.PhaseIn), Time: now, IsRefund: dice.IntN(20) == 0,
			},
		}
		o := &apiv1.PaymentOutcome{TransactionId: order, Result: oneOf(dice, "approved", "approved", "approved", "declined", "confirmed_fraud")}
		switch action := dice.IntN(100); {
		case action < 60:
			lastID = node.check(c)
		case action < 61 && !isFilling: // a crash would end the fill
			node.flush()
			node.check(c) // this one is lost
			node.crash()
		case action < 66 && lastID != "":
			node.reportWith(nodes[1-at], &apiv1.PaymentOutcome{DecisionId: lastID, Result: o.Result})
		default:
			if dice.IntN(2) == 0 {
				o.Subjects = []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Epoch: 3, Token: newToken(c.merchant)}}}}
			}
			if node.reportWith(nodes[1-at], o) {
				story.FromTable++
			}
		}
	}
	for step < 100 {
		playStep()
	}
	beforeFill := story.FromTable
	isFilling = true
	nodes[0].counters.Fill(playStep)
	isFilling = false
	story.DuringFill = story.FromTable - beforeFill
	for step < 300 {
		playStep()
	}
	for _, node := range nodes {
		node.crash() // no table may hide an outcome from the comparison
		for _, d := range node.list(t, &apiv1.ListDecisionsRequest{Limit: 1000}).Decisions {
			if len(d.Outcomes) > 0 {
				node.tell(d)
			}
		}
	}
	story.Told = told
	return story
}

func TestAnApprovalReachesTheCheckFromBeforeACrash(t *testing.T) {
	node := newStoryNode(t, 0, 1<<20, new([]string))
	c := storyCheck{institution: "acme", advice: "allow", payment: risk.Payment{TransactionID: "T-1", Amount: 900, Phase: risk.PhasePre}}
	first := node.check(c)
	node.flush()
	node.crash()
	c.payment.Phase = risk.PhaseIn
	second := node.check(c)
	node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "T-1", Result: "approved"})
	node.crash() // the outcome was acknowledged, so its checks survive too
	for _, id := range []string{first, second} {
		node.expectResults(t, id, "approved")
	}
}

func TestAFindingKeepsTheFactsOfItsDecision(t *testing.T) {
	node := newStoryNode(t, 0, 1<<20, new([]string))
	node.check(storyCheck{institution: "acme", advice: "allow", payment: risk.Payment{TransactionID: "T-1", Amount: 900, Phase: risk.PhaseIn}})
	node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "T-1", Result: "confirmed_fraud"})
	copies := &search{Filter: &Filter{req: &apiv1.ListDecisionsRequest{}, institution: "acme", to: node.now + 1}, archive: node.Archive}
	if err := copies.addCopies(t.Context(), TransactionKey("T-1"), 0, math.MaxInt64); err != nil || len(copies.found) != 1 || len(copies.found[0].Facts) != 1 {
		t.Errorf("the copies are %v (%v)", copies.found, err)
	}
}
