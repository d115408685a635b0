package decisions

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// testNode is an Archive with a fake clock.
type testNode struct {
	*Archive
	idPart        NodeIDPrefix
	now           int64
	decisionCount uint64
}

const startTime = int64(1_790_000_000_000)

func newTestNode(t testing.TB, name string) *testNode {
	t.Helper()
	node := &testNode{now: startTime, idPart: NodeIDPrefix([]byte(name + "----"))}
	logs, err := Open(t.TempDir(), Options{
		Node: name, Keep: 180 * 24 * time.Hour, Bytes: 1 << 30, Now: func() time.Time { return time.UnixMilli(node.now) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := logs.Close(); err != nil {
			t.Error(err)
		}
	})
	node.Archive = NewArchive(logs, name, func() int64 { return node.now }, func(text string) bool { return strings.Contains(text, "13800138000") })
	return node
}

// storeDecision stores a decision the way Recorder does, and returns its id.
func (node *testNode) storeDecision(t testing.TB, answeredAt int64, institution, transactionID, advice string, edits ...func(*apiv1.Decision)) string {
	t.Helper()
	node.decisionCount++
	id := ID{}
	binary.BigEndian.PutUint64(id[8:], node.decisionCount)
	binary.BigEndian.PutUint16(id[:2], uint16(answeredAt>>32))
	binary.BigEndian.PutUint32(id[2:6], uint32(answeredAt))
	copy(id[6:], node.idPart[:])
	decision := &apiv1.Decision{Institution: institution, Payment: &apiv1.Payment{TransactionId: transactionID, Phase: "pre"},
		Answer: &apiv1.CheckResponse{Advice: advice, DecisionId: id.String()}}
	for _, edit := range edits {
		edit(decision)
	}
	data, err := decision.MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	log := node.logs.Advised
	if advice == "allow" {
		log = node.logs.Allowed
	}
	if !log.Append(answeredAt, [2]uint64{id.Key(), TransactionKey(transactionID)}, append([]byte{kindDecision}, data...)) {
		t.Fatal("the answer was not stored")
	}
	return id.String()
}

func (node *testNode) list(t testing.TB, req *apiv1.ListDecisionsRequest) *apiv1.ListDecisionsResponse {
	t.Helper()
	f, err := ParseFilter(req, "acme")
	if err != nil {
		t.Fatal(err)
	}
	page, err := node.List(context.Background(), f)
	if err != nil {
		t.Fatal(err)
	}
	return page
}

func joinTransactionIDs(list []*apiv1.Decision) string {
	var ids []string
	for _, d := range list {
		ids = append(ids, d.Payment.TransactionId)
	}
	return strings.Join(ids, " ")
}

func newToken(firstByte byte) []byte { return append([]byte{firstByte}, make([]byte, 15)...) }

func TestListAppliesEachFilterField(t *testing.T) {
	node := newTestNode(t, "n1")
	node.storeDecision(t, startTime, "acme", "T-1", "allow")
	node.storeDecision(t, startTime+1000, "acme", "T-2", "deny", func(decision *apiv1.Decision) {
		decision.Answer.Reasons = []*apiv1.Reason{{Rule: "night-limit"}, {Listing: "12.0", Matched: []*apiv1.Matched{{Listing: "12.1"}}}}
		decision.Answer.Shadow = []string{"own/trial"}
		decision.Subjects = []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Token: newToken(1)}, {Token: newToken(2)}}}}
	})
	node.storeDecision(t, startTime+2000, "acme", "T-3", "step_up", func(decision *apiv1.Decision) { decision.Payment.Phase = "in" })
	node.storeDecision(t, startTime+2500, "beta", "T-1", "deny")
	node.now = startTime + 10_000
	if _, err := node.Report(context.Background(), []*apiv1.PaymentOutcome{{TransactionId: "T-2", Result: "charged_back"}}, "acme"); err != nil {
		t.Fatal(err)
	}
	subject := func(kind, role string, firstByte byte) *apiv1.Subject {
		return &apiv1.Subject{Kind: kind, Role: role, Tokens: []*apiv1.AskedToken{{Token: newToken(firstByte)}}}
	}
	for name, c := range map[string]struct {
		req  *apiv1.ListDecisionsRequest
		want string
	}{
		"all, the newest first":          {&apiv1.ListDecisionsRequest{}, "T-3 T-2 T-1"},
		"a transaction":                  {&apiv1.ListDecisionsRequest{TransactionId: "T-1"}, "T-1"},
		"a start time":                   {&apiv1.ListDecisionsRequest{FromMs: startTime + 1000}, "T-3 T-2"},
		"an end time":                    {&apiv1.ListDecisionsRequest{ToMs: startTime + 1000}, "T-1"},
		"a transaction and a later time": {&apiv1.ListDecisionsRequest{TransactionId: "T-1", FromMs: startTime + 1}, ""},
		"a minimum advice":               {&apiv1.ListDecisionsRequest{Advice: "limit"}, "T-2"},
		"allow as minimum advice":        {&apiv1.ListDecisionsRequest{Advice: "allow"}, "T-3 T-2 T-1"},
		"a rule":                         {&apiv1.ListDecisionsRequest{Rule: "night-limit"}, "T-2"},
		"a rule in shadow":               {&apiv1.ListDecisionsRequest{Rule: "own/trial"}, "T-2"},
		"a part of a rule's name":        {&apiv1.ListDecisionsRequest{Rule: "night"}, ""},
		"a listing":                      {&apiv1.ListDecisionsRequest{Listing: "12.0"}, "T-2"},
		"a listing in Matched":           {&apiv1.ListDecisionsRequest{Listing: "12.1"}, "T-2"},
		"a subject":                      {&apiv1.ListDecisionsRequest{Subject: subject("merchant", "", 2)}, "T-2"},
		"a subject in its role":          {&apiv1.ListDecisionsRequest{Subject: subject("merchant", "payee", 1)}, "T-2"},
		"a subject in another role":      {&apiv1.ListDecisionsRequest{Subject: subject("merchant", "payer", 1)}, ""},
		"a subject of another kind":      {&apiv1.ListDecisionsRequest{Subject: subject("phone", "", 1)}, ""},
		"a phase":                        {&apiv1.ListDecisionsRequest{Phase: "in"}, "T-3"},
		"an outcome":                     {&apiv1.ListDecisionsRequest{Outcome: "charged_back"}, "T-2"},
		"another outcome":                {&apiv1.ListDecisionsRequest{Outcome: "approved"}, ""},
		"no outcome":                     {&apiv1.ListDecisionsRequest{Outcome: "none"}, "T-3 T-1"},
		"an outcome and an earlier time": {&apiv1.ListDecisionsRequest{Outcome: "charged_back", ToMs: startTime}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if got := joinTransactionIDs(node.list(t, c.req).Decisions); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestParseFilterReportsInvalidField(t *testing.T) {
	for field, req := range map[string]*apiv1.ListDecisionsRequest{
		"advice: ":                  {Advice: "refuse"},
		"phase: ":                   {Phase: "later"},
		"outcome: ":                 {Outcome: "lost"},
		"after: ":                   {After: "0193f0e2a1b2deadbeef00000000000"},
		"to_ms: ":                   {FromMs: 2, ToMs: 1},
		"subject.kind: ":            {Subject: &apiv1.Subject{Kind: "car"}},
		"subject.role: ":            {Subject: &apiv1.Subject{Kind: "ip", Role: "thief"}},
		"subject.value: ":           {Subject: &apiv1.Subject{Kind: "ip"}},
		"subject.tokens[0].token: ": {Subject: &apiv1.Subject{Kind: "ip", Tokens: []*apiv1.AskedToken{{Token: []byte{1}}}}},
	} {
		if _, err := ParseFilter(req, "acme"); err == nil || !strings.HasPrefix(err.Error(), field) {
			t.Errorf("want an error with the prefix %q, got %v", field, err)
		}
	}
}

// A client that pages through the results gets each matching decision once and in order. This must
// hold for any number of nodes, while new decisions arrive, and when log records are slightly out
// of order.
func TestPagingReturnsEachDecisionOnce(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		nodes := make([]*testNode, rapid.IntRange(1, 3).Draw(r, "nodes"))
		for i := range nodes {
			nodes[i] = newTestNode(t, fmt.Sprintf("n%d", i))
		}
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(r, "seed"), 0))
		maxStepMillis := rapid.SampledFrom([]int64{1, 50, 10_000, 10_000_000}).Draw(r, "spread")
		advices := []string{"allow", "allow", "allow", "step_up", "deny"}
		var want []string
		req := &apiv1.ListDecisionsRequest{Advice: rapid.SampledFrom([]string{"", "observe", "deny"}).Draw(r, "advice"), Limit: uint32(rapid.IntRange(1, 40).Draw(r, "limit"))}
		matchingAdvices := map[string]string{"": "allow step_up deny", "observe": "step_up deny", "deny": "deny"}[req.Advice]
		answeredAt := startTime
		add := func(isWanted bool) {
			answeredAt += random.Int64N(maxStepMillis)
			advice := advices[random.IntN(len(advices))]
			id := nodes[random.IntN(len(nodes))].storeDecision(t, answeredAt-random.Int64N(20), "acme", "T", advice)
			if isWanted && strings.Contains(matchingAdvices, advice) {
				want = append(want, id)
			}
		}
		for range rapid.IntRange(0, 400).Draw(r, "decisions") {
			add(true)
		}
		var got []string
		for calls := 0; ; calls++ {
			if calls > 2_000 {
				r.Fatal("paging does not terminate")
			}
			for _, n := range nodes {
				n.now = answeredAt
			}
			reader := nodes[calls%len(nodes)] // a cursor is valid at every node
			reader.copyFrom(t, nodes...)
			page := reader.list(t, req)
			for _, d := range page.Decisions {
				got = append(got, d.Id)
			}
			if req.After = page.Next; req.After == "" {
				break
			}
			answeredAt += 100
			add(false)
		}
		slices.Sort(want)
		slices.Reverse(want)
		if !slices.Equal(got, want) {
			r.Fatalf("got %d decisions, want %d", len(got), len(want))
		}
	})
}

// Even if nothing matches, one call must not read all records. It must return an empty page with a
// cursor.
func TestListRespectsWorkBudget(t *testing.T) {
	node := newTestNode(t, "n1")
	for i := range int64(30_000) {
		node.storeDecision(t, startTime+i/10, "acme", "", "step_up")
	}
	node.now = startTime + 3_000
	f, err := ParseFilter(&apiv1.ListDecisionsRequest{Phase: "post"}, "acme")
	if err != nil {
		t.Fatal(err)
	}
	calls := 0
	for ; calls == 0 || f.belowID != ""; calls++ {
		page, err := node.List(t.Context(), f)
		if err != nil || len(page.Decisions) > 0 {
			t.Fatal(page, err)
		}
		if f, err = ParseFilter(&apiv1.ListDecisionsRequest{Phase: "post", After: page.Next}, "acme"); err != nil {
			t.Fatal(err)
		}
	}
	if minCalls := 30_000 * decodeCost / (maxWork + maxWindowWork); calls < minCalls {
		t.Errorf("only %d calls read all records, despite a budget of %d each", calls, maxWork)
	}
}

func TestListCountsMissingAnswers(t *testing.T) {
	node := newTestNode(t, "n1")
	node.storeDecision(t, startTime, "acme", "T-1", "allow")
	gap := RecordingGap{From: startTime + 10_000, To: startTime + 20_000, Count: 7}
	if !node.logs.Allowed.Append(gap.To, [2]uint64{gapKey}, gap.append(nil)) {
		t.Fatal("the gap was not stored")
	}
	node.now = startTime + 30_000
	for name, c := range map[string]struct {
		req  *apiv1.ListDecisionsRequest
		want uint64
	}{
		"all":                     {&apiv1.ListDecisionsRequest{}, 7},
		"a transaction":           {&apiv1.ListDecisionsRequest{TransactionId: "T-2"}, 7},
		"the time before the gap": {&apiv1.ListDecisionsRequest{ToMs: startTime + 10_000}, 0},
		"the time after the gap":  {&apiv1.ListDecisionsRequest{FromMs: startTime + 20_001}, 0},
		"only denied payments":    {&apiv1.ListDecisionsRequest{Advice: "deny"}, 0},
	} {
		if got := node.list(t, c.req).LeftOut; got != c.want {
			t.Errorf("%s: got unexpected LeftOut %d", name, got)
		}
	}
	for answeredAt, wantReason := range map[int64]string{startTime + 15_000: "too busy at the time", startTime + 25_000: "no decision was found with this id"} {
		id, _ := ParseID(firstIDAt(answeredAt))
		_, err := node.Get(t.Context(), id, "acme")
		if _, isNotFound := errors.AsType[*NotFoundError](err); !isNotFound || !strings.HasSuffix(strings.Split(err.Error(), ": this node had ")[0], wantReason) && !strings.Contains(err.Error(), wantReason) {
			t.Errorf("%d: %v", answeredAt, err)
		}
	}
}

// After answers were removed, both a page and the not-found error must say how far back the log
// reaches.
func TestListReportsRetentionStart(t *testing.T) {
	node := newTestNode(t, "n1")
	oldID := node.storeDecision(t, startTime, "acme", "T-1", "deny")
	node.storeDecision(t, startTime+60_000, "acme", "T-2", "allow")
	if from := node.list(t, &apiv1.ListDecisionsRequest{}).KeptFromMs; from != 0 {
		t.Errorf("got KeptFromMs %d, want 0", from)
	}
	node.now = startTime + 181*dayMillis
	node.storeDecision(t, node.now, "acme", "T-3", "deny")
	if from := node.list(t, &apiv1.ListDecisionsRequest{}).KeptFromMs; from <= startTime {
		t.Errorf("got KeptFromMs %d, want a time after the removed answer", from)
	}
	id, _ := ParseID(oldID)
	if _, err := node.Get(t.Context(), id, "acme"); err == nil || !strings.Contains(err.Error(), "too old") {
		t.Error(err)
	}
}

func TestListReportsRetentionStartIfAllAllowAnswersHaveExpired(t *testing.T) {
	node := newTestNode(t, "n1")
	node.storeDecision(t, startTime, "acme", "T-1", "allow")
	node.now = startTime + 181*dayMillis
	if from, want := node.list(t, &apiv1.ListDecisionsRequest{}).AllowedFromMs, startTime+dayMillis; from != want {
		t.Errorf("got AllowedFromMs %d, want %d", from, want)
	}
}

func TestOnlyAHigherLimitGivesLargerPages(t *testing.T) {
	for limit, want := range map[uint32]int{0: 100, 7: 7, 500: 500, 5000: 1000} {
		if got := Limit(&apiv1.ListDecisionsRequest{Limit: limit}); got != want {
			t.Errorf("limit %d: got pages of %d, want %d", limit, got, want)
		}
	}
}

func BenchmarkList(b *testing.B) {
	node := newTestNode(b, "n1")
	for i := range int64(500_000) {
		advice := "allow"
		if i%100 == 0 {
			advice = "deny"
		}
		node.storeDecision(b, startTime+i/20, "acme", fmt.Sprint("T-", i), advice, func(decision *apiv1.Decision) {
			decision.Subjects = []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Token: newToken(1)}}}}
			decision.Answer.Root, decision.Program = make([]byte, 32), strings.Repeat("x", 300)
		})
		if i%1000 == 0 {
			_ = node.logs.Allowed.Flush()
		}
	}
	node.now = startTime + 25_000
	for name, req := range map[string]*apiv1.ListDecisionsRequest{
		"newest":      {},
		"transaction": {TransactionId: "T-77"},
		"no match":    {Rule: "no-such-rule"},
		"no outcome":  {Outcome: "none"},
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				node.list(b, req)
			}
		})
	}
}
