//go:build guides

package sim

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// inboxNetwork is a network in which member-1 has two nodes. The test follows each node's inbox
// with a cursor.
type inboxNetwork struct {
	*paymentNetwork
	nodes   []*machine
	cursors map[*machine]uint64
}

func newInboxNetwork(t *testing.T, dir string) (*inboxNetwork, func()) {
	base, cleanup := newPaymentNetwork(t, dir, "hub", "member-1", "member-1", "member-2", "member-3")
	return &inboxNetwork{paymentNetwork: base, nodes: base.machines[1:3], cursors: map[*machine]uint64{}}, cleanup
}

// awaitEntryText waits until each node's inbox yields a new or changed entry that matches want, in
// the form "type state assignee result".
func (network *inboxNetwork) awaitEntryText(want string, nodes ...*machine) (entry *apiv1.InboxEntry) {
	network.Helper()
	for _, m := range nodes {
		var texts []string
		if err := network.await(3*time.Minute, func() error {
			err := network.runAt(m, func(ctx context.Context, node *client.Client) error {
				return node.Inbox(ctx, network.cursors[m], nil, func(e *apiv1.InboxEntry) error {
					if e.Cursor <= network.cursors[m] {
						network.Errorf("%s: an entry has cursor %d after %d", m.Name, e.Cursor, network.cursors[m])
					}
					text := strings.Join(strings.Fields(fmt.Sprint(e.What, " ", e.State, " ", e.By, " ", e.Result)), " ")
					network.cursors[m], texts = e.Cursor, append(texts, text)
					if text == want {
						entry = e
					}
					return nil
				})
			})
			if err == nil && !slices.Contains(texts, want) {
				err = fmt.Errorf("%s has returned %q, want %q", m.Name, texts, want)
			}
			return err
		}); err != nil {
			network.Fatalf("day %d: %v", network.day, err)
		}
	}
	return entry
}

// wantEntryAfterAllEvents waits until the nodes have processed all events, and then compares an entry
// with want at both nodes.
func (network *inboxNetwork) wantEntryAfterAllEvents(id, want string) {
	network.Helper()
	time.Sleep(3 * time.Minute)
	for _, m := range network.nodes {
		if err := network.runAt(m, func(ctx context.Context, node *client.Client) error {
			return node.Inbox(ctx, 0, nil, func(e *apiv1.InboxEntry) error {
				if text := e.What + " " + e.State + " " + e.By; e.Id == id && text != want {
					network.Errorf("day %d: %s has %q, want %q", network.day, m.Name, text, want)
				}
				return nil
			})
		}); err != nil {
			network.Fatal(err)
		}
	}
}

func (network *inboxNetwork) handleEntry(m *machine, id, state, by, result string) error {
	network.Helper()
	return network.runAt(m, func(ctx context.Context, node *client.Client) error {
		_, err := node.HandleEntry(ctx, &apiv1.HandleEntryRequest{Id: id, State: state, By: by, Result: result})
		return err
	})
}

func (network *inboxNetwork) must(err error) {
	network.Helper()
	if err != nil {
		network.Fatalf("day %d: %v", network.day, err)
	}
}

// Changes to an inbox entry must reach the institution's other node, even after an outage. A
// delayed older change must not unassign the entry.
func TestNodesOfInstitutionShareOneInbox(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newInboxNetwork(t, dir)
		defer cleanup()
		firstNode, secondNode := network.nodes[0], network.nodes[1]
		network.must(network.runAt(firstNode, func(ctx context.Context, node *client.Client) error {
			// Hash the merchant numbers into tokens, and watch them for new listings.
			_, tokens, err := node.NameSubjects(ctx, risk.KindMerchant, strings.NewReader(merchantNumbers([]string{"shop", "stall"})), func(_ int, err error) { t.Error(err) })
			if err == nil {
				_, err = node.WatchSubjects(ctx, risk.KindMerchant, tokens)
			}
			return err
		}))
		time.Sleep(3 * time.Second)
		network.must(firstNode.halt())
		network.reportMerchants("member-2", []string{"shop"})
		id := network.awaitEntryText("subject_listed new", secondNode).Id
		network.must(network.handleEntry(secondNode, id, "taken", "Li", ""))
		network.startNode(firstNode)
		network.awaitReady()
		network.awaitEntryText("subject_listed taken Li", network.nodes...)
		network.wantEntryAfterAllEvents(id, "subject_listed taken Li")
		if err := network.handleEntry(firstNode, id, "taken", "Wang", ""); err == nil || !strings.Contains(err.Error(), "the entry is assigned to Li") {
			t.Errorf("taking an entry that Li has taken: got %v, want an error", err)
		}

		network.must(secondNode.halt())
		network.must(network.handleEntry(firstNode, id, "done", "Li", "confirmed"))
		network.must(firstNode.halt())
		network.startNode(secondNode)
		network.startNode(firstNode)
		network.awaitReady()
		network.awaitEntryText("subject_listed done Li confirmed", network.nodes...)

		network.reportMerchants("member-3", []string{"shop"}) // a second report reopens the entry, but only once
		network.awaitEntryText("subject_listed new", network.nodes...)
		network.must(network.handleEntry(firstNode, id, "taken", "Wang", ""))
		network.awaitEntryText("subject_listed taken Wang", network.nodes...)
		network.wantEntryAfterAllEvents(id, "subject_listed taken Wang")
	})
}

// A reminder about an approaching deadline must not unassign a complaint.
func TestReminderKeepsAssignee(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newInboxNetwork(t, dir)
		defer cleanup()
		network.reportMerchants("member-1", []string{"shop"})
		if network.complain(disputedMerchant{name: "shop"}) > 0 {
			t.Fatal("the complaint is refused")
		}
		e := network.awaitEntryText("complaint_waits new", network.nodes...)
		network.must(network.handleEntry(network.nodes[0], e.Id, "taken", "Li", ""))
		network.awaitEntryText("complaint_waits taken Li", network.nodes...)
		dueDay := int(time.UnixMilli(e.DueMs).Sub(network.createdAt) / (24 * time.Hour))
		network.advanceToDay(dueDay)
		if e := network.awaitEntryText("complaint_waits taken Li", network.nodes...); e.HoursLeft == 0 || e.HoursLeft > 24 {
			t.Errorf("on the last day: got %d hours left, want 1 to 24", e.HoursLeft)
		}
		network.advanceToDay(dueDay + 1)
		network.awaitEntryText("complaint_late taken Li", network.nodes...)
		network.wantEntryAfterAllEvents(e.Id, "complaint_late taken Li")
	})
}

// Each node checks some payments to a merchant. When the merchant is blacklisted, both nodes must
// report the total.
func TestPaymentCountsAreSummedAcrossNodes(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newInboxNetwork(t, dir)
		defer cleanup()
		for i, m := range []*machine{network.nodes[0], network.nodes[1], network.nodes[1]} {
			network.must(network.runAt(m, func(ctx context.Context, node *client.Client) error {
				q := client.Question{}
				for field, text := range map[string]string{"payee.merchant": merchantNumbers([]string{"shop"}), "transaction_id": fmt.Sprint("T-", i), "amount": "100", "currency": "CNY"} {
					if err := q.Set(field, text); err != nil {
						return err
					}
				}
				_, err := node.Check(ctx, &q)
				return err
			}))
		}
		time.Sleep(time.Minute)
		network.reportMerchants("member-2", []string{"shop"})
		for _, m := range network.nodes {
			if err := network.await(3*time.Minute, func() error {
				if e := network.awaitEntryText("payments_passed new", m); e.Payments != 3 {
					return fmt.Errorf("%s counts %d payments, want 3", m.Name, e.Payments)
				}
				return nil
			}); err != nil {
				t.Error(err)
			}
		}
	})
}

// An employee claims a request to withhold a payment at the first node, before the second node has
// received it. The request's late arrival there must not unassign the inbox entry.
func TestLateRequestKeepsAssignee(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newInboxNetwork(t, dir)
		defer cleanup()
		network.must(network.nodes[1].halt())
		network.must(network.runAt(network.machines[3], func(ctx context.Context, node *client.Client) error {
			_, err := node.AskHold(ctx, &apiv1.AskHoldRequest{Partner: "member-1", Order: "B-1", Amount: 500_00, Currency: "CNY", Code: 12})
			return err
		}))
		id := network.awaitEntryText("hold_asked new", network.nodes[0]).Id
		network.must(network.handleEntry(network.nodes[0], id, "taken", "Li", ""))
		network.startNode(network.nodes[1])
		network.awaitReady()
		network.awaitEntryText("hold_asked taken Li", network.nodes...)
		network.wantEntryAfterAllEvents(id, "hold_asked taken Li")
		network.advanceClock(network.now() + time.Hour) // one hour before the deadline
		if e := network.awaitEntryText("hold_asked taken Li", network.nodes...); e.HoursLeft != 1 {
			t.Errorf("%d hours are left, want 1", e.HoursLeft)
		}
	})
}
