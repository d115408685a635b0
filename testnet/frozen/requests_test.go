//go:build upgrade

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/testkit/await"
)

// member-1 runs the current version, while the hub and member-2 run the newest release. They
// exchange hold requests and complaints in both directions.
func TestOldAndNewProgramsExchangeRequests(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	n := startMixedNetwork(t, oldProgram, newProgram)
	for profile, program := range map[string]string{"hub": oldProgram, "member-1": newProgram, "member-2": oldProgram} {
		n.addSealingKey(program, profile)
	}
	for _, pair := range []struct{ askerProgram, asker, answererProgram, answerer string }{{oldProgram, "member-2", newProgram, "member-1"}, {newProgram, "member-1", oldProgram, "member-2"}} {
		n.exchangeHold(pair.askerProgram, pair.asker, pair.answererProgram, pair.answerer)
		n.fileComplaint(oldProgram, pair.askerProgram, pair.asker, pair.answererProgram, pair.answerer)
		n.closeDay(oldProgram, pair.askerProgram, pair.asker)
	}
	n.wantResult(oldProgram, "hub", "", "institution", "code", "add", "0102", "member-1", "--kind", "merchant")
	// member-1 applies for a permit, which allows an acquirer to use a payment product.
	n.wantResult(newProgram, "member-1", "", "permit", "ask", "--product", "app", "--acquirer", "0102")
	n.awaitOutput("member-1 requested app", oldProgram, "hub", "permit", "list")
	n.wantResult(oldProgram, "hub", "", "permit", "grant", "--product", "app", "--acquirer", "0102", "--until", time.Now().AddDate(1, 0, 0).Format(time.DateOnly))
	n.awaitOutput("yes", newProgram, "member-1", "permit", "check", "--product", "app", "--subject", "merchant=0102/4711")
	n.awaitOutput("yes", oldProgram, "member-2", "permit", "check", "--product", "app", "--subject", "merchant=0102/4711")
	n.restartNode(2, newProgram)
	n.awaitOutput("returned at", newProgram, "member-2", "hold", "list", "H-member-2")
	n.awaitOutput("W-member-1", newProgram, "member-2", "warning", "list", "--received")
	n.wantEqualRoots(newProgram)
	n.wantResult(newProgram, "hub", "", "audit", "verify", "--state")
	n.wantResult(oldProgram, "hub", "", "audit", "verify", "--state")
}

// exchangeHold has asker request that the payment for a purchase order be withheld. answerer withholds the
// money and then returns it to the payer. The two also exchange a warning about another order.
func (n *mixedNetwork) exchangeHold(askerProgram, asker, answererProgram, answerer string) {
	n.t.Helper()
	order, warnedOrder := "H-"+asker, "W-"+asker
	n.wantResult(askerProgram, asker, "", "hold", "ask", order, "--partner", answerer, "--amount", "50000", "--currency", "CNY", "--code", "12", "--note", "to a false shop")
	n.awaitOutput("to a false shop", answererProgram, answerer, "hold", "list", order)
	n.wantResult(answererProgram, answerer, "", "hold", "allow", order)
	n.wantResult(answererProgram, answerer, "", "hold", "place", order, "--amount", "50000", "--paid-by", asker, "--order-amount", "50000")
	n.awaitOutput("held: 500.00 CNY until", askerProgram, asker, "hold", "list", order)
	n.wantResult(answererProgram, answerer, "", "hold", "return", order)
	n.awaitOutput("returned at", askerProgram, asker, "hold", "list", order)

	n.wantResult(askerProgram, asker, "", "warning", "send", warnedOrder, "--partner", answerer, "--code", "12")
	n.awaitOutput(warnedOrder, answererProgram, answerer, "warning", "list", "--received")
	n.wantResult(answererProgram, answerer, "", "warning", "done", warnedOrder, "--result", "3")
	n.awaitOutput("done", askerProgram, asker, "warning", "list", "--sent")
}

// fileComplaint has filer complain about a blacklist entry (listing) created by reporter. The
// reporter confirms the listing, and the hub decides.
func (n *mixedNetwork) fileComplaint(hubProgram, filerProgram, filer, reporterProgram, reporter string) {
	n.t.Helper()
	merchant := "0102/" + filer
	file := filepath.Join(n.dir, "objected.txt")
	if err := os.WriteFile(file, []byte(merchant+"\n"), 0o600); err != nil {
		n.t.Fatal(err)
	}
	n.wantResult(reporterProgram, reporter, "", "list", "import", "--kind", "merchant", "--code", "12", file)
	listing := n.awaitMatch(`"id":"([0-9.]+)"`, filerProgram, filer, "list", "get", "--kind", "merchant", merchant, "-o", "json")
	n.wantResult(filerProgram, filer, "", "complaint", "open", "--listing", listing, "--ground", "wrong_facts", "--note", "the terminal changed hands")
	n.awaitOutput("passed on by "+filer, hubProgram, "hub", "complaint", "take")
	id := n.awaitMatch(`"id":"([0-9a-f]{32})","listing":"`+regexp.QuoteMeta(listing)+`"`, reporterProgram, reporter, "complaint", "list", "-o", "json")
	n.awaitOutput("open: the terminal changed hands", reporterProgram, reporter, "complaint", "show", id)
	n.wantResult(reporterProgram, reporter, "", "complaint", "answer", id, "--confirm", "facts_checked", "--note", "two victims")
	n.awaitOutput("confirm: two victims", hubProgram, "hub", "complaint", "show", id)
	n.wantResult(hubProgram, "hub", "", "complaint", "decide", id, "--at-most", "observe")
	n.awaitOutput("amended", filerProgram, filer, "complaint", "show", id)
}

// closeDay submits an institution's totals for a day, and waits until the hub's monthly report
// includes them.
func (n *mixedNetwork) closeDay(hubProgram, program, profile string) {
	n.t.Helper()
	n.wantResult(program, profile, "", "report", "close", "--none", pastDate())
	n.awaitOutput(profile, hubProgram, "hub", "report", "month", pastDate()[:7], "-o", "json")
}

// addSealingKey creates an encryption (sealing) key and adds it to the profile.
func (n *mixedNetwork) addSealingKey(program, institution string) {
	n.t.Helper()
	n.wantResult(program, institution, "", "key", "seal", "--out", filepath.Join(n.dir, "profiles", institution+".seal"))
	profile := filepath.Join(n.dir, "profiles", institution+".yaml")
	text, err := os.ReadFile(profile)
	if err == nil {
		err = os.WriteFile(profile, append(text, "sealing_keys: ["+institution+".seal]\n"...), 0o600)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

// pollInterval is the pause before a command is repeated. Each attempt starts a process.
const pollInterval = 200 * time.Millisecond

// awaitOutput repeats a command until its output contains text, because changes take time to reach
// other nodes.
func (n *mixedNetwork) awaitOutput(text, program, profile string, args ...string) {
	n.t.Helper()
	n.awaitMatch("("+regexp.QuoteMeta(text)+")", program, profile, args...)
}

// awaitMatch is like awaitOutput, but waits for a match of a pattern, and returns its first group.
func (n *mixedNetwork) awaitMatch(pattern, program, profile string, args ...string) string {
	n.t.Helper()
	regex := regexp.MustCompile(pattern)
	ctx := await.Context(n.t)
	for {
		out, err := n.run(program, profile, args...)
		if match := regex.FindStringSubmatch(out); err == nil && match != nil {
			return match[1]
		}
		if !loop.Pause(ctx, pollInterval) {
			n.t.Fatalf("the output of %s %s does not match %s: %v: %s", filepath.Base(program), strings.Join(args, " "), pattern, err, out)
		}
	}
}
