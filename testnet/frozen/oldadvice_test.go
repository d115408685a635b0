//go:build upgrade

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/releases"
)

// Protocol 11 changes how listings and rules combine. Until the raise, an upgraded node must decide as
// v0.6.0 does, and an auditor must be able to reproduce those decisions at any later time.
func TestReplayReproducesDecisionsOfProtocol10(t *testing.T) {
	t.Parallel()
	testAdviceBeforeProtocol(t, 11, (*combinations).prepare)
}

func TestAdviceOfProtocol11SurvivesTheUpgrade(t *testing.T) {
	t.Parallel()
	testAdviceBeforeProtocol(t, 12, func(c *combinations) {
		c.reportTwice("account", "0102/5000021200001", "--code", "1031", "--occurred-from", time.Now().AddDate(0, 0, -80).Format(time.DateOnly))
		c.add("a transfer to a scam", "hold_funds", paymentFields{"payee.account": "0102/5000021200001"})
		c.reportTwice("merchant", "0102/denied", "--code", "12")
		c.add("a payout", "deny", paymentFields{"payee.merchant": "0102/denied", "phase": "post"})
		c.add("a refund", "deny", paymentFields{"payee.merchant": "0102/denied", "phase": "post", "refund": "true"})
	})
}

// testAdviceBeforeProtocol upgrades the last release before a protocol, and compares the decisions.
func testAdviceBeforeProtocol(t *testing.T, protocol uint32, prepare func(*combinations)) {
	oldProgram, newProgram := releases.Before(protocol).Program(t), releases.CurrentProgram(t)
	n := startReleasedNetwork(t, oldProgram, "--nodes", "3")
	c := &combinations{mixedNetwork: n}
	c.release = &fixtureBuilder{ctx: t.Context(), program: oldProgram, dir: filepath.Dir(n.dir)}
	prepare(c)
	if c.release.err != nil {
		t.Fatal(c.release.err)
	}
	n.wantEqualRoots(oldProgram)

	original := c.check(oldProgram)
	for i, payment := range c.payments {
		if got := original[i]["advice"]; got != payment.oldAdvice {
			t.Errorf("%s: the release advises %v, want %s: %v", payment.name, got, payment.oldAdvice, original[i])
		}
	}
	size := n.awaitMatch(`"size":(\d+)`, oldProgram, "hub", "cluster", "status", "-o", "json")
	replay := func() []decisionJSON {
		return c.decide(newProgram, "auditor", "audit", "replay", "--until", size, "--check")
	}

	n.upgradeAllAtOnce(newProgram)
	c.wantSame("check at an upgraded node", c.check(newProgram), original)
	c.wantSame("replay before the raise", replay(), original)

	n.raiseProtocol(newProgram, int(protocol))
	n.wantEqualRoots(newProgram)
	c.wantSame("replay after the raise", replay(), original)
	newReplay := c.decide(newProgram, "auditor", "audit", "replay", "--check")
	c.wantSame("replay of decisions under the new protocol", newReplay, c.check(newProgram))
}

// combinations is a network with payments to which several listings and rules apply.
type combinations struct {
	*mixedNetwork
	release  *fixtureBuilder
	payments []combinedPayment
}

type combinedPayment struct {
	name      string
	oldAdvice string // proves that the preparation had its effect
	fields    paymentFields
}

type (
	paymentFields map[string]string
	decisionJSON  map[string]any
)

// combinedRules are added to the starter rules. They read no counters, because the ledger contains none.
const combinedRules = `- id: settle-later
  phase: [pre, in]
  when: payment.channel == "mini_program"
  advice: delay_settlement
  reason: {en: Settled later., zh: 延迟结算。}
- id: small-transfers
  phase: [pre, in]
  when: payment.channel == "transfer" && payment.amount > 1000
  advice: limit
  limit: "1000"
  reason: {en: Transfer over 10 yuan., zh: 转账超过 10 元。}
`

func (c *combinations) prepare() {
	c.release.run("hub", "", "rules", "add", c.release.writeFile("added.yaml", combinedRules), "--activate", "--yes")
	c.addAdviceAboutFunds()
	c.addCappedListings()
	c.addRuling()
}

// addAdviceAboutFunds adds payments where advice about funds meets step_up or limit.
func (c *combinations) addAdviceAboutFunds() {
	const fraudCard, stolenCard = "6222021234567894", "6222020000000015"
	c.reportTwice("card", fraudCard, "--occurred-from", time.Now().AddDate(0, 0, -80).Format(time.DateOnly))
	c.add("a card with two old reports", "hold_funds", paymentFields{"payer.card": fraudCard})
	c.add("that card at a static code at night", "hold_funds",
		paymentFields{"payer.card": fraudCard, "channel": "qr_static", "amount": "3000000", "time": beijingTime(3)})

	c.report("member-2", "card", stolenCard, "--code", "1004")
	c.reportTwice("device", "mule-device", "--code", "1013", "--list", "hint")
	c.add("a stolen card", "step_up", paymentFields{"payer.card": stolenCard})
	c.add("a stolen card on a mule's device", "hold_funds", paymentFields{"payer.card": stolenCard, "payer.device": "mule-device"})
	c.add("a stolen card under a settlement rule", "step_up", paymentFields{"payer.card": stolenCard, "channel": "mini_program"})
	c.add("an honest payer above a limit", "limit", paymentFields{"channel": "transfer"})
	c.add("a mule above a limit", "hold_funds", paymentFields{"payer.device": "mule-device", "channel": "transfer"})

	c.report("member-2", "merchant", "0102/reported", "--code", "12")
	c.add("a reported merchant under a settlement rule", "delay_settlement",
		paymentFields{"payee.merchant": "0102/reported", "channel": "mini_program"})
}

// addCappedListings adds payments where a rule reads a weak, protected or secret listing.
func (c *combinations) addCappedListings() {
	c.release.run("hub", "", "protect", "add", "--kind", "merchant", "--covers", "a hospital", "--comment", "approved", "0102/hospital")
	for _, merchant := range []string{"0102/suspected", "0102/hospital"} {
		c.report("member-2", "merchant", merchant, "--code", "42", "--tier", "0")
		c.add("one suspicion of "+merchant+" abroad", "deny",
			paymentFields{"payee.merchant": merchant, "scene": "outbound", "country": "TH", "payer_country": "CN", "mcc": "5812"})
	}

	c.reportTwice("merchant", "0102/hinted", "--code", "21", "--list", "hint")
	c.report("member-2", "phone", "13906030001", "--code", "46", "--list", "watch", "--tier", "0")
	c.add("two hints", "step_up", paymentFields{"payee.merchant": "0102/hinted"})
	c.add("two hints and a watchlist entry", "deny", paymentFields{"payee.merchant": "0102/hinted", "payee.phone": "13906030001"})

	c.reportTwice("merchant", "0102/casino", "--code", "46", "--list", "hint")
	c.report("member-2", "phone", "13906030002", "--role", "victim")
	c.add("a casino", "deny", paymentFields{"payee.merchant": "0102/casino"})
	c.add("a casino with a victim's phone", "step_up", paymentFields{"payee.merchant": "0102/casino", "payee.phone": "13906030002"})

	c.reportTwice("merchant", "0102/post", "--code", "46", "--phases", "post")
	c.add("listings for another phase", "deny", paymentFields{"payee.merchant": "0102/post"})

	c.report("member-2", "merchant", "0102/secret", "--code", "29")
	c.add("a secret listing at night", "step_up", paymentFields{"payee.merchant": "0102/secret", "time": beijingTime(23)})
}

// addRuling adds a payment to a merchant with a listing that the hub has capped, and an unrelated hint.
func (c *combinations) addRuling() {
	const merchant = "0102/ruled"
	s := c.release
	s.addSealingKey("hub")
	s.addSealingKey("member-2")
	c.report("member-2", "merchant", merchant, "--code", "46")
	if s.err != nil {
		return
	}
	listing := c.awaitMatch(`"id":"(\d+\.\d+)"`, s.program, "hub", "list", "get", "--kind", "merchant", merchant, "-o", "json")
	c.wantResult(s.program, "hub", "", "complaint", "open", "--own", "--listing", listing, "--ground", "cured")
	complaint := c.awaitMatch(`"id":"([0-9a-f]{32})"`, s.program, "member-2", "complaint", "list", "-o", "json")
	s.run("member-2", "", "complaint", "answer", complaint, "--confirm", "not_cured", "--note", "checked")
	c.wantEqualRoots(s.program)
	s.run("hub", "", "complaint", "decide", complaint, "--at-most", "step_up")
	c.report("hub", "merchant", merchant, "--code", "21", "--list", "hint")
	c.add("a ruling beside a hint", "deny", paymentFields{"payee.merchant": merchant})
}

func (c *combinations) report(reporter, kind, value string, flags ...string) {
	c.release.run(reporter, value+"\n", append([]string{"list", "import", "--kind", kind, "--yes", "-"}, flags...)...)
}

func (c *combinations) reportTwice(kind, value string, flags ...string) {
	c.report("hub", kind, value, flags...)
	c.report("member-2", kind, value, flags...)
}

// add adds a payment. By default, it pays 100 yuan to an unlisted merchant at noon.
func (c *combinations) add(name, oldAdvice string, changes paymentFields) {
	number := len(c.payments) + 1
	fields := paymentFields{
		"transaction_id": fmt.Sprint("T-", number), "payee.merchant": fmt.Sprint("0102/shop", number),
		"phase": "pre", "amount": "10000", "currency": "CNY", "time": beijingTime(12),
	}
	maps.Copy(fields, changes)
	c.payments = append(c.payments, combinedPayment{name, oldAdvice, fields})
}

// beijingTime returns an hour of a past day in the starter rules' time zone.
func beijingTime(hour int) string { return fmt.Sprintf("%sT%02d:00:00+08:00", pastDate(), hour) }

// check returns the decisions of member-1's node, once that node is up to date.
func (c *combinations) check(program string) []decisionJSON {
	c.t.Helper()
	c.awaitOutput(`"stale":false`, program, "member-1", "check", "--subject", "merchant=0102/unlisted", "-o", "json")
	return c.decide(program, "member-1", "check", "--file")
}

// decide runs a command with a file of the payments as its last argument.
func (c *combinations) decide(program, profile string, args ...string) (decisions []decisionJSON) {
	c.t.Helper()
	var rows []paymentFields
	for _, payment := range c.payments {
		rows = append(rows, payment.fields)
	}
	file := filepath.Join(c.dir, "payments.ndjson")
	if err := writeLines(file, rows); err != nil {
		c.t.Fatal(err)
	}
	runner := *c.release
	runner.program = program
	output, err := runner.tryRun(profile, "", append(args, file)...)
	if err != nil {
		c.t.Fatal(err)
	}
	if err := json.Unmarshal(output, &decisions); err != nil || len(decisions) != len(rows) {
		c.t.Fatalf("got %d decisions for %d payments: %v: %s", len(decisions), len(rows), err, output)
	}
	for _, decision := range decisions {
		reasons, _ := decision["reasons"].([]any)
		for _, reason := range reasons {
			delete(reason.(map[string]any), "limit_amount") // programs up to v0.7.0 do not print it
		}
	}
	return decisions
}

// wantSame compares whole decisions, including their reasons and settlement advice.
func (c *combinations) wantSame(step string, got, want []decisionJSON) {
	c.t.Helper()
	for i, payment := range c.payments {
		if got, want := got[i].withoutNodeFields(), want[i].withoutNodeFields(); !reflect.DeepEqual(got, want) {
			c.t.Errorf("%s: %s:\n got %v\nwant %v", step, payment.name, got, want)
		}
	}
}

// withoutNodeFields removes the fields that the ledger does not determine.
func (d decisionJSON) withoutNodeFields() decisionJSON {
	d = maps.Clone(d)
	delete(d, "decision_id")
	delete(d, "response_code") // from the node's settings
	return d
}
