//go:build upgrade

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/ask"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet"
)

// rehearsal is a network of the released program with every kind of data. The hub has the nodes n1 and n2.
type rehearsal struct {
	*fixtureBuilder
	*mixedNetwork
}

func (r *rehearsal) must(err error) {
	r.t.Helper()
	if err = cmp.Or(r.err, err); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rehearsal) asHub(args ...string) {
	r.t.Helper()
	_, err := r.tryRun("hub", "", args...)
	r.must(err)
}

func (r *rehearsal) dial(name string) *client.Client {
	profile, err := client.LoadProfile(r.networkPath("profiles", name+".yaml"))
	r.must(err)
	c, err := client.Dial(profile, "")
	r.must(err)
	r.t.Cleanup(c.Close)
	return c
}

func startRehearsal(t *testing.T, program string) *rehearsal {
	builder := &fixtureBuilder{ctx: t.Context(), program: program, dir: t.TempDir()}
	r := &rehearsal{builder, &mixedNetwork{t: t, dir: builder.networkPath()}}
	builder.run("", "", "testnet", "up", "--dir", r.networkPath(), "--nodes", "1")
	t.Cleanup(func() { _ = r.stopNetwork() })
	r.runAll()
	text, err := os.ReadFile(r.networkPath("testnet.json"))
	r.must(err)
	var network testnet.Processes
	r.must(json.Unmarshal(text, &network))
	r.nodes = network.Nodes
	r.asHub("cluster", "remove", "--node", secondInstitutionName, "--yes") // it is down, and would hold up the raise
	for _, institution := range []string{"hub", "member-1"} {
		name := fmt.Sprint("n", len(r.nodes)+1)
		dir := r.networkPath("nodes", name)
		r.joinNode(name, institution, dir, r.freeAddresses(3), r.dial(institution).Profile().Reporter, "--voter")
		r.nodes = append(r.nodes, testnet.ProcessNode{Config: filepath.Join(dir, "node.yaml")})
		r.runNode(len(r.nodes) - 1)
	}
	return r
}

func (r *rehearsal) runNode(i int) {
	r.startNode(i, r.program)
	r.asHub("cluster", "wait", "--voters", fmt.Sprint(len(r.nodes)), "--timeout", await.Patience.String())
}

// replaceNode restarts a node with a program, which also runs the commands that follow.
func (r *rehearsal) replaceNode(i int, program string) {
	r.program = program
	r.stopNode(i)
	r.runNode(i)
}

// paidMerchants are paid in turn during the upgrade. Each gets its advice from another kind of data.
var paidMerchants = []struct {
	id     string
	advice ask.Advice
}{
	{"0102/unlisted", ask.Allow},
	{appealedMerchant, ask.StepUp}, // a listing
	{greyMerchant, ask.StepUp},     // an own rule with a named list
	{privateMerchant, ask.Deny},    // a private list
	{freedMerchant, ask.Allow},     // an exception from a listing
}

// checkTimeout is far above a payment system's, because the test is about lost answers and not about speed.
const checkTimeout = 30 * time.Second

// startPaying checks 50 payments a second, and expects the right advice for each. The function that it
// returns stops that, and gives the decisions.
func (r *rehearsal) startPaying() func() []string {
	payments, err := ask.Open(r.networkPath("profiles", hubAppProfile+".yaml"))
	r.must(err)
	r.t.Cleanup(payments.Close)
	var decisions []string
	pay := func() {
		payment := ask.Payment{TransactionID: fmt.Sprint("U-", len(decisions)), Amount: 100, Currency: "CNY"}
		merchant := paidMerchants[len(decisions)%len(paidMerchants)]
		payment.Subjects = []ask.Subject{ask.Payee("merchant", merchant.id)}
		ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
		defer cancel()
		answer, err := payments.Check(ctx, payment)
		if err != nil {
			r.t.Errorf("%s has no answer: %v", payment.TransactionID, err)
			return
		}
		if answer.Advice != merchant.advice {
			r.t.Errorf("%s to %s: want %s, got %+v", payment.TransactionID, merchant.id, merchant.advice, answer)
		}
		decisions = append(decisions, answer.DecisionID)
	}
	await.Condition(r.t, "the client knows both nodes", func() bool {
		pay()
		return len(payments.Nodes()) == 2
	})
	ctx, stop := context.WithCancel(r.t.Context())
	var paying sync.WaitGroup
	r.t.Cleanup(paying.Wait)
	paying.Go(func() {
		for loop.Pause(ctx, 20*time.Millisecond) {
			pay()
		}
	})
	return func() []string {
		stop()
		paying.Wait()
		return decisions
	}
}

// The steps are those of docs/operate/upgrade.md, with a rollback of the node that was upgraded last.
func TestRehearseTheUpgrade(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	r := startRehearsal(t, oldProgram)
	identifiers := r.listIdentifiers()
	answers := r.checkFile(oldProgram, hubAppProfile, identifiers)
	node := &openedRelease{hub: r.dial("hub"), localClient: r.dial(hubAppProfile), now: time.Now}
	facts, err := survey(t.Context(), node.hub, node.localClient, time.Now())
	r.must(err)

	stopPaying := r.startPaying()
	r.asHub("node", "backup", "before.backup")
	for i := range slices.Backward(r.nodes) {
		r.replaceNode(i, newProgram)
	}
	r.replaceNode(0, oldProgram)
	r.asHub("audit", "verify", "--state")
	r.replaceNode(0, newProgram)
	r.raiseProtocol(newProgram, int(risk.ProtocolVersion))
	r.asHub("audit", "verify", "--state")
	decisions := stopPaying()

	for _, id := range decisions {
		if _, err := node.localClient.Decision(t.Context(), id); err != nil {
			t.Errorf("the decision %s is lost: %v", id, err)
		}
	}
	node.hub, node.localClient = r.dial("hub"), r.dial(hubAppProfile) // at n1 again
	facts = withoutTypes(facts, factHead, factPaidToday)              // a day may end during the test
	// n2 now takes over the brake of n1, which gives these entries a later time.
	facts = slices.DeleteFunc(facts, func(f Fact) bool { return f.ID == "inbox rules-braked" || f.ID == "inbox members-braked" })
	// An entry gets a new cursor when n1 merges the copy of n2.
	facts = withoutFields(t, facts, factInbox+" ", "cursor")
	node.wantFacts(t, withoutRecounts(t, facts))
	node.wantAnswers(t, answers)
	for i, answer := range r.checkFile(newProgram, hubAppProfile, identifiers) {
		if !reflect.DeepEqual(answer, answers[i]) {
			t.Logf("the changelog must explain why %+v is now %+v", answers[i], answer)
		}
	}
	r.must(nil)
	t.Logf("%d checks during the upgrade; %d records and %d answers compared", len(decisions), len(facts), len(answers))
}
