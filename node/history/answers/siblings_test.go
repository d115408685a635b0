package answers

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// sibling is one of two running nodes of acme. It is also the other node's connection to it.
type sibling struct {
	*Service
	grpc.ClientConnInterface
	t         *testing.T
	isDown    atomic.Bool
	unmatched chan string
}

func (s *sibling) Invoke(ctx context.Context, _ string, req, reply any, _ ...grpc.CallOption) error {
	if s.isDown.Load() {
		return status.Error(codes.Unavailable, "connection refused")
	}
	resp, err := s.Copies.CopyLogs(ctx, req.(*apiv1.CopyLogsRequest))
	proto.Merge(reply.(proto.Message), resp)
	return err
}

// startSiblings must be called in a bubble of package synctest.
func startSiblings(t *testing.T) (n1, n2 *sibling) {
	nodes := startNodes(t, "n1", "n2")
	return nodes[0], nodes[1]
}

func startNodes(t *testing.T, names ...string) (nodes []*sibling) {
	var records []*risk.NodeRecord
	for i, name := range names {
		records = append(records, &risk.NodeRecord{Node: risk.ID{byte(i)}, Name: name, Institution: "acme"})
		nodes = append(nodes, &sibling{t: t})
	}
	for i, n := range nodes {
		settings, e := config.Default(), newEnv()
		settings.Name, settings.Data = records[i].Name, t.TempDir()
		e.Config, e.ID, e.Identity.Institution, e.Now, e.Log = &settings, records[i].Node, "acme", time.Now, slog.New(slog.DiscardHandler)
		e.Nodes = func() ([]*risk.NodeRecord, error) { return records, nil }
		e.Dial = func(to *risk.NodeRecord) (grpc.ClientConnInterface, error) { return nodes[to.Node[0]], nil }
		var err error
		if n.Service, err = Open(e, func() error { return nil }, nil); err != nil {
			t.Fatal(err)
		}
		n.unmatched = make(chan string, 10)
		n.OnUnmatched = func(transactionID string) error {
			n.unmatched <- transactionID
			return nil
		}
	}
	var running sync.WaitGroup
	for _, n := range nodes {
		running.Go(func() { _ = n.Run(t.Context()) })
	}
	t.Cleanup(func() {
		running.Wait()
		for _, n := range nodes {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}
	})
	passTime()
	return nodes
}

// passTime lets the nodes finish their rounds, in fake time.
func passTime() {
	<-time.After(15 * time.Second)
	synctest.Wait()
}

func (s *sibling) caller() context.Context { return callerContext(s.t, "acme", identity.RoleMember) }

func (s *sibling) report(transactionID, result string) *apiv1.PaymentOutcomeResult {
	s.t.Helper()
	resp, err := s.ReportOutcomes(s.caller(), &apiv1.ReportOutcomesRequest{Outcomes: []*apiv1.PaymentOutcome{{TransactionId: transactionID, Result: result}}})
	if err != nil {
		s.t.Fatal(err)
	}
	return resp.Results[0]
}

// wantDecision compares the node of a decision, followed by its results.
func (s *sibling) wantDecision(id string, want ...string) {
	s.t.Helper()
	d, err := s.GetDecision(s.caller(), &apiv1.GetDecisionRequest{Id: id})
	got := []string{d.GetNode()}
	for _, o := range d.GetOutcomes() {
		got = append(got, o.Result)
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("%s: got %q, %v; want %q", s.Config.Name, got, err, want)
	}
}

func TestSiblingFindsADecisionAtOnceAndWhileItsNodeIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n1, n2 := startSiblings(t)
		id, guestID := storeAnswer(t, n1.logs, "acme", "T-1", 1), storeAnswer(t, n1.logs, "guest", "T-1", 2)
		n2.wantDecision(id, "n1")
		if d, err := n2.GetDecision(n2.caller(), &apiv1.GetDecisionRequest{Id: guestID}); status.Code(err) != codes.NotFound {
			t.Errorf("the decision of a guest: got %v, %v", d, err)
		}
		n1.isDown.Store(true)
		passTime()
		started := time.Now()
		page, err := n2.ListDecisions(n2.caller(), &apiv1.ListDecisionsRequest{TransactionId: "T-1"})
		if err != nil || len(page.Decisions) != 1 || page.Decisions[0].Id != id || len(page.Unreachable) > 0 ||
			len(page.Missing) != 1 || page.Missing[0].SilentNode != "n1" {
			t.Errorf("got %v, %v; want the decision, and the time since n1 was last copied", page, err)
		}
		if result := n2.report("T-1", "declined"); result.Decisions != 1 || result.Waiting || result.Error != "" {
			t.Errorf("got %v", result)
		}
		if delay := time.Since(started); delay != 0 {
			t.Errorf("the node that is down has delayed the calls by %s", delay)
		}
		n2.wantDecision(id, "n1", "declined")
		n1.wantDecision(id, "n1", "declined")
	})
}

func TestDecisionThatWasNotCopiedIsNotReportedAsUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n1, n2 := startSiblings(t)
		n1.isDown.Store(true)
		id := storeAnswer(t, n1.logs, "acme", "T-1", 1)
		_, err := n2.GetDecision(n2.caller(), &apiv1.GetDecisionRequest{Id: id})
		if got, want := status.Convert(err).Message(), "this decision may be stored on n1, which cannot be reached now; try again later"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if _, isComplete := n2.SearchTransaction(t.Context(), "acme", "T-1"); isComplete {
			t.Error("the search for the transaction claims to be complete")
		}
	})
}

func TestOutcomeWaitsForTheNodeThatHasItsPayment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n1, n2 := startSiblings(t)
		n1.isDown.Store(true)
		id := storeAnswer(t, n1.logs, "acme", "T-1", 1)
		for _, transactionID := range []string{"T-1", "T-2"} {
			if result := n2.report(transactionID, "declined"); result.Decisions != 1 || !result.Waiting || result.Error != "" {
				t.Errorf("%s: got %v", transactionID, result)
			}
		}
		passTime()
		n1.isDown.Store(false)
		passTime()
		n1.wantDecision(id, "n1", "declined")
		n2.wantDecision(id, "n1", "declined")
		if got := fmt.Sprint(len(n1.unmatched), len(n2.unmatched)); got != "0 1" || <-n2.unmatched != "T-2" {
			t.Errorf("the nodes have noted %s unmatched outcomes, want only T-2 at n2", got)
		}
		if result := n2.report("T-3", "declined"); result.Decisions != 0 || result.Waiting || result.Error == "" {
			t.Errorf("an unknown payment while both nodes run: got %v", result)
		}
	})
}

func TestRefusedOutcomeNamesTheLossOfALoneNodesHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNodes(t, "n1")[0]
		lostAt := time.Now().UnixMilli()
		n.LostAt = func() int64 { return lostAt }
		passTime()
		lost := &apiv1.MissingHistory{ToMs: lostAt}
		if got := n.Coverage(0, math.MaxInt64).Lost(); len(got) != 1 || !proto.Equal(got[0], lost) {
			t.Errorf("got %v, want %v", got, lost)
		}
		if got := n.report("T-1", "declined").Error; !strings.HasSuffix(got, stored.DescribeMissing(lost, apiv1.FormatMillis).String()) {
			t.Errorf("got %q", got)
		}
	})
}
