package brake

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

// The brake reverts a new rule that stops too many good payments.

// testNode is a node with in-memory state and a fake clock.
type testNode struct {
	*Keeper
	t     *testing.T
	now   time.Time
	log   bytes.Buffer
	env   *env.Env
	store *shared.Store
	box   *inbox.Box
	batch check.Batch
}

type fakeState struct {
	hub   risk.ID
	batch *check.Batch
}

func (s fakeState) Network() (*risk.Network, error) { return &risk.Network{Hub: s.hub}, nil }

func (s fakeState) RulesActivation() (risk.RulesActivation, error) {
	return risk.RulesActivation{}, nil
}

func (s fakeState) RuleSource(version uint32) ([]byte, *risk.RuleSet, error) {
	if version > 3 {
		return nil, nil, nil
	}
	state := risk.RulesSuperseded
	if s.batch.Rules[0].Version == version {
		state = risk.RulesActive
	}
	return newRuleSet(version, "large", "new").Text, &risk.RuleSet{State: state}, nil
}

func newRuleSet(version uint32, ids ...string) check.RuleSet {
	text := fmt.Sprintf("name: set %d\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n", version)
	for _, id := range ids {
		text += fmt.Sprintf("  - {id: %s, phase: in, advice: deny, when: payment.amount > %d, reason: {en: why, zh: 原因}}\n", id, version)
	}
	return check.RuleSet{Version: version, Text: []byte(text)}
}

func newTestNode(t *testing.T) *testNode {
	settings := config.Default()
	settings.Name, settings.Data, settings.Reporter = "n1", t.TempDir(), risk.ID{9}.String()
	node := &testNode{t: t, now: time.UnixMilli(1_750_000_000_000)}
	node.env = &env.Env{Config: &settings, ID: risk.ID{1}, Identity: identity.Identity{Institution: "hub"}, Log: slog.New(slog.NewTextHandler(&node.log, nil)),
		Now: func() time.Time { return node.now }, Caller: func(ctx context.Context) identity.Identity { return ctx.Value(callerKey{}).(identity.Identity) },
		Nodes: func() ([]*risk.NodeRecord, error) { return nil, nil }, Dial: func(*risk.NodeRecord) (grpc.ClientConnInterface, error) { return nil, nil }}
	node.batch = check.Batch{Rules: []check.RuleSet{newRuleSet(2, "large", "new"), newRuleSet(1, "large")}, FormerSet: newRuleSet(1, "large"), ActiveSince: node.now.UnixMilli(), StopLimitPPM: 10_000}
	node.start()
	t.Cleanup(node.stop)
	return node
}

type callerKey struct{}

// start opens the node's files, as after a restart, and loads the rule sets.
func (node *testNode) start() {
	node.t.Helper()
	node.store = shared.New(node.env)
	var err error
	if node.box, err = inbox.Open(node.env.Config.Data+"/inbox", node.env.Now); err != nil {
		node.t.Fatal(err)
	}
	checker, err := check.New(check.Config{Now: node.env.Now, OnFirstDayPayment: func(*check.FirstDayPayment) {}})
	if err != nil {
		node.t.Fatal(err)
	}
	if node.Keeper, err = New(node.env, node.store, checker, fakeState{risk.ID{9}, &node.batch}, node.box); err != nil {
		node.t.Fatal(err)
	}
	batch := node.correctedBatch()
	checker.Begin(nil, batch)
	node.Follow(&batch)
	node.updateOnce()
}

func (node *testNode) stop() {
	node.t.Helper()
	for _, err := range []error{node.Finish(false), node.store.Close(), node.box.Close()} {
		if err != nil {
			node.t.Error(err)
		}
	}
}

// changeRules changes the rule sets, and passes them to the checker and the brake.
func (node *testNode) changeRules(change func(*check.Batch)) {
	node.t.Helper()
	change(&node.batch)
	batch := node.correctedBatch()
	node.checker.ApplyBatch(batch)
	node.Follow(&batch)
	node.updateOnce()
}

// correctedBatch returns a copy of the batch after AdjustBaseline. The baseline, Batch.FormerSet,
// is the earlier rule set with which a new set is compared. AdjustBaseline replaces a baseline that
// contains a faulty rule.
func (node *testNode) correctedBatch() check.Batch {
	node.t.Helper()
	batch := node.batch
	if err := node.AdjustBaseline(&batch); err != nil {
		node.t.Fatal(err)
	}
	return batch
}

// updateOnce performs one iteration of Run.
func (node *testNode) updateOnce() {
	node.t.Helper()
	if err := node.update(); err != nil {
		node.t.Fatal(err)
	}
	if err := node.sendReports(node.t.Context()); err != nil {
		node.t.Fatal(err)
	}
}

func newQuery(payer int) *check.Query {
	token := risk.Token{}
	binary.LittleEndian.PutUint64(token[:], uint64(payer))
	return &check.Query{Payment: risk.Payment{Phase: risk.PhaseIn}, Subjects: []check.Subject{{Kind: risk.KindPhone, Role: risk.RolePayer, Asked: []risk.TokenLookup{{Kind: risk.KindPhone, Token: token}}}}}
}

// simulateAllowedPayments simulates one allowed payment for each payer in [from, to).
func (node *testNode) simulateAllowedPayments(from, to int) {
	for n := from; n < to; n++ {
		node.RecordPayer(newQuery(n))
	}
}

// simulateStoppedPayments simulates one payment by each payer in [from, to), all stopped by the
// given rule. It reports whether the rule is then braked, that is, reverted to its previous
// version.
func (node *testNode) simulateStoppedPayments(from, to int, rule string) (braked bool) {
	node.t.Helper()
	for n := from; n < to; n++ {
		node.CountPayment(&check.FirstDayPayment{Query: newQuery(n), Payer: 0, Payee: -1, TextHash: node.checker.Load().Program.Hash(), Stops: []string{rule}})
	}
	node.updateOnce()
	return slices.Contains(node.checker.BrakedRules(), rule)
}

func TestRulesStayBrakedUntilSetOrLimitChanges(t *testing.T) {
	for _, c := range []struct {
		name        string
		change      func(*check.Batch)
		staysBraked bool
	}{
		{"a rule is turned off", func(b *check.Batch) { b.Off = []check.RuleOff{{Rule: "new", Until: risk.MaxTimeMillis}} }, true},
		{"the set becomes active everywhere", func(b *check.Batch) { b.ActiveSince += 1000 }, true},
		{"a set that does not compile here", func(b *check.Batch) {
			b.Rules, b.FormerSet = append([]check.RuleSet{{Version: 3, Text: []byte("no set")}}, b.Rules...), b.Rules[0]
		}, true},
		{"the stop limit is raised", func(b *check.Batch) { b.StopLimitPPM = 50_000 }, false},
		{"another set becomes active", func(b *check.Batch) {
			b.Rules, b.FormerSet = append([]check.RuleSet{newRuleSet(3, "large")}, b.Rules...), b.Rules[0]
		}, false},
		{"an earlier set becomes active again", func(b *check.Batch) { b.Rules, b.FormerSet, b.ActiveSince = b.Rules[1:], check.RuleSet{}, 0 }, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			node := newTestNode(t)
			node.changeRules(func(b *check.Batch) { b.Rules, b.FormerSet, b.ActiveSince = b.Rules[1:], check.RuleSet{}, 0 })
			node.simulateAllowedPayments(0, 100)
			node.changeRules(func(b *check.Batch) {
				b.Rules, b.FormerSet, b.ActiveSince = []check.RuleSet{newRuleSet(2, "large", "new"), newRuleSet(1, "large")}, newRuleSet(1, "large"), node.now.UnixMilli()
			})
			if !node.simulateStoppedPayments(0, 20, "large") || node.Alarm() == nil {
				t.Fatalf("want a braked rule and an alarm, got alarm %v", node.Alarm())
			}
			node.changeRules(c.change)
			for _, restarted := range []bool{false, true} {
				if got := node.checker.BrakedRules(); (len(got) == 1) != c.staysBraked || (node.Alarm() != nil) != c.staysBraked {
					t.Errorf("restarted %v: got braked rules %v and alarm %v", restarted, got, node.Alarm())
				}
				node.stop()
				node.now = node.now.Add(30 * time.Hour)
				node.start()
			}
		})
	}
}

// A rule of set 2 is braked, and set 3 still contains the same rule. Set 3 must then be compared
// with set 1, not with set 2. Finally, set 2 is reactivated and its rule is braked again.
func TestBaselineSkipsSetWithBrakedRule(t *testing.T) {
	node := newTestNode(t)
	node.changeRules(func(b *check.Batch) { b.Rules, b.FormerSet, b.ActiveSince = b.Rules[1:], check.RuleSet{}, 0 })
	node.simulateAllowedPayments(0, 100)
	activateSecondSet := func(b *check.Batch) {
		b.Rules, b.FormerSet, b.ActiveSince = []check.RuleSet{newRuleSet(2, "large", "new"), newRuleSet(1, "large")}, newRuleSet(1, "large"), node.now.UnixMilli()
	}
	node.changeRules(activateSecondSet)
	if !node.simulateStoppedPayments(0, 20, "large") {
		t.Fatal("no rule was braked")
	}
	wantComparedWithFirstSet := func(step string, braked bool) {
		t.Helper()
		status, err := node.GetBrake(t.Context(), nil)
		if err != nil || status.FormerVersion != 1 || slices.Contains(node.checker.BrakedRules(), "large") != braked {
			t.Errorf("%s: %v, %v; braked rules: %v", step, status, err, node.checker.BrakedRules())
		}
	}
	node.changeRules(func(b *check.Batch) {
		b.Rules, b.FormerSet = append([]check.RuleSet{newRuleSet(3, "large", "new")}, b.Rules...), b.Rules[0]
	})
	wantComparedWithFirstSet("the next set", false)
	if !node.simulateStoppedPayments(20, 40, "large") {
		t.Error("the same rule was not braked in the next set")
	}
	node.stop()
	node.now = node.now.Add(30 * time.Hour)
	node.start()
	wantComparedWithFirstSet("the next set, after a restart", true)
	node.changeRules(func(b *check.Batch) { activateSecondSet(b); b.FormerSet, b.ActiveSince = check.RuleSet{}, 0 })
	wantComparedWithFirstSet("the reactivated set", true)
}

// The inbox entry advises restoring the previous rule set. It must close when another set becomes
// active, or users would roll back the wrong set.
func TestInboxEntryFollowsActiveRuleSet(t *testing.T) {
	node := newTestNode(t)
	node.changeRules(func(b *check.Batch) { b.Rules, b.FormerSet, b.ActiveSince = b.Rules[1:], check.RuleSet{}, 0 })
	node.simulateAllowedPayments(0, 100)
	activate := func(version uint32) {
		node.changeRules(func(b *check.Batch) {
			b.Rules, b.FormerSet, b.ActiveSince = []check.RuleSet{newRuleSet(version, "large", "new"), newRuleSet(1, "large")}, newRuleSet(1, "large"), node.now.UnixMilli()
		})
		node.updateOnce()
	}
	wantEntry := func(want string) {
		t.Helper()
		e := node.box.Get("rules-braked")
		if got := fmt.Sprint(e.GetState(), " ", e.GetRulesVersion(), " ", e.GetRules()); got != want {
			t.Errorf("got entry %s, want %s", got, want)
		}
	}
	activate(2)
	node.simulateStoppedPayments(0, 20, "new")
	wantEntry("new 2 [new]")
	activate(3)
	wantEntry("done 2 [new]")
	node.simulateStoppedPayments(20, 40, "new")
	wantEntry("new 3 [new]")
	activate(2)
	wantEntry("new 2 [new]")
}

// The brake watches a rule set during the first day on which the set is active. It counts only
// payers that the node already knows, so that invented payers cannot trigger it. Payers who first
// appear on that day become known only when the day ends.
func TestNewPayersCountOnlyFromTheNextDay(t *testing.T) {
	node := newTestNode(t)
	node.simulateAllowedPayments(0, 100)
	for _, restart := range []bool{false, true} {
		if restart {
			node.stop()
			node.start()
		}
		if node.simulateStoppedPayments(0, 100, "large") {
			t.Fatalf("restart %v: payers first seen today caused a rule to be braked", restart)
		}
	}
	if status, err := node.GetBrake(t.Context(), nil); err != nil || !status.NoPayers || status.State != "watching" {
		t.Errorf("got %v, %v; want state watching and no payers", status, err)
	}
	node.now = node.now.Add(25 * time.Hour)
	node.updateOnce()
	node.changeRules(func(b *check.Batch) {
		b.Rules, b.FormerSet, b.ActiveSince = append([]check.RuleSet{newRuleSet(3, "large")}, b.Rules...), b.Rules[0], node.now.UnixMilli()
	})
	if !node.simulateStoppedPayments(0, 20, "large") {
		t.Error("payers of the day before are not known")
	}
	node.stop()
	node.now = node.now.Add(180 * 24 * time.Hour)
	node.start()
	if !node.payers.known.Load().IsEmpty() {
		t.Error("payers are still known after 180 idle days")
	}
}

func TestKnownPayersSurviveCrash(t *testing.T) {
	node := newTestNode(t)
	node.changeRules(func(b *check.Batch) { b.Rules, b.FormerSet, b.ActiveSince = b.Rules[1:], check.RuleSet{}, 0 })
	node.simulateAllowedPayments(0, 100)
	node.changeRules(func(b *check.Batch) {
		b.Rules, b.FormerSet, b.ActiveSince = []check.RuleSet{newRuleSet(2, "large", "new"), newRuleSet(1, "large")}, newRuleSet(1, "large"), node.now.UnixMilli()
	})
	if err := errors.Join(node.store.Close(), node.box.Close()); err != nil { // crash: skip Finish
		t.Fatal(err)
	}
	node.start()
	if !node.simulateStoppedPayments(0, 20, "new") {
		t.Error("the known payers were lost in the crash")
	}
}

func TestDamagedPayersFileIsReplaced(t *testing.T) {
	node := newTestNode(t)
	node.simulateAllowedPayments(0, 100)
	node.stop()
	file := filepath.Join(node.env.Config.Data, "payers")
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, damaged := range [][]byte{{}, data[:len(data)/2], []byte("something else"), bytes.Repeat([]byte{0}, 100)} {
		if err := os.WriteFile(file, damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		node.log.Reset()
		node.start()
		if !strings.Contains(node.log.String(), "starts without known payers") {
			t.Errorf("%.20q: got log %s, want a warning", damaged, &node.log)
		}
		node.stop()
	}
	node.start()
}

func TestInstitutionCanTurnBrakeOffAndOn(t *testing.T) {
	node := newTestNode(t)
	ctx := context.WithValue(t.Context(), callerKey{}, identity.Identity{Institution: "hub", Name: "operator"})
	node.changeRules(func(b *check.Batch) { b.Rules, b.FormerSet, b.ActiveSince = b.Rules[1:], check.RuleSet{}, 0 })
	node.simulateAllowedPayments(0, 100)
	if _, err := node.SwitchBrake(ctx, &apiv1.SwitchBrakeRequest{RulesVersion: 1, Off: true}); err == nil {
		t.Error("the brake can be switched off for a set that it does not watch")
	}
	node.changeRules(func(b *check.Batch) {
		b.Rules, b.FormerSet, b.ActiveSince = []check.RuleSet{newRuleSet(2, "large", "new"), newRuleSet(1, "large")}, newRuleSet(1, "large"), node.now.UnixMilli()
	})
	if !node.simulateStoppedPayments(0, 20, "new") {
		t.Fatal("no rule was braked")
	}
	if _, err := node.SwitchBrake(ctx, &apiv1.SwitchBrakeRequest{RulesVersion: 3, Off: true}); err == nil {
		t.Error("the brake can be switched off for a set that is not active")
	}
	for _, off := range []bool{true, false} {
		status, err := node.SwitchBrake(ctx, &apiv1.SwitchBrakeRequest{RulesVersion: 2, Off: off})
		if err != nil || (status.State == "off") != off || len(status.Rules) > 0 || len(node.checker.BrakedRules()) > 0 {
			t.Errorf("off %v: %v, %v; braked rules: %v", off, status, err, node.checker.BrakedRules())
		}
		if braked := node.simulateStoppedPayments(30, 50, "new"); braked == off {
			t.Errorf("off %v: got braked = %v, want the opposite", off, braked)
		}
	}
}

// The hub keeps one inbox entry for all institutions, and rejects reports about nonexistent rules.
func TestHubRecordsBrakedRulesOfMembers(t *testing.T) {
	node := newTestNode(t)
	sendReport := func(from string, version uint32, rules ...string) error {
		_, err := node.NoteBraked(context.WithValue(t.Context(), callerKey{}, identity.Identity{Institution: from, Role: identity.RoleNode}),
			&apiv1.NoteBrakedRequest{RulesVersion: version, Rules: rules, AtMs: node.now.UnixMilli()})
		return err
	}
	for _, c := range []struct {
		from    string
		version uint32
		rules   []string
		wantErr bool
		want    string
	}{
		// Nodes send an empty report with version 0 to find out which nodes belong to the hub.
		{"bank", 0, nil, false, "[] 0"},
		{"bank", 2, []string{"other"}, true, "[] 0"},
		{"bank", 4, []string{"large"}, true, "[] 0"},
		{"bank", 2, slices.Repeat([]string{"large"}, 100_000), true, "[] 0"}, // too large to store
		{"bank", 2, []string{"large"}, false, "[large] 1"},
		{"bank", 2, []string{"large"}, false, "[large] 1"},
		{"wallet", 2, []string{"new", "new"}, false, "[large new] 2"},
	} {
		if err := sendReport(c.from, c.version, c.rules...); (err != nil) != c.wantErr {
			t.Errorf("%s reports %v of set %d: unexpected result %v", c.from, c.rules, c.version, err)
		}
		if e := node.box.Get("members-braked"); fmt.Sprint(e.GetRules(), " ", e.GetCount()) != c.want {
			t.Errorf("after %s: the entry has %v of %d institutions, want %s", c.from, e.GetRules(), e.GetCount(), c.want)
		}
	}
	node.env.Config.Reporter = risk.ID{8}.String()
	if sendReport("bank", 2, "large") == nil {
		t.Error("a node outside the hub accepted the report")
	}
}
