package trials

import (
	"log/slog"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// policyNode answers and records checks, so that other policies can be tried on them. A policy
// determines how much weight each blacklist listing carries.
type policyNode struct {
	*ledgertest.Ledger
	t       *testing.T
	keys    *serving.Keys
	checker *check.Checker
	service *serving.Service
	logs    *decisions.Logs
}

func newPolicyNode(t *testing.T) *policyNode {
	secret := serving.TokenKey{Epoch: 1, Secret: [32]byte{1, 31: 9}}
	node := &policyNode{t: t, Ledger: ledgertest.New(t), keys: serving.NewKeys([]serving.TokenKey{secret}, nil)}
	now := func() time.Time { return node.At }
	requireNoError := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var err error
	// Nobody recognizes values that identify no one, such as placeholders.
	node.checker, err = check.New(check.Config{Institution: "member", Now: now,
		Nobody: node.keys.NonIdentifyingNote, Products: node.keys.Products})
	requireNoError(err)
	node.Store, err = store.Open(t.TempDir(), store.Options{Logger: slog.New(slog.DiscardHandler), OnCut: node.applyChanges})
	requireNoError(err)
	t.Cleanup(func() { requireNoError(node.Store.Close()) })
	view, err := serving.WholeState(node.Store)
	requireNoError(err)
	node.checker.Begin(serving.Source(node.Store.Reader()), view)
	node.CreateNetwork(secret.Secret)
	node.logs, err = decisions.Open(t.TempDir(), decisions.Options{Keep: 24 * 365 * time.Hour, Bytes: 1 << 28, Now: now})
	requireNoError(err)
	t.Cleanup(func() { requireNoError(node.logs.Close()) })
	node.service = serving.New(serving.Config{Institution: "member", Now: now, Checker: node.checker, Keys: node.keys, Stage: &serving.AnswerUsage{},
		Metrics:    serving.NewMetrics(prometheus.NewRegistry()),
		IsServed:   func(identity.Identity) bool { return true },
		MaySendRaw: func(identity.Identity) error { return nil },
		Record:     func(*identity.Identity, *check.Query, *risk.Verdict) {},
		Decisions:  decisions.NewRecorder(decisions.NodeIDPrefix{1}, node.logs, 1_000_000)})
	return node
}

// applyChanges updates the keys and the checker after a store transaction.
func (node *policyNode) applyChanges(tx store.TransactionChanges) {
	if err := node.keys.Refresh(node.Store); err != nil {
		node.t.Error(err)
	}
	batch := serving.BatchOf(tx)
	if tx.PolicyChanged {
		policy, err := node.Store.Policy()
		if err != nil {
			node.t.Error(err)
		}
		batch.Policy = policy
	}
	node.checker.ApplyBatch(batch)
}

func (node *policyNode) reportPhone(reporter ledgertest.Author, phone string) risk.ListingID {
	node.t.Helper()
	keys := node.keys.Current()
	tokens, err := keys.Ring.AppendLookups(nil, risk.KindPhone, phone, keys.Scopes)
	if err != nil {
		node.t.Fatal(err)
	}
	return node.Report(reporter, 2, tokens[0].Token)
}

// checkPayment advances the clock by a minute, checks a payment to phone, and verifies the advice.
func (node *policyNode) checkPayment(transactionID, phone, want string) {
	node.t.Helper()
	node.At = node.At.Add(time.Minute)
	node.checker.MarkViewComplete(node.At)
	answer, err := node.service.Answer(node.t.Context(), &apiv1.CheckRequest{Payment: &apiv1.Payment{TransactionId: transactionID, Amount: 9900, Currency: "CNY", Phase: "in"},
		Subjects: []*apiv1.Subject{{Kind: "phone", Role: "payee", Value: phone}}}, identity.Identity{Institution: "member", Name: "gateway"})
	if err != nil || answer.Advice != want {
		node.t.Fatalf("%s: %v, %v; want %s", transactionID, answer, err, want)
	}
}

func (node *policyNode) setPolicy(change func(*risk.Policy)) {
	node.t.Helper()
	node.Apply(node.Hub, &risk.SetPolicy{Policy: *node.changedPolicy(change)}, nil, nil)
}

// changedPolicy returns a modified copy of the active policy with the next version number.
func (node *policyNode) changedPolicy(change func(*risk.Policy)) *risk.Policy {
	next := *node.checker.Load().Policy()
	next.Version++
	change(&next)
	return &next
}

// tryPolicy replays all recorded answers under a modified policy.
func (node *policyNode) tryPolicy(change func(*risk.Policy), outcomes ...*apiv1.PaymentOutcome) *apiv1.TrialResult {
	node.t.Helper()
	service := &Service{checker: node.checker, state: node.Store}
	trial, err := service.newTrial(node.checker.Load(), candidate{policy: node.changedPolicy(change)}, 5)
	if err != nil {
		node.t.Fatal(err)
	}
	return node.runTrial(trial, outcomes...)
}

func (node *policyNode) runTrial(trial *Trial, outcomes ...*apiv1.PaymentOutcome) *apiv1.TrialResult {
	node.t.Helper()
	archive := decisions.NewArchive(node.logs, "n1", func() int64 { return node.At.UnixMilli() }, nil)
	walk := &decisions.Walk{Institution: "member", To: node.At.UnixMilli() + 1, See: trial.Add, More: func(int64) bool { return true }}
	if _, err := archive.Walk(node.t.Context(), walk); err != nil {
		node.t.Fatal(err)
	}
	for _, o := range outcomes {
		if trial.WantsOutcome(o) {
			trial.SeeOutcome(o) // attaches the outcome to its payment
		}
	}
	result := trial.Result()
	StripTrialMergeData(result)
	return result
}

const goodPayeePhone, fraudsterPhone, unlistedPhone, laterListedPhone = "13800138000", "13800138001", "13800138002", "13800138003"

func makeLenient(p *risk.Policy) { p.StepUp, p.Hold = 600, 600 } // a single report stops nothing
func makeStrict(p *risk.Policy)  { p.StepUp, p.Hold = 350, 500 }

// expectTotals verifies a trial's totals. Stopped counts the payments that only the tried policy
// stops, and Released counts the payments that only the active policy stops. In All.All, the first
// All selects the total row, and the second selects payments with any outcome.
func (node *policyNode) expectTotals(name string, got *apiv1.TrialResult, wantStopped, wantReleased, wantUnknown uint64) {
	node.t.Helper()
	if got.Stopped.All.All.Payments != wantStopped || got.Released.All.All.Payments != wantReleased || got.Unknown.Payments != wantUnknown {
		node.t.Errorf("%s: got %d payments stopped, %d released, %d unknown; want %d, %d, %d", name, got.Stopped.All.All.Payments, got.Released.All.All.Payments, got.Unknown.Payments, wantStopped, wantReleased, wantUnknown)
	}
}

func TestPolicyTrialCountsStoppedPayments(t *testing.T) {
	node := newPolicyNode(t)
	node.reportPhone(node.Members[0], goodPayeePhone)
	node.reportPhone(node.Members[0], fraudsterPhone)
	node.checkPayment("good", goodPayeePhone, "step_up")
	node.checkPayment("fraud", fraudsterPhone, "step_up")
	node.checkPayment("other", unlistedPhone, "allow")
	outcomes := []*apiv1.PaymentOutcome{newOutcome("good", "confirmed_good", node.At.UnixMilli()), newOutcome("fraud", "confirmed_fraud", node.At.UnixMilli())}
	result := node.tryPolicy(makeLenient, outcomes...)
	node.expectTotals("a milder policy", result, 0, 2, 0)
	// Reach counts all payments in the trial. Passing counts the payments that the active policy
	// allows to proceed.
	if all := result.Released.All; all.ConfirmedGood.Payments != 1 || all.ConfirmedFraud.Payments != 1 || result.Reach.Payments.Payments != 3 || result.Passing.Payments != 1 {
		t.Errorf("milder policy: got unexpected result %v", result)
	}
	node.expectTotals("the active policy", node.tryPolicy(makeStrict), 0, 0, 0)

	node.setPolicy(makeLenient)
	node.checkPayment("good-2", goodPayeePhone, "observe")
	result = node.tryPolicy(makeStrict, newOutcome("good-2", "confirmed_good", node.At.UnixMilli()))
	node.expectTotals("a stricter policy", result, 3, 0, 0) // includes the answers given under the old policy
	if result.Stopped.All.ConfirmedGood.Payments != 1 || len(result.Examples) != 3 || result.Examples[0].TransactionId != "good-2" || result.Examples[0].Advice != "step_up" {
		t.Errorf("stricter policy: got unexpected result %v", result)
	}
}

// A payee is often listed because of an earlier fraud. That listing could not have stopped the
// fraud, so the trial must ignore it.
func TestPolicyTrialUsesListingsInForceAtPayment(t *testing.T) {
	node := newPolicyNode(t)
	node.setPolicy(makeLenient)
	node.checkPayment("before", laterListedPhone, "allow")
	id := node.reportPhone(node.Members[0], laterListedPhone)
	node.checkPayment("after", laterListedPhone, "observe")
	node.reportPhone(node.Members[1], laterListedPhone)
	node.checkPayment("confirmed", laterListedPhone, "deny")
	node.expectTotals("with a second report after the payment", node.tryPolicy(makeStrict), 1, 0, 0)
	node.Change(node.Members[0], risk.ItemLift, risk.LiftWithdrawn, id)
	node.expectTotals("with the first report withdrawn after the payment", node.tryPolicy(makeStrict), 1, 0, 0)
}

// The data of a listing is destroyed when it is lifted as a false report, so its weight under
// another policy is unknown.
func TestPolicyTrialCountsUnknownPayments(t *testing.T) {
	node := newPolicyNode(t)
	id := node.reportPhone(node.Members[0], goodPayeePhone)
	node.reportPhone(node.Members[0], fraudsterPhone)
	node.checkPayment("1", goodPayeePhone, "step_up")
	node.checkPayment("2", fraudsterPhone, "step_up")
	node.Change(node.Members[0], risk.ItemLift, risk.LiftWrongReport, id)
	result := node.tryPolicy(makeLenient)
	node.expectTotals("with a destroyed listing, and less weight for its reporter", result, 0, 1, 1)
	if result.Passing.Payments != 0 {
		t.Errorf("got %d passing payments, want 0", result.Passing.Payments)
	}
	setTierWeight := func(tier2 uint16) func(*risk.Policy) { return func(p *risk.Policy) { p.Tiers[2] = tier2 } }
	node.setPolicy(setTierWeight(520))
	node.checkPayment("3", fraudsterPhone, "step_up")
	node.setPolicy(setTierWeight(530))
	node.expectTotals("with answers under the former policy", node.tryPolicy(makeLenient), 0, 2, 1)
	node.setPolicy(setTierWeight(540))
	node.expectTotals("with answers under a policy that is not stored any more", node.tryPolicy(makeLenient), 0, 1, 2)
	node.setPolicy(setTierWeight(520))
	node.expectTotals("with the values of that policy active again", node.tryPolicy(makeLenient), 0, 2, 1)
}

// The policy affects rules too, because rules can read the weight of listings.
func TestPolicyTrialRunsActiveRules(t *testing.T) {
	node := newPolicyNode(t)
	node.setPolicy(makeLenient)
	node.reportPhone(node.Members[0], fraudsterPhone)
	node.checkPayment("1", fraudsterPhone, "observe")
	active := compileRules(t, "sure step_up payee.confidence >= 400", "surer step_up payee.confidence >= 501")
	result := node.runTrial(NewPolicyTrial(active, node.changedPolicy(makeStrict), 5, node.checker.NewPastListings(), node.checker.Load().Policy()))
	// One payment is stopped in total. It appears under the rule "sure", the advice step_up, the
	// channel "none" and the amounts "below 100".
	if got, want := formatChange(result.Stopped), "1; sure 1; step_up 1; none 1; below 100 1"; got != want {
		t.Errorf("stopped: %s\nwant     %s", got, want)
	}
}
