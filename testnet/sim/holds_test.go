//go:build guides

package sim

import (
	"context"
	"fmt"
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

// paymentNetwork is a network for tests of payments and holds. In a hold, a wallet provider (member-1) asks
// an acquirer (member-2) to withhold the payment for a purchase order. The orders field simulates the
// acquirer's settlement system.
type paymentNetwork struct {
	*longRunNetwork             // the underlying simulated network
	wallet, acquirer, bystander *machine
	orders                      map[string]order
}

type order struct {
	paidBy  string
	amount  int64
	settled bool
}

func (network *paymentNetwork) runAt(m *machine, run func(ctx context.Context, c *client.Client) error) error {
	network.Helper()
	c, err := network.dial("desk", m.Institution, m)
	if err != nil {
		network.Fatal(err)
	}
	defer c.Close()
	return run(context.Background(), c)
}

func (network *paymentNetwork) askHold(orderNumber string, amount int64) (id string) {
	network.Helper()
	if err := network.runAt(network.wallet, func(ctx context.Context, c *client.Client) error {
		h, err := c.AskHold(ctx, &apiv1.AskHoldRequest{Partner: "member-2", Order: orderNumber, Amount: amount, Currency: "CNY", Code: 12, Words: "the payer of " + orderNumber + " was deceived"})
		id = h.GetId()
		return err
	}); err != nil {
		network.Fatal(err)
	}
	return id
}

// answerTasks plays the acquirer's settlement system and answers all pending requests.
func (network *paymentNetwork) answerTasks() {
	network.Helper()
	if err := network.runAt(network.acquirer, func(ctx context.Context, c *client.Client) error {
		return c.Holds(ctx, &apiv1.ListHoldsRequest{ToDo: true}, func(h *apiv1.Hold) error {
			o, isKnown := network.orders[h.Order]
			req := &apiv1.AnswerHoldRequest{Id: h.Id, Answer: "refused"}
			switch {
			case !isKnown:
				req.Reason = "unknown_order"
			case o.paidBy != h.Partner:
				req.Reason = "not_your_customer"
			case o.settled:
				req.Reason = "already_settled"
			case h.ToDo == "release":
				req.Answer, req.Reason = "released", "cleared"
			case h.ToDo == "look_up":
				return nil // a person decides
			default:
				req.Answer, req.PaidBy, req.OrderAmount, req.Amount = "held", o.paidBy, o.amount, min(h.Amount, o.amount)
			}
			_, err := c.AnswerHold(ctx, req)
			return err
		})
	}); err != nil {
		network.Fatal(err)
	}
}

func (network *paymentNetwork) answerHold(req *apiv1.AnswerHoldRequest) error {
	network.Helper()
	return network.runAt(network.acquirer, func(ctx context.Context, c *client.Client) error {
		_, err := c.AnswerHold(ctx, req)
		return err
	})
}

// wantHoldState waits until a hold request has this state at a node.
func (network *paymentNetwork) wantHoldState(m *machine, id, want string) {
	network.Helper()
	if err := network.await(time.Minute, func() error {
		return network.runAt(m, func(ctx context.Context, c *client.Client) error {
			state := "nothing"
			err := c.Holds(ctx, &apiv1.ListHoldsRequest{Id: id}, func(h *apiv1.Hold) error {
				state = strings.TrimSpace(h.State + " " + h.Reason)
				return nil
			})
			if err == nil && state != want {
				err = fmt.Errorf("%s has the state %q, want %q", m.Institution, state, want)
			}
			return err
		})
	}); err != nil {
		network.Errorf("day %d: %v", network.day, err)
	}
}

func (network *paymentNetwork) wantHoldStateAtBothParties(id, want string) {
	network.Helper()
	network.wantHoldState(network.wallet, id, want)
	network.wantHoldState(network.acquirer, id, want)
}

// inbox returns a node's new inbox entries in the form "type order count".
func (network *paymentNetwork) inbox(m *machine) (entries []string) {
	network.Helper()
	if err := network.runAt(m, func(ctx context.Context, c *client.Client) error {
		return c.Inbox(ctx, 0, []string{"new"}, func(e *apiv1.InboxEntry) error {
			entries = append(entries, strings.TrimSpace(fmt.Sprint(e.What, " ", e.Order, " ", e.Count)))
			return nil
		})
	}); err != nil {
		network.Fatal(err)
	}
	return entries
}

func newPaymentNetwork(t *testing.T, dir string, institutions ...string) (*paymentNetwork, func()) {
	w, cleanup := newLongRunNetwork(t, dir, institutions...)
	return &paymentNetwork{longRunNetwork: w, wallet: w.machines[1], acquirer: w.machines[2], bystander: w.machines[3], orders: map[string]order{
		"A-1": {"member-1", 500_00, false}, "A-2": {"member-1", 500_00, false}, "A-3": {"member-1", 80_00, false},
		"A-4": {"member-1", 500_00, true}, "A-5": {"member-3", 500_00, false}, "A-6": {"member-1", 500_00, false}}}, cleanup
}

// Hold requests end in different ways. Only the two institutions involved may store data about
// them.
func TestHoldsBetweenTwoInstitutions(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newPaymentNetwork(t, dir)
		defer cleanup()
		if err := network.runAt(network.acquirer, func(ctx context.Context, c *client.Client) error {
			_, err := c.SetAcceptance(ctx, &apiv1.SetAcceptanceRequest{Partner: "member-1", Currency: "CNY", Amount: 100_00, Hours: 72})
			return err
		}); err != nil {
			t.Fatal(err)
		}

		large, small, settled, otherPayer := network.askHold("A-1", 500_00), network.askHold("A-3", 100_00), network.askHold("A-4", 1_00), network.askHold("A-5", 500_00)
		network.wantHoldState(network.acquirer, large, "asked")
		network.wantHoldState(network.acquirer, otherPayer, "asked")
		network.answerTasks()
		network.wantHoldStateAtBothParties(large, "asked") // a person has to decide
		network.wantHoldStateAtBothParties(small, "partly_held")
		network.wantHoldStateAtBothParties(settled, "refused already_settled")
		network.wantHoldStateAtBothParties(otherPayer, "refused not_your_customer")
		if err := network.answerHold(&apiv1.AnswerHoldRequest{Id: large, Answer: "held", Amount: 1, PaidBy: "member-1", OrderAmount: 500_00}); err == nil {
			t.Error("a hold was placed without approval")
		}
		if err := network.answerHold(&apiv1.AnswerHoldRequest{Id: large, Answer: "allow"}); err != nil {
			t.Error(err)
		}
		for _, invalid := range []*apiv1.AnswerHoldRequest{
			{Amount: 500_00, PaidBy: "member-3", OrderAmount: 500_00}, {Amount: 500_01, PaidBy: "member-1", OrderAmount: 600_00}, {Amount: 500_00, PaidBy: "member-1", OrderAmount: 499_00},
		} {
			invalid.Id, invalid.Answer = large, "held"
			if err := network.answerHold(invalid); err == nil {
				t.Errorf("an invalid answer was accepted: %v", invalid)
			}
		}
		network.answerTasks()
		network.wantHoldStateAtBothParties(large, "held")
		if err := network.answerHold(&apiv1.AnswerHoldRequest{Id: large, Answer: "returned"}); err != nil {
			t.Error(err)
		}
		network.wantHoldStateAtBothParties(large, "returned")
		network.advanceToDay(4)
		network.wantHoldStateAtBothParties(small, "expired")

		texts := [][]byte{[]byte("was deceived"), []byte("A-1"), []byte(large)}
		for _, text := range texts {
			network.checkTextPresence(filepath.Join(network.wallet.data(), "messages"), true, text)
			network.checkTextPresence(filepath.Join(network.acquirer.data(), "messages"), true, text)
		}
		for _, m := range network.machines {
			for _, part := range []string{"state", "raft"} {
				network.checkTextPresence(filepath.Join(m.data(), part), false, []byte("was deceived"), []byte(large))
			}
		}
		network.checkTextPresence(network.bystander.data(), false, []byte("was deceived"), []byte(large))
		network.checkTextPresence(network.machines[0].data(), false, []byte("was deceived"), []byte(large))
		network.checkTextPresence(network.backup(network.acquirer, "backup"), false, []byte("was deceived"), []byte(large))

		network.advanceToDay(190)
		network.wantHoldStateAtBothParties(large, "nothing")
		for _, m := range []*machine{network.wallet, network.acquirer} {
			network.checkTextPresence(filepath.Join(m.data(), "messages"), false, texts...)
		}
	})
}

// The acquirer's node receives missed requests after a day's outage, and recovers them after losing
// its disk.
func TestHoldsWaitForNodeThatIsDown(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newPaymentNetwork(t, dir)
		defer cleanup()
		held := network.askHold("A-1", 500_00)
		network.wantHoldState(network.acquirer, held, "asked")
		if err := network.answerHold(&apiv1.AnswerHoldRequest{Id: held, Answer: "allow"}); err != nil {
			t.Fatal(err)
		}
		network.answerTasks()
		network.wantHoldStateAtBothParties(held, "held")

		network.down = network.acquirer.Name
		network.advanceToDay(1)
		missedRequest := network.askHold("A-2", 500_00)
		network.wantHoldState(network.wallet, missedRequest, "asked")
		network.advanceToDay(2)
		network.wantHoldState(network.wallet, missedRequest, "lapsed")
		if err := network.runAt(network.wallet, func(ctx context.Context, c *client.Client) error {
			_, err := c.ChangeHold(ctx, &apiv1.ChangeHoldRequest{Id: held, Change: "withdraw"})
			return err
		}); err != nil {
			t.Error(err)
		}

		network.down = ""
		network.startNode(network.acquirer)
		network.awaitReady()
		network.wantHoldState(network.acquirer, missedRequest, "lapsed")
		if err := network.await(time.Minute, func() error {
			network.answerTasks()
			if got := network.inbox(network.wallet); !slices.Contains(got, "hold_ended A-1 0") {
				return fmt.Errorf("the wallet's inbox has %q", got)
			}
			return nil
		}); err != nil {
			t.Error(err)
		}
		network.wantHoldStateAtBothParties(held, "released cleared")
		secondRequest := network.askHold("A-2", 500_00)
		if secondRequest == missedRequest {
			t.Error("repeating a lapsed request returned the old id, want a new one")
		}
		network.wantHoldState(network.acquirer, secondRequest, "asked")

		for _, path := range []string{filepath.Join(network.acquirer.data(), "messages"), network.acquirer.data()} {
			if err := network.acquirer.halt(); err != nil {
				t.Fatal(err)
			}
			if err := os.RemoveAll(path); err != nil {
				t.Fatal(err)
			}
			network.startNode(network.acquirer)
			network.awaitReady()
			network.wantHoldState(network.acquirer, held, "released cleared")
			network.wantHoldState(network.acquirer, secondRequest, "asked")
		}
	})
}

// An institution requests holds on a thousand orders that were paid by another institution's
// customers. All are refused, and the acquirer's inbox reports the attempt.
func TestHoldsOnOrdersOfOtherInstitutions(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newPaymentNetwork(t, dir)
		defer cleanup()
		const requests = 1_000
		if err := network.runAt(network.wallet, func(ctx context.Context, c *client.Client) error {
			for i := range requests {
				number := fmt.Sprint("B-", i)
				network.orders[number] = order{"member-3", 100_00, false}
				if _, err := c.AskHold(ctx, &apiv1.AskHoldRequest{Partner: "member-2", Order: number, Amount: 100_00, Currency: "CNY", Code: 12}); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		if err := network.await(10*time.Minute, func() error {
			network.answerTasks()
			return network.runAt(network.acquirer, func(ctx context.Context, c *client.Client) error {
				partners, err := c.Partners(ctx)
				for _, p := range partners {
					if r := p.Received; p.Institution == "member-1" && r.Holds == requests && r.NotTheirs == requests {
						return err
					}
				}
				return fmt.Errorf("partners: %v (%v)", partners, err)
			})
		}); err != nil {
			t.Error(err)
		}
		time.Sleep(5 * time.Second)
		if got := network.inbox(network.acquirer); !slices.Equal(got, []string{"holds_not_theirs  1000"}) {
			t.Errorf("the acquirer's inbox has %.200q", got)
		}
	})
}
