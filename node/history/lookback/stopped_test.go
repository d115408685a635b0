package lookback

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/history/trials"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// rulesNode is a testNode that has rules, records its answers, and re-evaluates stopped payments
// after rule changes.
type rulesNode struct {
	*testNode
	stopped       *StoppedPayments
	latestVersion uint32
	sources       map[uint32][]byte
}

func newRulesNode(t *testing.T) *rulesNode { return withRules(newTestNode(t)) }

func withRules(plain *testNode) *rulesNode {
	node := &rulesNode{testNode: plain, sources: map[uint32][]byte{}}
	node.start()
	return node
}

func (node *rulesNode) start() {
	node.startService(node.keeper)
	factsNeeded := func(version uint32) *rules.NeededFacts {
		program, err := rules.Compile(node.sources[version])
		if err != nil {
			node.t.Fatal(err)
		}
		return program.NeededFacts()
	}
	node.stopped = NewStoppedPayments(node.keeper, node, trials.NewRechecker(node.checker, node.keys.CoversAllListings, factsNeeded))
}

func (node *rulesNode) EachStricterAnswer(ctx context.Context, from, to int64, visit func(*apiv1.Decision) bool) error {
	return node.answers.Archive.VisitAdvised(ctx, "member", from, to, visit)
}

// pollRules performs two rounds of Run, because the search starts only in the second round after a
// change.
func (node *rulesNode) pollRules() {
	node.t.Helper()
	node.searchListingChanges()
	for range 2 {
		if err := node.stopped.searchAfterChange(node.t.Context()); err != nil {
			node.t.Fatal(err)
		}
	}
}

// activateRules publishes and activates a rule set. Each spec is "ID ADVICE CONDITION".
func (node *rulesNode) activateRules(ruleSpecs ...string) {
	node.t.Helper()
	text := "name: test\nutc_offset: \"+08:00\"\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n"
	for _, rule := range ruleSpecs {
		fields := strings.SplitN(rule, " ", 3)
		text += fmt.Sprintf("  - id: %s\n    phase: [pre, in]\n    when: %s\n    advice: %s\n    reason: {en: A test., zh: 测试。}\n", fields[0], fields[2], fields[1])
	}
	node.activateSource(text)
}

func (node *rulesNode) activateSource(text string) {
	node.t.Helper()
	node.latestVersion++
	node.sources[node.latestVersion] = []byte(text)
	body := risk.NewBody([]byte(text))
	node.Apply(node.Hub, &risk.PublishRules{Hash: sha256.Sum256(body.Data)}, []risk.Item{{Op: risk.ItemDocument, Commitment: body.Commit()}}, []risk.Body{body})
	node.Apply(node.Hub, &risk.ActivateRules{Version: node.latestVersion}, nil, nil)
}

func (node *rulesNode) turnOffRule(rule string) {
	node.t.Helper()
	node.Apply(node.Hub, &risk.SwitchRule{Version: node.latestVersion, Rule: rule, Millis: time.Hour.Milliseconds()}, nil, nil)
}

const refuseAll = "refuse-all deny payment.amount >= 100"

// In each case, a payment is denied by a rule that is then switched off. Expected alerts have the
// format CHANGE TRANSACTION EARLIER-ADVICE CURRENT-ADVICE.
func TestPaymentIsReleasedOnlyIfNothingElseStopsIt(t *testing.T) {
	for name, c := range map[string]struct {
		rules   []string // in addition to refuseAll
		prepare func(*rulesNode)
		change  func(*rulesNode) // runs after the denial, before the rule is switched off
		want    []string
	}{
		"no other reason to stop":    {want: []string{"can_go_on T-1 deny allow"}},
		"observe-only rule":          {rules: []string{"look observe payment.amount >= 100"}, want: []string{"can_go_on T-1 deny observe"}},
		"another rule that stops it": {rules: []string{"hold hold_funds payment.amount >= 200"}},
		"velocity rule also stops it": {rules: []string{"busy deny payee.count_1h >= 2"},
			prepare: func(node *rulesNode) {
				for i := range 3 {
					node.checkPayment("member", fmt.Sprint("before-", i), phone)
				}
			}, want: []string{"can_go_on before-1 deny allow", "can_go_on before-0 deny allow"}},
		"an earlier listing": {prepare: func(node *rulesNode) { node.reportPhones(node.Members[0], 1, phone) }},
		"a listing that was made later": {change: func(node *rulesNode) { node.reportPhones(node.Members[0], 1, phone) },
			want: []string{"listed T-1 deny step_up"}},
		"a rule denies listed payees, and the payee is listed later": {rules: []string{"black deny payee.black"}, change: func(node *rulesNode) { node.reportPhones(node.Members[0], 1, phone) },
			want: []string{"listed T-1 deny step_up"}},
		"a suspended listing": {prepare: func(node *rulesNode) { node.reportPhones(node.Members[0], 1, phone) },
			change: func(node *rulesNode) {
				node.Change(node.Hub, risk.ItemSuspend, 0, risk.ListingID{Leaf: node.Store.Head().Size - 1})
			},
			want: []string{"lifted T-1 deny allow"}},
		"a suspended listing that was made later": {change: func(node *rulesNode) {
			node.reportPhones(node.Members[0], 1, phone)
			node.Change(node.Hub, risk.ItemSuspend, 0, risk.ListingID{Leaf: node.Store.Head().Size - 1})
		}},
		"local exception denies": {change: func(node *rulesNode) {
			token, now := node.phoneTokens(phone)[0], node.At.UnixMilli()
			set, _ := node.checker.EmptyExceptions().With(now, []check.ExceptionChange{{Tokens: []risk.Token{token.Token},
				Exception: check.Exception{Kind: risk.KindPhone, Epoch: 1, Advice: risk.Deny, Expires: now + 1e9, Changed: now, Keep: now + 1e9}}})
			node.checker.SetExceptions(set)
		}},
		"newer answer at this node": {change: func(node *rulesNode) {
			node.Apply(node.Hub, &risk.SwitchRule{Version: node.latestVersion, Rule: "refuse-all", Millis: time.Hour.Milliseconds()}, nil, nil)
			if got := node.checkPayment("member", "T-1", phone).Advice; got != "allow" {
				node.t.Fatalf("T-1: got %s, want allow", got)
			}
		}},
		"newer answer at another node": {change: func(node *rulesNode) {
			sibling := withRules(newSibling(node.t, 1))
			sibling.activateRules(refuseAll)
			sibling.turnOffRule("refuse-all")
			if got := sibling.checkPayment("member", "T-1", phone).Advice; got != "allow" {
				node.t.Fatalf("T-1: got %s, want allow", got)
			}
			node.copyFrom(sibling.testNode)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			node := newRulesNode(t)
			node.activateRules(append(c.rules, refuseAll)...)
			node.pollRules()
			if c.prepare != nil {
				c.prepare(node)
			}
			if got := node.checkPayment("member", "T-1", phone).Advice; got != "deny" {
				t.Fatalf("got %s, want deny", got)
			}
			node.searchListingChanges()
			if c.change != nil {
				c.change(node)
			}
			node.turnOffRule("refuse-all")
			node.pollRules()
			node.wantAlerts(0, c.want...)
		})
	}
}

// T-1 is checked three times but must get only one alert. A payment without a transaction ID and
// another institution's payment get none.
func TestStoppedPaymentGetsOneAlert(t *testing.T) {
	node := newRulesNode(t)
	node.activateRules(refuseAll, "look observe payment.amount >= 100")
	node.pollRules()
	node.checkWithPhase("pre", "T-1", phone)
	node.checkWithPhase("in", "T-1", phone)
	node.checkWithPhase("in", "T-1", phone)
	node.checkPayment("member", "T-2", otherPhone)
	node.checkPayment("member", "", otherPhone)
	node.checkPayment("other", "T-3", otherPhone)
	node.turnOffRule("refuse-all")
	node.searchListingChanges()
	node.close() // before the node has re-evaluated the stopped payments
	node.open()
	node.start()
	node.pollRules()
	cursor := node.wantAlerts(0, "can_go_on T-2 deny observe", "can_go_on T-1 deny observe")
	alert := node.alerts(0)[0]
	if alert.Cause != "rule_off" || len(alert.Rules) != 1 || alert.Rules[0] != "refuse-all" || alert.RulesVersion != 1 || alert.Listing != "" || alert.Amount != 9900 || len(alert.DecisionId) != 32 ||
		!strings.HasPrefix(alert.RulesChange, "rules-1-") || alert.RulesChange != node.alerts(0)[1].RulesChange {
		t.Errorf("got unexpected alert %v", alert)
	}
	if rules, err := node.stopped.rulesFingerprint(); err != nil || rules != node.keeper.journal.Rules() {
		t.Error("the search did not record the current rules in the journal")
	}
	node.activateRules("other deny payment.amount >= 1000000")
	node.pollRules()
	node.wantAlerts(cursor)
}

// A rule is switched on and off again between two polls.
func TestRuleThatWasOnBrieflyIsNotMissed(t *testing.T) {
	node := newRulesNode(t)
	node.activateRules(refuseAll)
	node.turnOffRule("refuse-all")
	node.pollRules()
	node.Apply(node.Hub, &risk.SwitchRule{Version: node.latestVersion, Rule: "refuse-all"}, nil, nil)
	node.checkPayment("member", "T-1", phone)
	node.At = node.At.Add(time.Second)
	node.turnOffRule("refuse-all")
	node.pollRules()
	node.wantAlerts(0, "can_go_on T-1 deny allow")
}

// A new rule set may need counters that were not recorded for the earlier payment.
func TestPaymentStaysStoppedIfFactsAreMissing(t *testing.T) {
	for rule, want := range map[string][]string{
		"busy deny payee.count_1h >= 2":                              nil,
		"busy deny payee.count_1h >= 2 && payment.amount >= 1000000": {"can_go_on T-1 deny allow"},
		"busy observe payee.count_1h >= 2":                           {"can_go_on T-1 deny allow"},
	} {
		node := newRulesNode(t)
		node.activateRules(refuseAll)
		node.pollRules()
		node.checkPayment("member", "T-1", phone)
		node.activateRules(rule)
		node.pollRules()
		node.wantAlerts(0, want...)
		if len(want) > 0 && node.alerts(0)[0].Cause != "rules_replaced" {
			t.Errorf("%s: got unexpected alert %v", rule, node.alerts(0)[0])
		}
	}
}

// A faulty new rule stops small payments. The node's emergency brake reverts to the rule's previous
// version.
func TestBrakedRuleReleasesPayment(t *testing.T) {
	node := newRulesNode(t)
	node.activateRules("large deny payment.amount >= 1000000")
	node.activateRules("large deny payment.amount >= 100")
	node.pollRules()
	node.checkPayment("member", "T-1", phone)
	node.checker.Brake(node.checker.Load().Program.Hash(), []string{"large"})
	node.pollRules()
	node.wantAlerts(0, "can_go_on T-1 deny allow")
	if alert := node.alerts(0)[0]; alert.Cause != "rule_braked" || alert.Rules[0] != "large" {
		t.Errorf("got unexpected alert %v", alert)
	}
}

// If the node's data goes stale during a search, the search is repeated later.
func TestStaleNodeSearchesAgain(t *testing.T) {
	node := newRulesNode(t)
	node.activateRules(refuseAll)
	node.pollRules()
	node.checkPayment("member", "T-1", phone)
	node.turnOffRule("refuse-all")
	node.searchListingChanges()
	node.At = node.At.Add(time.Minute)
	if err := node.stopped.searchAfterChange(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := node.stopped.searchAfterChange(t.Context()); err == nil {
		t.Error("got no error from a search with stale data")
	}
	node.wantAlerts(0)
	node.checker.MarkViewComplete(node.At)
	node.pollRules()
	node.wantAlerts(0, "can_go_on T-1 deny allow")
}
