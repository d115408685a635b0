//go:build upgrade

package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/releases"
)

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

func TestSiblingOfV070SharesIdentityChecks(t *testing.T) {
	t.Parallel()
	const upgraded, old = 1, 2
	oldProgram, newProgram := releases.Named("v0.7.0").Program(t), releases.CurrentProgram(t)
	n := startReleasedNetwork(t, oldProgram, "--institutions", "hub,member-1,member-1")
	c := &combinations{mixedNetwork: n, release: &fixtureBuilder{ctx: t.Context(), program: oldProgram, dir: filepath.Dir(n.dir)}}
	if c.report("hub", "merchant", "0102/4711", "--code", "12"); c.release.err != nil {
		t.Fatal(c.release.err)
	}
	n.upgradeNode(upgraded, newProgram)
	n.wantEqualRoots(newProgram)
	n.awaitOutput(`"protocol":11,"node_protocol":`, newProgram, "member-1", "status", "-o", "json")
	for _, place := range []string{"payer.device=a8f5f167f44f4964", "payee.terminal=0102/T-1"} {
		for from, to := range map[int]int{upgraded: old, old: upgraded} {
			payment := strings.Fields("--subject payer.card=6222021234567894 --subject payee.merchant=0102/4711 --amount 800 --currency CNY -o json")
			payment = append(payment, "--subject", place+n.nodes[from].Name, "--transaction-id", n.nodes[from].Name+place[:5])
			check := slices.Concat([]string{"check", "--endpoint", n.nodes[to].API, "--time", beijingTime(12)}, payment)
			attest := slices.Concat([]string{"attest", "add", "--identity", "passed", "--endpoint", n.nodes[from].API}, payment)
			n.awaitOutput(`"advice":"step_up"`, newProgram, "member-1", check...)
			n.wantResult(newProgram, "member-1", "", attest...)
			n.awaitOutput(`"rule":"identity_check"`, newProgram, "member-1", check...)
		}
	}
}
