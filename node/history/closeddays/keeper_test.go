package closeddays

import (
	"context"
	"log/slog"
	"path"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/risk"
)

// To close a day, an institution submits its final payment totals for that day. It can do so only
// after the day has ended.

var hubID = risk.ID{9}

type fakeState struct{}

func (fakeState) Network() (*risk.Network, error)            { return &risk.Network{Hub: hubID}, nil }
func (fakeState) DayCommitments(func(*risk.ClosedDay)) error { return nil }

type callerKey struct{}

func callerContext(t *testing.T, institution, role string) context.Context {
	return context.WithValue(t.Context(), callerKey{}, identity.Identity{Institution: institution, Role: role})
}

// testConn is an in-memory connection to a Keeper. The from field is the institution of the calling
// node.
type testConn struct {
	grpc.ClientConnInterface
	from string
	to   *Keeper
}

func (c testConn) Invoke(ctx context.Context, method string, req, reply any, _ ...grpc.CallOption) error {
	ctx = context.WithValue(ctx, callerKey{}, identity.Identity{Institution: c.from, Role: identity.RoleNode})
	var resp proto.Message
	var err error
	switch path.Base(method) {
	case "KeepDays":
		resp, err = c.to.KeepDays(ctx, proto.CloneOf(req.(*apiv1.KeepDaysRequest)))
	case "ListDays":
		resp, err = c.to.ListDays(ctx, req.(*apiv1.ListDaysRequest))
	default:
		err = status.Error(codes.Unimplemented, method)
	}
	if err == nil {
		proto.Merge(reply.(proto.Message), resp)
	}
	return err
}

// newTestNodes returns four connected keepers: two of "member", one of the hub, and one of "other".
func newTestNodes(t *testing.T) map[string]*Keeper {
	nodes, records := map[string]*Keeper{}, []*risk.NodeRecord{}
	for i, node := range []struct{ name, institution string }{{"one", "member"}, {"two", "member"}, {"hub", "hub"}, {"other", "other"}} {
		record := &risk.NodeRecord{Node: risk.ID{byte(i + 1)}, Name: node.name, Institution: node.institution}
		records = append(records, record)
		reporter := risk.ID{byte(i + 1)}
		if node.institution == "hub" {
			reporter = hubID
		}
		nodes[node.name] = New(&env.Env{Config: &config.Config{Data: t.TempDir(), Reporter: reporter.String()}, ID: record.Node,
			Identity: identity.Identity{Institution: node.institution}, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return noon },
			Nodes:  func() ([]*risk.NodeRecord, error) { return records, nil },
			Caller: func(ctx context.Context) identity.Identity { return ctx.Value(callerKey{}).(identity.Identity) },
			Dial: func(to *risk.NodeRecord) (grpc.ClientConnInterface, error) {
				return testConn{from: node.institution, to: nodes[to.Name]}, nil
			}}, fakeState{})
	}
	return nodes
}

var noon = time.Date(2026, 12, 4, 12, 0, 0, 0, time.UTC)

func newDay(date string, closedAt time.Time) *apiv1.KeepDaysRequest {
	return &apiv1.KeepDaysRequest{Days: []*apiv1.ClosedDay{{Date: date, Version: 1, ClosedAtMs: closedAt.UnixMilli(), Sealed: []byte("sums of " + date)}}}
}

func TestDayIsReplicatedToSiblingAndHub(t *testing.T) {
	nodes := newTestNodes(t)
	if _, err := nodes["one"].KeepDays(callerContext(t, "member", identity.RoleMember), newDay("2026-12-03", noon)); err != nil {
		t.Fatal(err)
	}
	if err := nodes["one"].exchangeAll(t); err != nil {
		t.Fatal(err)
	}
	for node, want := range map[string][]string{"one": {"2026-12-03"}, "two": {"2026-12-03"}, "hub": {"2026-12-03"}, "other": nil} {
		files, err := nodes[node].days.latestVersions("2026-12-01", "2026-12-31", "")
		if err != nil {
			t.Fatal(err)
		}
		var dates []string
		for _, file := range files {
			if day := nodes[node].days.read(file); string(day.GetSealed()) == "sums of "+file.date {
				dates = append(dates, file.date)
			}
		}
		if !slices.Equal(dates, want) {
			t.Errorf("%s: got %v, want %v", node, dates, want)
		}
	}
}

func TestKeepDaysRejectsInvalidDays(t *testing.T) {
	k, memberCtx := newTestNodes(t)["one"], callerContext(t, "member", identity.RoleMember)
	if _, err := k.KeepDays(memberCtx, newDay("2026-12-05", noon)); status.Code(err) != codes.InvalidArgument {
		t.Errorf("unfinished day: got %v, want InvalidArgument", err)
	}
	for _, c := range []struct {
		closedAt time.Time
		want     codes.Code
	}{{noon, codes.OK}, {noon, codes.OK}, {noon.Add(time.Second), codes.AlreadyExists}} {
		if _, err := k.KeepDays(memberCtx, newDay("2026-12-03", c.closedAt)); status.Code(err) != c.want {
			t.Errorf("closed at %s: got %v, want %s", c.closedAt, err, c.want)
		}
	}
	if _, err := k.KeepDays(callerContext(t, "other", identity.RoleNode), newDay("2026-12-03", noon)); status.Code(err) != codes.FailedPrecondition {
		t.Errorf("another institution's day: got %v, want FailedPrecondition", err)
	}
}

// A node with a new disk must get all past days back, even if they span more than one request.
// EarlierTotalsDate is the earliest possible date. The record under that date sums up all payments
// before the first closed day.
func TestAllDaysAreRestoredAfterDiskLoss(t *testing.T) {
	nodes, want := newTestNodes(t), []string{risk.EarlierTotalsDate}
	for _, daysAgo := range []int{3000, 2*maxDaySpan - 1, maxDaySpan, maxDaySpan - 1, maxDaySpan - 2, 1} {
		want = append(want, noon.AddDate(0, 0, -daysAgo).Format(time.DateOnly))
	}
	for _, date := range want {
		if _, err := nodes["one"].KeepDays(callerContext(t, "member", identity.RoleMember), newDay(date, noon)); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct{ caller, receiver string }{{"two", "two"}, {"one", "hub"}} { // "two" pulls the days; "one" pushes them to the hub
		nodes[step.receiver].Config.Data = t.TempDir()
		if err := nodes[step.caller].exchangeAll(t); err != nil {
			t.Fatal(err)
		}
		files, err := nodes[step.receiver].days.latestVersions("", "9999", "")
		var dates []string
		for _, file := range files {
			dates = append(dates, file.date)
		}
		if err != nil || !slices.Equal(dates, want) {
			t.Errorf("%s: got %v (%v), want %v", step.receiver, dates, err, want)
		}
	}
}

// exchangeAll does one round of the copy loop, and one of Run.
func (k *Keeper) exchangeAll(t *testing.T) error {
	siblings.Refresh(t.Context(), k.Env, time.Minute, k.copyStep)
	return k.exchangeWithHub(t.Context())
}
