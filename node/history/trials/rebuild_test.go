package trials

import (
	"context"
	"fmt"
	"strings"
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
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

// historyNode stores payments of one merchant, made after noon. Its clock shows an hour after noon.
type historyNode struct {
	*Service
	t       *testing.T
	logs    *decisions.Logs
	sibling *fakeSibling // may be nil
}

// fakeSibling has no payments.
type fakeSibling struct {
	grpc.ClientConnInterface
	survey             *apiv1.HistorySurvey
	surveyErr, readErr error
}

func (s *fakeSibling) Invoke(_ context.Context, _ string, req, reply any, _ ...grpc.CallOption) error {
	if page, ok := reply.(*apiv1.HistoryPage); ok {
		page.ToMs = req.(*apiv1.ReadHistoryRequest).ToMs
		return s.readErr
	}
	proto.Merge(reply.(*apiv1.HistorySurvey), s.survey)
	return s.surveyErr
}

func newHistoryNode(t *testing.T, sibling *fakeSibling) *historyNode {
	n := &historyNode{t: t, sibling: sibling}
	now := time.UnixMilli(noon).Add(time.Hour)
	e := &env.Env{
		Config: &config.Config{}, Identity: identity.Identity{Institution: "acme"}, Now: func() time.Time { return now },
		Caller: func(context.Context) identity.Identity {
			return identity.Identity{Institution: "acme", Role: identity.RoleMember}
		},
		Dial: func(*risk.NodeRecord) (grpc.ClientConnInterface, error) { return n.sibling, nil },
		Nodes: func() ([]*risk.NodeRecord, error) {
			if n.sibling == nil {
				return nil, nil
			}
			sibling := &risk.NodeRecord{}
			sibling.Node, sibling.Name, sibling.Institution = risk.ID{2}, "n2", "acme"
			return []*risk.NodeRecord{sibling}, nil
		},
	}
	checker, err := check.New(check.Config{Dynamics: check.NewVelocityCounters(1024, 0, 0), Now: e.Now})
	if err != nil {
		t.Fatal(err)
	}
	if n.logs, err = decisions.Open(t.TempDir(), decisions.Options{Keep: 48 * time.Hour, Bytes: 1 << 28, Now: e.Now}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.logs.Close() })
	n.Service = NewService(e, &answers.Service{Env: e, Archive: decisions.NewArchive(n.logs, "n1", now.UnixMilli, func(string) bool { return false })}, checker, &memberNode{})
	n.Counters = n
	return n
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
	if err != nil || !n.logs.Allowed.Append(d.AtMs, [2]uint64{parseID(d.Id).Key()}, append([]byte{'d'}, record...)) || n.logs.Allowed.Flush() != nil {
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

func TestRebuiltCountersAreLowerBoundsAfterAGap(t *testing.T) {
	gapUntil := func(to int64) *fakeSibling {
		return &fakeSibling{survey: &apiv1.HistorySurvey{Gaps: []*apiv1.HistoryGap{{FromMs: to - 10, ToMs: to, Checks: 3}}}}
	}
	for name, test := range map[string]struct {
		sibling *fakeSibling
		gap     string
	}{
		"one node":              {},
		"sibling is down":       {&fakeSibling{surveyErr: status.Error(codes.Unavailable, "")}, "+node"},
		"sibling fails later":   {&fakeSibling{readErr: status.Error(codes.Unavailable, "")}, "+node"},
		"expired in the window": {&fakeSibling{survey: &apiv1.HistorySurvey{KeptFromMs: noon - minuteMillis}}, "+kept"},
		"expired before it":     {&fakeSibling{survey: &apiv1.HistorySurvey{KeptFromMs: noon - 11*minuteMillis}}, ""},
		"dropped in the window": {gapUntil(noon - minuteMillis), "+dropped"},
		"dropped before it":     {gapUntil(noon - 11*minuteMillis), ""},
	} {
		t.Run(name, func(t *testing.T) {
			n := newHistoryNode(t, test.sibling)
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
	n := newHistoryNode(t, nil)
	n.store(1)
	n.store(2, func(d *apiv1.Decision) { d.Subjects[0].Tokens = []*apiv1.AskedToken{newToken, d.Subjects[0].Tokens[0]} })
	n.wantStopped(noon, "merchant.count_10m >= 1", "1")
	n.wantStopped(noon, "merchant.parties_10m >= 1", "0+key")
	n.store(3, func(d *apiv1.Decision) { d.Subjects[0].Tokens[0] = newToken })
	n.wantStopped(noon, "merchant.count_10m >= 1", "2+key")
}

func TestRebuiltCountersIncludeAFraudOfAnOlderPayment(t *testing.T) {
	n := newHistoryNode(t, nil)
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
	n := newHistoryNode(t, nil)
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
