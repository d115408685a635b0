package escrows

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/api/escrow"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/tasks/inbox"
)

// makeSteps applies changes to the order T-1, a second apart.
func (n *testNode) makeSteps(changes string) {
	n.t.Helper()
	for change := range strings.FieldsSeq(changes) {
		n.clock = n.clock.Add(time.Second)
		decision := &apiv1.ChangeEscrowRequest{Id: n.id, Change: change, Words: "decided"}
		var err error
		switch change {
		case escrow.Pay, escrow.Return:
			decision.Orders = []string{"T-1"}
			_, err = n.ChangeEscrow(n.t.Context(), decision)
		case escrow.End:
			_, err = n.ChangeEscrow(n.t.Context(), decision)
		case escrow.Delivered, escrow.Remove:
			err = n.changeOrders(change, "R-1", "T-1")
		default:
			err = n.changeOrders(change, "", "T-1")
		}
		n.must(err)
	}
}

func TestConflictingStepsOfTwoNodesGetAnEntry(t *testing.T) {
	for _, c := range []struct{ common, first, second, want string }{
		{"", "pay", "return", "order T-1: pay; order T-1: return"},
		{"", "end", "return", "escrow: end; order T-1: return"},
		{"", "remove", "delivered", "order T-1: remove; order T-1: delivered"},
		{"delivered", "paid_out", "refunded", "order T-1: paid_out 10.00 CNY; order T-1: refunded 10.00 CNY"},
		{"delivered", "paid_out", "paid_out", ""},
		{"", "delivered paid_out", "pay", ""},
		{"return", "end returned", "", ""},
	} {
		t.Run(c.first+" and "+c.second, func(t *testing.T) {
			a, b := newTestNode(t), newTestNode(t)
			a.clock = a.clock.Add(28 * day)
			a.makeSteps(c.common)
			b.must(b.events.Put(slices.Collect(a.events.All())...))
			a.makeSteps(c.first)
			b.clock = a.clock
			b.makeSteps(c.second)
			a.must(a.events.Put(slices.Collect(b.events.All())...))
			a.must(a.tick())

			var steps []string
			entries, _ := a.box.After(0, 100, nil)
			for _, e := range entries {
				for _, step := range e.Steps {
					steps = append(steps, step.What)
				}
				_, err := a.box.Handle(e.Id, inbox.StateDone, "li", "")
				a.must(err)
			}
			if got := strings.Join(steps, "; "); got != c.want {
				t.Errorf("got %q; want %q", got, c.want)
			}

			for _, pause := range []time.Duration{0, 31 * day} {
				a.clock = a.clock.Add(pause)
				a.restart()
				a.must(a.tick())
				entries, _ = a.box.After(0, 100, []string{inbox.StateNew})
				if slices.ContainsFunc(entries, func(e *apiv1.InboxEntry) bool { return len(e.Steps) > 0 }) {
					t.Errorf("the closed entry is back after %v", pause)
				}
			}
		})
	}
}
