package trials

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

// historyNode stores payments of one merchant, made after noon. Its clock shows an hour after noon.
type historyNode struct {
	*Service
	t       *testing.T
	logs    *decisions.Logs
	sibling atomic.Pointer[historyNode] // nil while it is down
	// removedUntil is the time up to which the node tells its sibling that it has removed its checks.
	removedUntil int64
}

func newHistoryNode(t *testing.T) *historyNode { return openHistoryNode(t, nil, 0) }

// newSiblings returns two nodes of one institution.
func newSiblings(t *testing.T) (n1, n2 *historyNode) {
	nodes := []*risk.NodeRecord{{Node: risk.ID{0}, Name: "n1", Institution: "acme"}, {Node: risk.ID{1}, Name: "n2", Institution: "acme"}}
	return openHistoryNode(t, nodes, 0), openHistoryNode(t, nodes, 1)
}

func openHistoryNode(t *testing.T, nodes []*risk.NodeRecord, number byte) *historyNode {
	n := &historyNode{t: t}
	now := time.UnixMilli(noon).Add(time.Hour)
	e := &env.Env{
		Config: &config.Config{Name: fmt.Sprint("n", number+1)}, ID: risk.ID{number}, Identity: identity.Identity{Institution: "acme"},
		Now: func() time.Time { return now }, Log: slog.New(slog.DiscardHandler),
		Caller: func(context.Context) identity.Identity {
			return identity.Identity{Institution: "acme", Role: identity.RoleMember}
		},
		Dial: func(*risk.NodeRecord) (grpc.ClientConnInterface, error) {
			return siblingConn{to: n.sibling.Load()}, nil
		},
		Nodes: func() ([]*risk.NodeRecord, error) { return nodes, nil },
	}
	checker, err := check.New(check.Config{Dynamics: check.NewVelocityCounters(1024, 0, 0), Now: e.Now})
	if err != nil {
		t.Fatal(err)
	}
	if n.logs, err = decisions.Open(t.TempDir(), decisions.Options{Node: e.Config.Name, Logger: e.Log, Keep: 48 * time.Hour, Bytes: 1 << 28, Now: e.Now}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.logs.Close() })
	service := &answers.Service{Env: e, Copies: copies.New(e), Archive: decisions.NewArchive(n.logs, e.Config.Name, now.UnixMilli, func(string) bool { return false })}
	if nodes != nil {
		service.Copies = copies.New(e, copies.Log{Name: "allowed", Log: n.logs.Allowed}, copies.Log{Name: "outcomes", Log: n.logs.Outcomes})
	}
	n.Service = NewService(e, service, checker, &memberNode{})
	n.Counters = n
	return n
}

// siblingConn is an in-memory connection. If to is nil, the node is down.
type siblingConn struct {
	grpc.ClientConnInterface
	to *historyNode
}

func (c siblingConn) Invoke(ctx context.Context, _ string, req, reply any, _ ...grpc.CallOption) error {
	if c.to == nil {
		return status.Error(codes.Unavailable, "connection refused")
	}
	resp, err := c.to.answers.Copies.CopyLogs(ctx, req.(*apiv1.CopyLogsRequest))
	if err == nil {
		resp.Logs["allowed"].RemovedUntilMs = c.to.removedUntil
		proto.Merge(reply.(proto.Message), resp)
	}
	return err
}

// follow copies a sibling from now on, and waits for the first copy. A nil sibling is down.
func (n *historyNode) follow(sibling *historyNode) {
	n.sibling.Store(sibling)
	var running sync.WaitGroup
	running.Go(func() { _ = n.answers.Copies.Run(n.t.Context()) })
	n.t.Cleanup(running.Wait)
	if err := n.answers.Copies.Await(n.t.Context(), 0); err != nil {
		n.t.Fatal(err)
	}
}

func (n *historyNode) Connect(archive *decisions.Archive, checker *check.Checker) {
	archive.OnReport = func(d *apiv1.Decision, report check.Report) {
		q := &check.Query{Now: time.UnixMilli(d.AtMs), Payment: ReadPayment(d.Payment)}
		q.Subjects, _ = AppendSubjects(nil, d)
		checker.CountReport(q, report)
	}
}

func (n *historyNode) store(millis int, options ...func(*apiv1.Decision)) *apiv1.Decision {
	d := newDecision(millis, fmt.Sprint("T-", millis), 1, 1)
	d.Institution, d.Answer.DecisionId, d.Subjects[0].Tokens[0].Epoch = "acme", d.Id, 1
	for _, option := range options {
		option(d)
	}
	record, err := d.MarshalVT()
	if err != nil || !n.logs.Allowed.Append(d.AtMs, [2]uint64{parseID(d.Id).Key(), decisions.TransactionKey(d.Payment.TransactionId)}, append([]byte{'d'}, record...)) || n.logs.Allowed.Flush() != nil {
		n.t.Fatal("the decision was not stored", err)
	}
	return d
}

// wantStopped tries a condition. want is the number, with a plus for a lower bound, and the causes of the gaps.
func (n *historyNode) wantStopped(from int64, when, want string) {
	n.t.Helper()
	source := strings.Replace(denyAllRules, "payment.amount > 0", when, 1)
	result, err := n.TryRules(n.t.Context(), &apiv1.TryRulesRequest{Source: []byte(source), Own: true, FromMs: from})
	if err != nil {
		n.t.Fatal(err)
	}
	got := fmt.Sprint(result.Stopped.All.All.Payments)
	if result.Stopped.All.All.Incomplete {
		got += "+"
	}
	if got += strings.Join(result.Reach.CounterGaps, ","); got != want || result.Released.All.All.Incomplete {
		n.t.Errorf("%s: got %s, want %s in %v", when, got, want, result)
	}
}

// dropChecks records that the node could not store a check of a period.
func (n *historyNode) dropChecks(from, to int64) {
	n.logs.Allowed.Append(from, [2]uint64{}, make([]byte, 64<<20)) // too large
	times := []int64{from, from}                                   // for the rate, and for the start of the gap
	now := func() (at time.Time) {
		at, times = time.UnixMilli(times[0]), append(times[1:], to)
		return at
	}
	ended, cancel := context.WithCancel(n.t.Context())
	cancel()
	_ = decisions.NewRecorder(decisions.NodeIDPrefix{}, n.logs, 0).RecordGaps(ended, now)
}

// expiredUntil makes n2 report that it has removed its checks up to a time.
func expiredUntil(until int64) func(n1, n2 *historyNode) {
	return func(n1, n2 *historyNode) {
		n2.removedUntil = until
		n1.follow(n2)
	}
}

func TestTrialCountsEachPaymentOfBothNodesOnceWhileOneIsDown(t *testing.T) {
	n1, n2 := newSiblings(t)
	for i := range 10 {
		[]*historyNode{n1, n2}[i%2].store(10 * i)
	}
	n2.store(1, func(d *apiv1.Decision) { d.Payment.TransactionId = "T-0" }) // a retry after a failover
	n1.follow(n2)
	for _, sibling := range []*historyNode{n2, nil} {
		n1.sibling.Store(sibling)
		n1.wantStopped(noon, "merchant.count_10m >= 3", "7")
		n1.wantStopped(noon, "payment.amount > 0", "10")
		result, err := n1.TryRules(t.Context(), &apiv1.TryRulesRequest{Source: []byte(denyAllRules)})
		if err != nil || result.Reach.Payments.Payments != 10 || result.Stopped.All.All.Payments != 10 || len(result.Reach.Missing) > 0 {
			t.Errorf("the trial of a network set: got %v, %v; want 10 payments", result, err)
		}
	}
}

func TestTrialNamesASiblingThatWasNeverCopied(t *testing.T) {
	n1, _ := newSiblings(t)
	n1.store(1)
	n1.follow(nil)
	result, err := n1.TryRules(t.Context(), &apiv1.TryRulesRequest{Source: []byte(denyAllRules)})
	if missing := result.GetReach().GetMissing(); len(missing) != 1 || missing[0].Name != "n2" || missing[0].Why != "cannot be reached" || result.Reach.Payments.Payments != 1 {
		t.Errorf("got %v, %v", result, err)
	}
}

func TestRebuiltCountersAreLowerBoundsAfterAGap(t *testing.T) {
	droppedUntil := func(to int64) func(n1, n2 *historyNode) {
		return func(n1, n2 *historyNode) {
			n2.dropChecks(to-10, to)
			n1.follow(n2)
		}
	}
	for name, test := range map[string]struct {
		prepare func(n1, n2 *historyNode)
		gap     string
	}{
		"sibling has no payments":    {func(n1, n2 *historyNode) { n1.follow(n2) }, ""},
		"sibling has never answered": {func(n1, _ *historyNode) { n1.follow(nil) }, "+node"},
		"expired in the window":      {expiredUntil(noon - minuteMillis), "+kept"},
		"expired before it":          {expiredUntil(noon - 11*minuteMillis), ""},
		"dropped in the window":      {droppedUntil(noon - minuteMillis), "+dropped"},
		"dropped before it":          {droppedUntil(noon - 11*minuteMillis), ""},
	} {
		t.Run(name, func(t *testing.T) {
			n, sibling := newSiblings(t)
			test.prepare(n, sibling)
			for i := range 10 {
				n.store(2 * i)
				n.store(2*i+1, func(d *apiv1.Decision) { d.Institution = "acme-guest" })
			}
			n.wantStopped(noon, "merchant.count_10m >= 3", "7"+test.gap)
			n.wantStopped(noon+10, "merchant.count_10m >= 3", "5"+test.gap)
			n.wantStopped(noon, "merchant.count_10m >= 30", "0"+test.gap)
			if test.gap != "" {
				n.wantStopped(noon, "merchant.count_10m < 3", "0"+test.gap)
				n.wantStopped(noon, "merchant.fraud_count_10m == 0", "0"+test.gap)
			}
		})
	}
}

func TestRebuiltCountersCrossAKeyRotationOnlyWithBothKeys(t *testing.T) {
	newToken := &apiv1.AskedToken{Epoch: 2, Token: []byte("0123456789abcdef")}
	n := newHistoryNode(t)
	n.store(1)
	n.store(2, func(d *apiv1.Decision) { d.Subjects[0].Tokens = []*apiv1.AskedToken{newToken, d.Subjects[0].Tokens[0]} })
	n.wantStopped(noon, "merchant.count_10m >= 1", "1")
	n.wantStopped(noon, "merchant.parties_10m >= 1", "0+key")
	n.store(3, func(d *apiv1.Decision) { d.Subjects[0].Tokens[0] = newToken })
	n.wantStopped(noon, "merchant.count_10m >= 1", "2+key")
}

func TestRebuiltCountersIncludeAFraudOfAnOlderPayment(t *testing.T) {
	n := newHistoryNode(t)
	old := n.store(1)
	const reportedAt = noon + 40*minuteMillis
	record, err := (&apiv1.PaymentOutcome{DecisionId: old.Id, TransactionId: "T-1", Result: "charged_back", AtMs: reportedAt}).MarshalVT()
	if err != nil || !n.logs.Outcomes.Append(reportedAt, [2]uint64{parseID(old.Id).Key()}, append([]byte{'o'}, record...)) {
		t.Fatal("the outcome was not stored", err)
	}
	for _, minute := range []int{39, 41, 49, 55} {
		n.store(minute * minuteMillis)
	}
	n.wantStopped(noon+30*minuteMillis, "merchant.fraud_count_10m == 1", "2")
}

func TestHistoryPagesNeitherLoseNorRepeatChecks(t *testing.T) {
	n := newHistoryNode(t)
	for i := range 300 {
		n.store(i^3, func(d *apiv1.Decision) { // out of order, and without an id that would hide a repeat
			d.Program, d.Payment.TransactionId = strings.Repeat("x", 10_000), ""
		})
	}
	n.wantStopped(noon, "merchant.count_10m >= 100", "200")
}

func TestReplayPlanPrefersTheNewestChecks(t *testing.T) {
	var marks []int64 // a thousand checks in each millisecond
	for i := range int64(2000) {
		marks = append(marks, 11_999-i)
	}
	for name, test := range map[string]struct {
		from, reach int64
		budget      int
		want        replayPlan
	}{
		"all fit":           {11_500, 100, 700_000, replayPlan{11_400, 11_500, "", 700_000}},
		"shorter period":    {11_000, 10, 100_000, replayPlan{11_900, 11_910, "time", 100_000}},
		"window too long":   {11_000, 900, 100_000, replayPlan{11_900, 11_950, "time", 100_000}},
		"too many payments": {0, 10, maxReplayed, replayPlan{10_958, 10_968, "room", 2_001_000}},
	} {
		if got := planReplay(marks, test.from, test.reach, test.budget); got != test.want {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

func TestNetworkTrialIsIncompleteOnlyIfAChangedRuleLacksCounters(t *testing.T) {
	const often = "often deny payee.count_1h > 3"
	for added, want := range map[string]bool{"large deny payment.amount > 9999": false, "new deny payee.count_24h == 0": true} {
		trial := New(compileRules(t, often), compileRules(t, often, added), 0, withoutCounters(t))
		if got := runTrial(t, trial, []*apiv1.Decision{newDecision(1, "a", 1, 1)}).Stopped.All.All; got.Payments != 0 || got.Incomplete != want {
			t.Errorf("%s: got %v", added, got)
		}
	}
}
