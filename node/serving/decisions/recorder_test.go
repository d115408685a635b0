package decisions

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// A recorder writes "allow" answers to the log Allowed, and stricter answers to the log Advised.

const allowAnswersPerSecond = 20_000

var nodeID = risk.ID{0xde, 0xad, 0xbe, 0xef}

// startLogs opens and runs logs in a temporary directory.
func startLogs(tb testing.TB) *Logs {
	tb.Helper()
	logs, err := Open(tb.TempDir(), Options{Logger: slog.New(slog.NewTextHandler(io.Discard, nil)), Keep: 365 * 24 * time.Hour, Bytes: 1 << 30, Now: time.Now})
	if err != nil {
		tb.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- logs.Run(ctx) }()
	tb.Cleanup(func() {
		stop()
		if err := <-done; err != nil {
			tb.Error(err)
		}
		if err := logs.Close(); err != nil {
			tb.Error(err)
		}
	})
	return logs
}

// newAnsweredQuery returns a query that was checked, and its answer.
func newAnsweredQuery(tb testing.TB) (*check.Query, *apiv1.CheckResponse) {
	tb.Helper()
	checker, err := check.New(check.Config{})
	if err != nil {
		tb.Fatal(err)
	}
	if err := checker.Reset(context.Background(), emptySource{}, check.Batch{Version: 1, Head: risk.Head{Size: 7}}); err != nil {
		tb.Fatal(err)
	}
	q := &check.Query{Payment: risk.Payment{TransactionID: "T-1", Time: 1_790_000_000_000, Amount: 50_000, Currency: "CNY", MCC: "5411", Phase: risk.PhasePre, Purpose: risk.PurposeScreening},
		Subjects: []check.Subject{
			{Kind: risk.KindIP, Role: risk.RolePayer, Asked: []risk.TokenLookup{{Kind: risk.KindIP, Epoch: 3, Token: risk.Token{1}}, {Kind: risk.KindIP, Scope: risk.Scope{Family: 1, Length: 24}, Epoch: 3, Token: risk.Token{2}}}},
			{Kind: risk.KindMerchant, Role: risk.RolePayee, Asked: []risk.TokenLookup{{Kind: risk.KindMerchant, Epoch: 3, Token: risk.Token{4}}}},
		}}
	var verdict risk.Verdict
	if err := checker.Check(q, &verdict); err != nil {
		tb.Fatal(err)
	}
	payerFacts := &q.Facts().ByRole[risk.RolePayer]
	payerFacts.Listed, payerFacts.Codes, payerFacts.Level, payerFacts.Advice = true, []uint16{4, 300}, 2, risk.Deny
	payerFacts.Moves.Count[1], payerFacts.Moves.Amount[5] = 12, 1<<40 // Moves counts recent payments
	return q, &apiv1.CheckResponse{Advice: "deny", Size: 7, Reasons: []*apiv1.Reason{{Rule: "night", Advice: "deny", Subject: -1, Text: "why"}}}
}

// emptySource is a [check.Source] without listings. Its method Standing looks up a token's listings.
type emptySource struct{}

func (emptySource) Standing(uint64, risk.Kind, risk.Token) ([]risk.ListingDetail, check.ListingChecksum, error) {
	return nil, 0, nil
}
func (emptySource) Tokens(uint64, func(risk.Kind, risk.Token, check.ListingChecksum) error) error {
	return nil
}

func TestDecisionIsFoundByIDAndTransaction(t *testing.T) {
	logs := startLogs(t)
	q, answer := newAnsweredQuery(t)
	r := NewRecorder(NodeIDPrefixOf(nodeID), logs, allowAnswersPerSecond)
	var req RequestState
	var buffer IDText
	now := time.UnixMilli(1_790_000_000_123)
	req.Begin(now)
	r.AssignID(&req, answer, &buffer)
	r.Record(&req, &identity.Identity{Institution: "acme", Name: "gateway"}, q, answer, false)
	r.End(&req)
	id, err := ParseID(answer.DecisionId)
	if err != nil || id.Time() != now.UnixMilli() || id.Node() != NodeIDPrefixOf(nodeID) {
		t.Fatalf("id %s: %v", answer.DecisionId, err)
	}
	want := &apiv1.Decision{
		Institution: "acme", Program: "gateway", Answer: answer,
		Payment: &apiv1.Payment{TransactionId: "T-1", TimeMs: 1_790_000_000_000, Amount: 50_000, Currency: "CNY", Mcc: "5411", Phase: "pre", Purpose: "transaction_screening"},
		Subjects: []*apiv1.Subject{
			{Kind: "ip", Role: "payer", Tokens: []*apiv1.AskedToken{{Epoch: 3, Token: newToken(1)}, {Scope: &apiv1.Scope{Family: 1, Length: 24}, Epoch: 3, Token: newToken(2)}}},
			{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Epoch: 3, Token: newToken(4)}}},
		},
		Facts: []*apiv1.Facts{{About: "payer", Listed: true, Level: 2, Advice: "deny", Codes: []uint32{4, 300}, Count: []int64{0, 12, 0, 0, 0, 0}, Amount: []int64{0, 0, 0, 0, 0, 1 << 40}}},
	}
	for _, key := range []uint64{id.Key(), TransactionKey("T-1")} {
		var got *apiv1.Decision
		err := logs.Advised.Find(context.Background(), key, func(_ string, _ int64, data []byte) bool {
			var err error
			if got, err = ReadDecision(data); err != nil {
				t.Error(err)
			}
			return true
		})
		if err != nil || !proto.Equal(got, want) {
			t.Errorf("%v\ngot  %v\nwant %v", err, got, want)
		}
	}
}

func TestDecisionIDsAreUnique(t *testing.T) {
	r := NewRecorder(NodeIDPrefixOf(nodeID), nil, allowAnswersPerSecond)
	seen := map[string]bool{}
	now := time.Now()
	for range 3 {
		var req RequestState
		req.Begin(now)
		for range 200 {
			answer, buffer := &apiv1.CheckResponse{}, IDText{}
			r.AssignID(&req, answer, &buffer)
			if seen[answer.DecisionId] {
				t.Fatalf("the id %s was used twice", answer.DecisionId)
			}
			seen[answer.DecisionId] = true
		}
	}
}

// Storing "allow" answers is rate limited, and the skipped ones are counted. Stricter answers are
// all stored.
func TestSkippedAllowAnswersAreCounted(t *testing.T) {
	logs := startLogs(t)
	q, answer := newAnsweredQuery(t)
	r := NewRecorder(NodeIDPrefixOf(nodeID), logs, allowAnswersPerSecond)
	var req RequestState
	now := time.Now()
	const answerCount = 50_000 // answers of each kind, in one second
	for i := range answerCount {
		var buffer IDText
		req.Begin(now.Add(time.Duration(i) * time.Second / answerCount))
		r.AssignID(&req, answer, &buffer)
		r.Record(&req, &identity.Identity{}, q, answer, true)
		r.AssignID(&req, answer, &buffer)
		r.Record(&req, &identity.Identity{}, q, answer, false)
		r.End(&req)
		if i%1000 == 0 {
			if err := logs.Advised.Flush(); err != nil { // the disk can be slower than the test
				t.Fatal(err)
			}
		}
	}
	skipped := r.skippedSinceGap.Load()
	if err := errors.Join(logs.Allowed.Flush(), logs.Advised.Flush()); err != nil {
		t.Fatal(err)
	}
	if stored := logs.Allowed.Stats().Records; uint64(stored)+skipped != answerCount || skipped < answerCount-2*allowAnswersPerSecond || skipped > answerCount-allowAnswersPerSecond {
		t.Errorf("allow answers: got %d stored and %d skipped, which does not match the rate limit", stored, skipped)
	}
	if s := logs.Advised.Stats(); s.Records != answerCount || s.Lost != 0 {
		t.Errorf("stricter answers: got %+v, want all stored", s)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := r.RecordGaps(ctx, time.Now); err != nil {
		t.Fatal(err)
	}
	var gapTotal uint64
	err := logs.Allowed.Scan(context.Background(), 0, 1<<62, func(_ string, _ int64, data []byte) bool {
		gap, isGap, err := ReadGap(data)
		if err != nil {
			t.Error(err)
		}
		if isGap {
			gapTotal += gap.Count
		}
		return !isGap
	})
	if err != nil || gapTotal != skipped {
		t.Errorf("the gaps count %d answers, want %d: %v", gapTotal, skipped, err)
	}
}

func BenchmarkRecord(b *testing.B) {
	logs := startLogs(b)
	q, answer := newAnsweredQuery(b)
	r := NewRecorder(NodeIDPrefixOf(nodeID), logs, allowAnswersPerSecond)
	for name, allowed := range map[string]bool{"allow, rate limited": true, "deny, all stored": false} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			var req RequestState
			var buffer IDText
			req.Begin(time.Now())
			for i := 0; b.Loop(); i++ {
				if i%64 == 0 {
					req.Begin(time.Now())
				}
				r.AssignID(&req, answer, &buffer)
				r.Record(&req, &identity.Identity{}, q, answer, allowed)
			}
		})
	}
}
