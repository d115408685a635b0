package feed

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

type testNode struct {
	*testing.T
	*Service
	recorder *decisions.Recorder
	siblings *fakeCopies
	dir      string
	opened   *decisions.Logs
}

type fakeCopies struct {
	isStarting bool
	status     []*apiv1.HistoryCopy
}

func (c *fakeCopies) IsStarting() bool             { return c.isStarting }
func (c *fakeCopies) Status() []*apiv1.HistoryCopy { return c.status }

// newNode returns a node of acme, which stores so many answers of allow a second.
func newNode(t *testing.T, allowedPerSecond int) *testNode {
	return openNode(t, t.TempDir(), "n1", allowedPerSecond)
}

func openNode(t *testing.T, dir, name string, allowedPerSecond int) *testNode {
	id := decisions.NodeIDPrefix{name[1]}
	logs, err := decisions.Open(dir, decisions.Options{Node: name, Keep: time.Hour, Bytes: 1 << 26})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = logs.Close() })
	archive := decisions.NewArchive(logs, name, func() int64 { return time.Now().UnixMilli() }, func(string) bool { return false })
	e := &env.Env{Config: &config.Config{Name: name}, Now: time.Now}
	e.Caller = func(context.Context) identity.Identity { return identity.Identity{Institution: "acme"} }
	siblings := &fakeCopies{}
	return &testNode{t, New(e, logs, archive, siblings), decisions.NewRecorder(id, logs, allowedPerSecond), siblings, dir, logs}
}

// emptySource has no listings.
type emptySource struct{ check.Source }

func (emptySource) Tokens(uint64, func(risk.Kind, risk.Token, check.ListingChecksum) error) error {
	return nil
}

// record stores an answer, and returns its id.
func (n *testNode) record(institution, advice string, q *check.Query) string {
	q.Payment.Phase, q.Payment.Purpose = risk.PhasePost, risk.PurposeScreening
	q.Subjects = []check.Subject{{Kind: risk.KindIP, Role: risk.RolePayer, Asked: []risk.TokenLookup{
		{Kind: risk.KindIP, Scope: risk.Scope{Family: 1, Length: 32}, Epoch: 1, Token: risk.Token{7}},
	}}}
	checker, err := check.New(check.Config{})
	if err == nil {
		err = errors.Join(checker.Reset(n.Context(), emptySource{}, check.Batch{Version: 1, Head: risk.Head{Size: 1}}), checker.Check(q, &risk.Verdict{}))
	}
	if err != nil {
		n.Fatal(err)
	}
	var request decisions.RequestState
	answer := &apiv1.CheckResponse{Advice: advice}
	request.Begin(time.Now())
	n.recorder.AssignID(&request, answer, &decisions.IDText{})
	n.recorder.Record(&request, &identity.Identity{Institution: institution}, q, answer, advice == "allow")
	n.recorder.End(&request)
	return answer.DecisionId
}

func (n *testNode) report(institution, id string) {
	results, err := n.archive.Report(n.Context(), []*apiv1.PaymentOutcome{{DecisionId: id, Result: "approved"}}, institution)
	if err != nil || results[0].Err != nil {
		n.Fatal(results, err)
	}
}

// read returns a page as a client gets it.
func (n *testNode) read(cursor string) *apiv1.ReadFeedResponse { return n.readOrigin("", cursor) }

func (n *testNode) readOrigin(origin, cursor string) *apiv1.ReadFeedResponse {
	for _, log := range n.logs {
		if err := log.Sync(); err != nil {
			n.Fatal(err)
		}
	}
	sent, err := n.ReadFeed(n.Context(), &apiv1.ReadFeedRequest{Cursor: cursor, Origin: origin})
	if err != nil {
		n.Fatal(err)
	}
	data, _ := sent.MarshalVT()
	page := &apiv1.ReadFeedResponse{}
	if err := proto.Unmarshal(data, page); err != nil {
		n.Fatal(err)
	}
	return page
}

func TestFeedGivesWhatASearchWould(t *testing.T) {
	n := newNode(t, 1_000_000)
	n.report("acme", n.record("acme", "allow", &check.Query{}))
	n.record("acme", "allow", &check.Query{Payment: risk.Payment{IsRefund: true}})
	n.record("acme", "allow", &check.Query{IsLookUp: true})
	n.report("guest", n.record("guest", "allow", &check.Query{}))
	n.report("acme", n.record("acme", "deny", &check.Query{}))

	filter, _ := decisions.ParseFilter(&apiv1.ListDecisionsRequest{WithRefunds: true}, "acme")
	found, err := n.archive.List(t.Context(), filter)
	page := n.read("")
	if err != nil || len(found.Decisions) != 3 || len(page.Decisions) != 3 || len(page.Outcomes) != 2 {
		t.Fatalf("got %v, but a search gives %v, %v", page, found, err)
	}
	for _, d := range page.Decisions {
		for _, fed := range page.Outcomes {
			if fed.Outcome.DecisionId == d.Id {
				d.Outcomes = append(d.Outcomes, fed.Outcome)
			}
		}
		if !slices.ContainsFunc(found.Decisions, func(want *apiv1.Decision) bool { return proto.Equal(d, want) }) {
			t.Errorf("got %v, but a search gives %v", d, found.Decisions)
		}
	}
	if next := n.read(page.Cursor); len(next.Decisions)+len(next.Outcomes)+len(next.Gaps) > 0 || next.More {
		t.Errorf("got %v after the end", next)
	}
}

func TestFeedReadsRecordsOfEarlierReleases(t *testing.T) {
	n := newNode(t, 1_000_000)
	now := time.Now().UnixMilli()
	store := func(log *recordlog.Log, id decisions.ID, kind byte, m proto.Message) {
		data, _ := proto.Marshal(m)
		log.Append(now, [2]uint64{id.Key()}, append([]byte{kind}, data...))
	}
	for i, institution := range []string{"guest", "acme"} {
		id := decisions.ID{byte(now >> 40), byte(now >> 32), byte(now >> 24), byte(now >> 16), byte(now >> 8), byte(now), 15: byte(i)}
		store(n.logs[0], id, 'd', &apiv1.Decision{Institution: institution, Answer: &apiv1.CheckResponse{DecisionId: id.String()}})
		store(n.logs[2], id, 'o', &apiv1.PaymentOutcome{DecisionId: id.String(), Result: "approved"})
	}
	page := n.read("")
	if len(page.Decisions) != 1 || len(page.Outcomes) != 1 || page.Decisions[0].AtMs != now ||
		!strings.HasSuffix(page.Decisions[0].Id, "01") || page.Outcomes[0].Outcome.DecisionId != page.Decisions[0].Id {
		t.Errorf("got %v, want the decision and the outcome of acme", page)
	}
}

func TestFeedCountsDroppedAnswers(t *testing.T) {
	n := newNode(t, 0)
	n.record("acme", "allow", &check.Query{})
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	_ = n.recorder.RecordGaps(ended, time.Now)
	if gaps := n.read("").Gaps; len(gaps) != 1 || gaps[0].Cause != "dropped" || gaps[0].Count != 1 || gaps[0].Log != "allowed" {
		t.Errorf("got the gaps %v", gaps)
	}
}

func TestFeedRefusesACursorThatIsCutOrOfAnotherNode(t *testing.T) {
	n := newNode(t, 0)
	for _, text := range []string{n.read("").Cursor[:100], new(cursor).encode("n2"), "?"} {
		if _, err := n.ReadFeed(t.Context(), &apiv1.ReadFeedRequest{Cursor: text}); status.Code(err) != codes.InvalidArgument {
			t.Errorf("%s: got %v", text, err)
		}
	}
}

// Readers store cursors and the ids of outcomes.
func TestCursorAndOutcomeIDDoNotChange(t *testing.T) {
	c := cursor{logs: [3]recordlog.Cursor{{Run: 1, Next: 2, Time: 3, Lacking: 4}}}
	if got, want := c.encode("n1"), "AAAAAAAAAAEAAAAAAAAAAgAAAAAAAAADAAAAAAAAAAQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAa3n6xw"; got != want {
		t.Errorf("got the cursor %s", got)
	}
	if got := outcomeID(1, &apiv1.PaymentOutcome{DecisionId: "ab", Result: "approved", AtMs: 2}); got != "285135b78e6310da0c2051dc649313d5" {
		t.Errorf("got the id %s", got)
	}
}

func FuzzCursor(f *testing.F) {
	f.Add(new(cursor).encode("n1"))
	f.Fuzz(func(t *testing.T, text string) {
		if c, err := parseCursor(text, "n1"); err == nil && text != "" && c.encode("n1") != text {
			t.Errorf("%q was accepted", text)
		}
	})
}
