package lookback

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/risk"
)

func (node *testNode) must(err error) {
	node.t.Helper()
	if err != nil {
		node.t.Fatal(err)
	}
}

// copyFrom fetches all checks that the node lacks.
func (node *testNode) copyFrom(other *testNode) {
	node.t.Helper()
	for i, log := range node.answers.Checks.Logs {
		source := log.NewSource()
		for isMissing := true; isMissing; {
			resp, err := other.answers.Checks.Logs[i].Serve(source.Request())
			node.must(err)
			backlog, err := source.Apply(resp)
			node.must(err)
			isMissing = backlog.Bytes+backlog.OldBytes > 0
		}
		source.Close()
	}
}

// stopAndStart restarts the node cleanly, and calls change while it is down.
func (node *testNode) stopAndStart(change func(*config.Config)) {
	node.t.Helper()
	node.must(node.keeper.Flush())
	node.restart(change)
}

// crash restarts the node with the logs as they were before the stop, and without the work that it had in memory.
func (node *testNode) crash() {
	node.t.Helper()
	logs, saved := filepath.Join(node.env.Config.Data, "decisions"), filepath.Join(node.t.TempDir(), "decisions")
	for _, log := range node.answers.Checks.Logs {
		node.must(log.Sync())
	}
	node.must(os.CopyFS(saved, os.DirFS(logs)))
	node.restart(func(*config.Config) { node.must(errors.Join(os.RemoveAll(logs), os.Rename(saved, logs))) })
}

// wipe restarts the node without its logs and its journal.
func (node *testNode) wipe() {
	node.t.Helper()
	node.restart(func(c *config.Config) {
		node.must(errors.Join(os.RemoveAll(filepath.Join(c.Data, "decisions")), os.RemoveAll(filepath.Join(c.Data, "journal"))))
	})
}

// searchCopies performs a round of Run that includes the old history, if that is due.
func (node *testNode) searchCopies() {
	node.t.Helper()
	node.searchListingChanges()
	node.must(node.keeper.searchOldCopies(node.t.Context()))
}

// siblings have the same clock and the same ledger.
type siblings []*testNode

func newSiblings(t *testing.T, count byte) (nodes siblings) {
	for number := range count {
		nodes = append(nodes, newSibling(t, number))
	}
	return nodes
}

func (nodes siblings) pass(d time.Duration) {
	for _, node := range nodes {
		node.At = node.At.Add(d)
		node.checker.MarkViewComplete(node.At)
	}
}

func (nodes siblings) report(phone string) (id risk.ListingID) {
	for _, node := range nodes {
		id = node.reportPhones(node.Members[0], 1, phone)
	}
	return id
}

func TestCopiedPaymentGetsOneAlert(t *testing.T) {
	nothing := func(*testNode) {}
	restart := func(node *testNode) { node.stopAndStart(func(*config.Config) {}) }
	for name, c := range map[string]struct {
		isCopiedFirst         bool
		beforeCopy, afterCopy func(*testNode)
	}{
		"copy precedes the listing":    {true, nothing, nothing},
		"copy follows the listing":     {false, nothing, nothing},
		"copy is the first at a start": {false, restart, nothing},
		"stop follows the copy":        {false, nothing, restart},
		"crash follows the copy":       {false, nothing, (*testNode).crash},
		"stop follows that crash": {false, nothing, func(node *testNode) {
			node.crash()
			restart(node)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := newSiblings(t, 2)
			n1, n2 := nodes[0], nodes[1]
			n1.checkPayment("member", "T-1", phone)
			n1.checkPayment("guest", "T-2", phone)
			if c.isCopiedFirst {
				n2.copyFrom(n1)
			}
			nodes.pass(time.Minute)
			nodes.report(phone)
			n2.searchCopies()
			c.beforeCopy(n2)
			n2.copyFrom(n1)
			c.afterCopy(n2)
			n2.searchCopies()
			cursor := n2.wantAlerts(0, "listed T-1 allow step_up")
			n2.searchEverything()
			n2.wantAlerts(cursor)
		})
	}
}

func TestPaymentThatTwoNodesCheckedGetsOneAlert(t *testing.T) {
	nodes := newSiblings(t, 2)
	for _, node := range nodes {
		nodes.pass(time.Second)
		node.checkPayment("member", "T-1", phone)
	}
	nodes[0].copyFrom(nodes[1])
	nodes.report(phone)
	for i, node := range nodes {
		node.searchCopies()
		node.copyFrom(nodes[1-i])
		node.searchCopies()
		node.wantAlerts(0, "listed T-1 allow step_up")
	}
}

func TestCopyAfterAPrivateBlockGetsItsAlert(t *testing.T) {
	nodes := newSiblings(t, 2)
	nodes[0].checkPayment("member", "T-1", phone)
	nodes.pass(time.Minute)
	nodes[1].setPrivateList(risk.Deny, phone)
	nodes.pass(time.Minute)
	nodes[1].copyFrom(nodes[0])
	nodes[1].searchCopies()
	nodes[1].wantAlerts(0, "listed T-1 allow deny")
}

func TestOldHistoryRaisesOnlyNewAlerts(t *testing.T) {
	const blockedPhone, laterPhone = "13900000001", "13900000002"
	for name, begin := range map[string]func(*testNode){
		"new node": (*testNode).wipe,
		"upgraded node": func(node *testNode) {
			node.must(node.keeper.journal.BeginWatching(0, 0))
			node.stopAndStart(func(*config.Config) {})
		},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := newSiblings(t, 2)
			n1, n2 := nodes[0], nodes[1]
			for i, payee := range []string{phone, blockedPhone, otherPhone, laterPhone} {
				n1.checkPayment("member", fmt.Sprint("T-", i), payee)
			}
			n1.checkPayment("member", "", phone)
			nodes.pass(time.Minute)
			old := nodes.report(phone)
			n2.setPrivateList(risk.Deny, blockedPhone)
			lists := n2.ownLists
			nodes.pass(time.Minute)
			begin(n2)
			n2.checker.SetOwnLists(lists)
			nodes.pass(time.Minute)
			nodes.report(otherPhone)
			n2.searchCopies()
			n2.copyFrom(n1)
			nodes.pass(time.Minute)
			n2.searchCopies()
			cursor := n2.wantAlerts(0, "listed T-2 allow step_up")

			nodes.report(laterPhone)
			n2.searchEverything()
			cursor = n2.wantAlerts(cursor, "listed T-3 allow step_up")
			n2.lift(n2.Members[0], old)
			n2.searchCopies()
			if got := describeAlerts(n2.alerts(cursor)); !slices.Equal(got, []string{"lifted ", "lifted T-0"}) {
				t.Errorf("got the alerts %q after the old listing was lifted", got)
			}
		})
	}
}

func TestInterruptedSearchOfOldHistoryIsRepeated(t *testing.T) {
	nodes := newSiblings(t, 2)
	n1, n2 := nodes[0], nodes[1]
	n1.checkPayment("member", "T-1", phone)
	nodes.pass(time.Minute)
	n2.wipe()
	nodes.report(phone)
	n2.searchCopies()
	n2.copyFrom(n1)
	nodes.pass(time.Minute)
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if err := n2.keeper.searchOldCopies(stopped); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	n2.stopAndStart(func(*config.Config) {})
	n2.searchCopies()
	n2.wantAlerts(0, "listed T-1 allow step_up")
}

// stopAtFirstNode returns two nodes, of which the first has denied T-1 by a rule that both have switched off since.
func stopAtFirstNode(t *testing.T) (nodes siblings, n1, n2 *rulesNode) {
	nodes = newSiblings(t, 2)
	n1, n2 = withRules(nodes[0]), withRules(nodes[1])
	for _, node := range []*rulesNode{n1, n2} {
		node.activateRules(refuseAll)
		node.pollRules()
	}
	n1.checkPayment("member", "T-1", phone)
	nodes.pass(time.Minute)
	for _, node := range []*rulesNode{n1, n2} {
		node.turnOffRule("refuse-all")
		node.pollRules()
	}
	n1.wantAlerts(0, "can_go_on T-1 deny allow")
	nodes.pass(time.Minute)
	return nodes, n1, n2
}

func TestStoppedPaymentThatIsCopiedAfterTheRuleChangeIsReleased(t *testing.T) {
	_, n1, n2 := stopAtFirstNode(t)
	n2.copyFrom(n1.testNode)
	n2.pollRules()
	n2.wantAlerts(0, "can_go_on T-1 deny allow")
}

func TestNewNodeDoesNotReleaseAPaymentAgain(t *testing.T) {
	nodes, n1, n2 := stopAtFirstNode(t)
	n2.wipe()
	n2.start()
	n2.pollRules()
	n2.copyFrom(n1.testNode)
	nodes.pass(time.Minute)
	n2.pollRules()
	n2.activateRules("other deny payment.amount >= 1000000")
	n2.pollRules()
	n2.wantAlerts(0)
}

func describeAlerts(alerts []*apiv1.Alert) (texts []string) {
	for _, alert := range alerts {
		texts = append(texts, alert.What+" "+alert.TransactionId)
	}
	slices.Sort(texts)
	return texts
}

// link is one node's exchange with one log of a sibling.
type link struct {
	source    *recordlog.Source
	responses []*apiv1.LogResponse // each may arrive at any time, or again, or never
}

func TestThreeSiblingsRaiseEveryAlertOnce(t *testing.T) {
	for seed := range uint64(tier.Count(1, 8)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			nodes := newSiblings(t, 3)
			want := playSiblings(nodes, rand.New(rand.NewPCG(seed, 175)))
			for _, node := range nodes {
				for _, other := range nodes {
					if other != node {
						node.copyFrom(other)
					}
				}
				node.searchCopies()
				if got := describeAlerts(node.alerts(0)); !slices.Equal(got, want) || len(want) == 0 {
					t.Errorf("%s: %d alerts, want %d; missing %q, extra %q", node.env.Config.Name, len(got), len(want), without(want, got), without(got, want))
				}
			}
		})
	}
}

// playSiblings plays random checks, reports, copies, searches and restarts. It returns the alerts that are due, sorted.
func playSiblings(nodes siblings, random *rand.Rand) (want []string) {
	links := make([]map[[2]int]*link, len(nodes))  // of each node, by sibling and log
	passed, firstUnlisted := map[int][]string{}, 0 // by payee
	for step := range 400 {
		nodes.pass(time.Duration(random.IntN(2000)) * time.Millisecond)
		i := random.IntN(len(nodes))
		node, from := nodes[i], (i+1+random.IntN(len(nodes)-1))%len(nodes)
		switch n := random.IntN(100); {
		case n < 20:
			payee, transaction := max(0, firstUnlisted+random.IntN(3)-1), fmt.Sprint("T-", step)
			for _, checker := range []*testNode{node, nodes[from]}[:1+n%2] { // a retry after a failover
				checker.checkPayment("member", transaction, fmt.Sprint(13800138000+payee))
			}
			passed[payee] = append(passed[payee], "listed "+transaction)
		case n < 26:
			nodes.report(fmt.Sprint(13800138000 + firstUnlisted))
			want, firstUnlisted = append(want, passed[firstUnlisted]...), firstUnlisted+1
		case n < 80:
			if links[i] == nil {
				links[i] = map[[2]int]*link{}
			}
			for j, log := range node.answers.Checks.Logs {
				key := [2]int{from, j}
				if links[i][key] == nil {
					links[i][key] = &link{source: log.NewSource()}
				}
				links[i][key].exchange(node, nodes[from].answers.Checks.Logs[j], random)
			}
		case n < 96:
			node.searchCopies()
		case n < 98:
			node.stopAndStart(func(*config.Config) { links[i] = nil })
		default:
			node.crash()
			links[i] = nil
		}
	}
	slices.Sort(want)
	return want
}

// exchange sends a request, and delivers one of the last three responses.
func (l *link) exchange(node *testNode, from *recordlog.Log, random *rand.Rand) {
	resp, err := from.Serve(l.source.Request())
	node.must(err)
	l.responses = append(l.responses[max(0, len(l.responses)-2):], resp)
	_, err = l.source.Apply(l.responses[random.IntN(len(l.responses))])
	node.must(err)
}
