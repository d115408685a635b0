package exceptions

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/verification"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/risk"
)

// A small table refuses passed identity checks above smallLimit, and all new tokens above smallMax.
const smallLimit, smallMax = 80, 100

func newNodeWithSmallTable(t *testing.T) *testNode {
	node := newTestNode(t)
	node.prepareVerifications(risk.FirstProtocolWithDuties)
	node.identities.maxTokens = smallMax
	return node
}

func (node *testNode) runVerificationSteps(steps string) {
	for step := range strings.SplitSeq(steps, ", ") {
		node.runVerificationStep(step)
	}
}

// reportStranger reports an identity check for payer number i.
func (node *testNode) reportStranger(result string, i int) error {
	p := newPurchase([]string{fmt.Sprint("card=c", i), fmt.Sprint("device=d", i)})
	node.identities.Payments = p
	_, err := node.identities.AddIdentityCheck(node.t.Context(), p.request(result))
	return err
}

// fillTable reports identity checks until one is refused, and returns the size of the table.
func (node *testNode) fillTable(result string) int {
	node.t.Helper()
	for i := range smallMax {
		if err := node.reportStranger(result, i); status.Code(err) == codes.ResourceExhausted {
			return node.identities.currentSet().Len()
		} else if err != nil {
			node.t.Fatal(err)
		}
	}
	node.t.Fatal("the table never became full")
	return 0
}

func (node *testNode) copyIdentityChecksTo(sibling *testNode) {
	for _, part := range node.handlePeerRequest(&apiv1.IdentityChecksRequest{}) {
		sibling.handlePeerRequest(&apiv1.IdentityChecksRequest{News: part})
	}
}

func TestFullTableStillEndsIdentityChecks(t *testing.T) {
	for _, ending := range []string{"failed", "fraud", "approved"} {
		t.Run(ending, func(t *testing.T) {
			node, sibling := newNodeWithSmallTable(t), newNodeWithSmallTable(t)
			node.runVerificationStep("passed")
			node.fillTable("passed")
			node.copyIdentityChecksTo(sibling)
			sibling.runVerificationStep("allow")
			node.runVerificationSteps("allow, 1s, " + ending)
			node.copyIdentityChecksTo(sibling)
			for _, n := range []*testNode{node, sibling} {
				n.runVerificationSteps("step_up, step_up id=2, restart, step_up, step_up id=2, allow card=c0 device=d0")
				n.identities.maxTokens = smallMax
				if err := n.reportStranger("passed", 999); status.Code(err) != codes.ResourceExhausted {
					t.Errorf("a passed identity check after the restart: got %v, want a refusal", err)
				}
				n.runVerificationSteps("1s, " + ending + " card=c0 device=d0, step_up card=c0 device=d0")
			}
		})
	}
}

func TestEndingsMayExceedTheLimitByAQuarter(t *testing.T) {
	if got := newTestNode(t).identities.maxTokens; got != 3_932_160 {
		t.Errorf("got a maximum of %d tokens, want 3932160", got)
	}
	const tokensPerChange = 4
	node := newNodeWithSmallTable(t)
	if size := node.fillTable("passed"); size <= smallLimit || size > smallLimit+tokensPerChange {
		t.Errorf("passed identity checks were refused at %d tokens, want just above %d", size, smallLimit)
	}
	if size := node.fillTable("failed"); size <= smallMax || size > smallMax+tokensPerChange {
		t.Errorf("failures were refused at %d tokens, want just above %d", size, smallMax)
	}
}

func TestFullTableRaisesAnAlarmAndRecovers(t *testing.T) {
	node := newNodeWithSmallTable(t)
	node.runVerificationStep("passed")
	if err := node.identities.Alarm(); err != nil {
		t.Errorf("got the alarm %v before the table was full", err)
	}
	node.fillTable("passed")
	set, fileSize := node.identities.currentSet(), node.identities.file.size
	node.now = node.now.Add(59 * time.Second)
	node.fillTable("passed")
	if node.identities.currentSet() != set || node.identities.file.size != fileSize {
		t.Error("a refusal has copied the table or written to the file")
	}
	if kind := alarmkind.Of(node.identities.Alarm()); kind != alarmkind.IdentityChecksFull {
		t.Errorf("got the alarm %q", kind)
	}
	if n := strings.Count(node.log.String(), "msg=alarm"); n != 1 {
		t.Errorf("the alarm was logged %d times, want once", n)
	}
	node.runVerificationSteps("24h, step_up, passed, allow")
	if err := node.identities.Alarm(); err != nil {
		t.Errorf("got the alarm %v after the records had expired", err)
	}
}

func TestFullSetOfExceptionsAllowsRemovals(t *testing.T) {
	node := newTestNode(t)
	first := node.addException(risk.KindDevice, "first-device", risk.Deny)
	node.maxTokens = 0
	second := &apiv1.Override{Kind: first.Kind, Advice: "deny", Comment: "new", ExpiresAtMs: first.ExpiresAtMs,
		Tokens: []*apiv1.AskedListing{{Epoch: 1, Token: []byte("another 16 bytes")}}}
	if _, err := node.PutOverride(t.Context(), second); status.Code(err) != codes.ResourceExhausted {
		t.Errorf("a new exception: got %v, want a refusal", err)
	}
	node.removeException(first)
	if got := node.formatExceptions(); got != "" {
		t.Errorf("got the exceptions %q, want none", got)
	}
}

func TestUnrelatedApprovalNeitherWaitsNorAllocates(t *testing.T) {
	node := newNodeWithSmallTable(t)
	node.runVerificationStep("passed")
	p := newPurchase([]string{"card=b"})
	outcomes := []verification.Outcome{{Payment: namedPayment("member", p.subjects(), p.request("")), CheckedAt: node.now.UnixMilli()}}
	node.identities.mu.Lock() // as during a sync
	defer node.identities.mu.Unlock()
	if n := testing.AllocsPerRun(10, func() { node.identities.ApplyOutcomes(t.Context(), outcomes) }); n != 0 {
		t.Errorf("got %v allocations, want 0", n)
	}
}

// The payment needed no verification, for example because the payer had lowered its amount.
func TestApprovalEndsOnlyARetryThatWasOpenAtItsCheck(t *testing.T) {
	for offsetMillis, want := range map[int64]string{-1: "allow id=3", 0: "step_up id=3"} {
		node, p := newNodeWithSmallTable(t), newPurchase([]string{"id=2"})
		node.runVerificationStep("passed")
		named := namedPayment("member", p.subjects(), p.request(""))
		node.identities.ApplyOutcomes(t.Context(), []verification.Outcome{{Payment: named, CheckedAt: node.now.UnixMilli() + offsetMillis}})
		node.runVerificationStep(want)
	}
}

// A compacted file is sorted by token, so it spreads the tokens of one record over many frames.
func TestCompactedFileLoadsEachRecordOnce(t *testing.T) {
	const records, tokensPerRecord = 5000, 4
	node := newTestNode(t)
	now := node.now.UnixMilli()
	changes := make([]check.ExceptionChange, records)
	for i := range changes {
		changes[i].Exception = check.Exception{Kind: risk.KindDevice, Advice: risk.Allow, Changed: now - int64(i), Expires: now + 1, Keep: now + 1}
		for j := range tokensPerRecord {
			changes[i].Tokens = append(changes[i].Tokens, risk.Token{byte(j), byte(i >> 8), byte(i)})
		}
	}
	if _, err := node.identities.change(func(*check.Exceptions, int64) []check.ExceptionChange { return changes }); err != nil {
		t.Fatal(err)
	}
	want := maps.Collect(node.identities.currentSet().All())
	node.identities.compact(now)
	node.mustOpen()
	got, distinct := maps.Collect(node.identities.currentSet().All()), map[*check.Exception]bool{}
	for _, e := range got {
		distinct[e] = true
	}
	if !maps.EqualFunc(got, want, func(a, b *check.Exception) bool { return *a == *b }) || len(distinct) != records {
		t.Errorf("got %d tokens of %d records, want the same %d tokens of %d records", len(got), len(distinct), len(want), records)
	}
}
