//go:build guides

package sim

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

func reportOutcome(transaction, result string, wantWaiting *bool) nodeStep {
	return func(ctx context.Context, c *client.Client) error {
		results, err := c.ReportOutcomes(ctx, []*apiv1.PaymentOutcome{{TransactionId: transaction, Result: result}})
		if err == nil && (results[0].Error != "" || results[0].Decisions != 1 || wantWaiting != nil && results[0].Waiting != *wantWaiting) {
			err = fmt.Errorf("outcome of %s: got %v", transaction, results[0])
		}
		return err
	}
}

// historyAt returns each stored decision of a node as its transaction id and outcomes, sorted.
func (network *inboxNetwork) historyAt(m *machine) (lines []string) {
	network.must(network.runAt(m, func(ctx context.Context, c *client.Client) error {
		_, err := c.Decisions(ctx, &apiv1.ListDecisionsRequest{Limit: 10_000}, func(page *apiv1.ListDecisionsResponse) error {
			for _, d := range page.Decisions {
				line := d.Payment.TransactionId
				for _, o := range d.Outcomes {
					line += " " + o.Result
				}
				lines = append(lines, line)
			}
			return nil
		})
		return err
	}))
	slices.Sort(lines)
	return lines
}

// alertsAt returns the transaction id of each alert of a node, sorted.
func (network *inboxNetwork) alertsAt(m *machine) (transactions []string) {
	network.must(network.runAt(m, func(ctx context.Context, c *client.Client) error {
		return c.WatchAlerts(ctx, 0, false, func(a *apiv1.Alert) error {
			transactions = append(transactions, a.TransactionId)
			return nil
		})
	}))
	slices.Sort(transactions)
	return transactions
}

func (network *inboxNetwork) awaitAtAllNodes(read func(*machine) []string, want []string) {
	network.Helper()
	for _, m := range network.nodes {
		network.must(network.await(3*time.Minute, func() error {
			if got := read(m); !slices.Equal(got, want) {
				return fmt.Errorf("%s has\n%s\nwant\n%s", m.Name, strings.Join(got, ", "), strings.Join(want, ", "))
			}
			return nil
		}))
	}
}

func TestOutcomeWaitsForTheNodeOfItsAnswer(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newInboxNetwork(t, dir)
		defer cleanup()
		first, second := network.nodes[0], network.nodes[1]
		network.must(network.runAt(first, payMerchant("shop", "copied")))
		time.Sleep(time.Second)
		network.cutOff(func() {
			network.must(network.runAt(first, payMerchant("shop", "uncopied")))
			start := time.Now()
			network.must(network.runAt(second, reportOutcome("copied", "declined", new(false))))
			network.must(network.runAt(second, reportOutcome("uncopied", "charged_back", new(true))))
			network.must(network.runAt(second, reportOutcome("never-checked", "declined", new(true))))
			if waited := time.Since(start); waited > 100*time.Millisecond {
				t.Errorf("the outcomes waited %s for a node that is known to be silent", waited)
			}
		})
		network.awaitAtAllNodes(network.historyAt, []string{"copied declined", "uncopied charged_back"})
		network.awaitEntryText("outcomes_unmatched new", network.nodes...)
	})
}

// Only what a node has written in the last seconds before a fault may be lost, so each fault comes after a pause.
func TestThreeSiblingsEndWithOneHistory(t *testing.T) {
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			dir := t.TempDir()
			synctest.Test(t, func(t *testing.T) {
				base, cleanup := newPaymentNetwork(t, dir, "hub", "member-1", "member-1", "member-1", "member-2")
				defer cleanup()
				story := &historyStory{
					inboxNetwork: &inboxNetwork{paymentNetwork: base, nodes: base.machines[1:4], cursors: map[*machine]uint64{}},
					random:       rand.New(rand.NewPCG(seed, 175)),
					want:         map[string]string{},
				}
				const rounds = 8
				for round := range rounds {
					story.runRound(fmt.Sprint("shop-", round))
				}
				story.awaitAtAllNodes(story.historyAt, slices.Sorted(maps.Values(story.want)))
				story.awaitAtAllNodes(story.alertsAt, slices.Sorted(maps.Keys(story.want)))
			})
		})
	}
}

// historyStory sends payments and outcomes to random nodes of one institution, while one of them has a fault.
type historyStory struct {
	*inboxNetwork
	random *rand.Rand
	want   map[string]string // by transaction id, in the form of historyAt
}

// runRound lists the shop during the fault, so that some nodes get the listing before the payments.
func (s *historyStory) runRound(shop string) {
	victim := s.nodes[s.random.IntN(len(s.nodes))]
	others := slices.DeleteFunc(slices.Clone(s.nodes), func(m *machine) bool { return m == victim })
	s.pay(shop, s.nodes)
	time.Sleep(5 * time.Second)
	heal, running := func() { s.startNode(victim) }, others
	switch fault := s.random.IntN(4); fault {
	case 0, 1:
		s.must(victim.crash(fault == 1))
	case 2:
		s.must(errors.Join(victim.halt(), os.RemoveAll(filepath.Join(victim.data(), "decisions"))))
	default:
		first, second := s.disconnect(victim, others[0]), s.disconnect(victim, others[1])
		heal, running = func() { first(); time.Sleep(3 * time.Second); second() }, s.nodes
	}
	s.pay(shop, running)
	for _, id := range slices.Sorted(maps.Keys(s.want)) {
		if s.want[id] == id && s.random.IntN(3) == 0 {
			s.must(s.runAt(running[s.random.IntN(len(running))], reportOutcome(id, "approved", nil)))
			s.want[id] += " approved"
		}
	}
	s.reportMerchants("member-2", []string{shop})
	time.Sleep(time.Duration(s.random.IntN(40_000)) * time.Millisecond)
	heal()
	s.awaitReady()
	time.Sleep(15 * time.Second)
}

func (s *historyStory) pay(shop string, nodes []*machine) {
	for range 6 {
		id := fmt.Sprint("T-", len(s.want))
		s.must(s.runAt(nodes[s.random.IntN(len(nodes))], payMerchant(shop, id)))
		s.want[id] = id
		time.Sleep(time.Duration(s.random.IntN(300)) * time.Millisecond)
	}
}
