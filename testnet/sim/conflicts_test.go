//go:build guides

package sim

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// nodeStep is what somebody does at one node.
type nodeStep func(context.Context, *client.Client) error

func putExceptions(kind risk.Kind, reporter, advice string, count int) nodeStep {
	return func(ctx context.Context, c *client.Client) error {
		var list []*apiv1.Override
		for i := range count {
			token := risk.Token{byte(i), byte(i >> 8), 1}
			list = append(list, &apiv1.Override{Kind: kind.String(), Advice: advice, Reporter: reporter, Comment: "test",
				ExpiresAtMs: time.Now().Add(time.Hour).UnixMilli(), Tokens: []*apiv1.AskedListing{{Epoch: 1, Token: token[:]}}})
		}
		_, err := c.PutOverrides(ctx, list)
		return err
	}
}

func watchList(kind risk.Kind, list byte, count int) nodeStep {
	return func(ctx context.Context, c *client.Client) error {
		tokens := make([]risk.TokenLookup, count)
		for i := range tokens {
			tokens[i] = risk.TokenLookup{Epoch: 1, Token: risk.Token{byte(i), byte(i >> 8), list}}
		}
		_, err := c.WatchTokens(ctx, kind, tokens)
		return err
	}
}

func closeEntry(id, by, result string) nodeStep {
	return func(ctx context.Context, c *client.Client) error {
		_, err := c.HandleEntry(ctx, &apiv1.HandleEntryRequest{Id: id, State: "done", By: by, Result: result})
		return err
	}
}

// payMerchant checks a payment to a merchant.
func payMerchant(name, transaction string) nodeStep {
	return func(ctx context.Context, c *client.Client) error {
		q := client.Question{}
		err := errors.Join(q.Set("payee.merchant", merchantNumbers([]string{name})), q.Set("transaction_id", transaction),
			q.Set("amount", "100"), q.Set("currency", "CNY"))
		if err == nil {
			_, err = c.Check(ctx, &q)
		}
		return err
	}
}

// cutOff runs steps while the institution's two nodes cannot reach each other.
func (network *inboxNetwork) cutOff(steps func()) {
	reconnect := network.disconnect(network.nodes[0], network.nodes[1])
	time.Sleep(5 * time.Second)
	steps()
	reconnect()
	time.Sleep(time.Minute)
}

// wantNewConflicts compares the steps of the new conflict entries at both nodes with a pattern.
func (network *inboxNetwork) wantNewConflicts(name, pattern string) {
	network.Helper()
	for _, m := range network.nodes {
		var entries []string
		network.must(network.runAt(m, func(ctx context.Context, c *client.Client) error {
			return c.Inbox(ctx, network.cursors[m], nil, func(e *apiv1.InboxEntry) error {
				network.cursors[m] = e.Cursor
				if e.What == "steps_conflict" {
					entries = append(entries, e.Steps[0].What+" / "+e.Steps[1].What)
				}
				return nil
			})
		}))
		slices.Sort(entries)
		if got := strings.Join(entries, "\n"); !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
			network.Errorf("%s: %s has the conflicts %q, want %q", name, m.Name, got, pattern)
		}
	}
}

func TestMergeThatDropsAStepMakesOneEntry(t *testing.T) {
	reporter := risk.ID{7}.String()
	const byImport = "changed by an import"
	cases := []struct {
		name          string
		first, second nodeStep
		want          string
	}{
		{"exceptions by hand", putExceptions(risk.KindPhone, "", "allow", 1), putExceptions(risk.KindPhone, "", "deny", 1),
			"exception: allow .* / exception: deny .*"},
		{"an import over an exception by hand",
			putExceptions(risk.KindCard, "", "allow", 1), putExceptions(risk.KindCard, reporter, "deny", 3000),
			"card exceptions: changed by hand / card exceptions: " + byImport},
		{"two imports",
			putExceptions(risk.KindDevice, reporter, "step_up", 3000), putExceptions(risk.KindDevice, reporter, "deny", 3000),
			"device exceptions: " + byImport + " / device exceptions: " + byImport},
		{"imports of different kinds",
			putExceptions(risk.KindEmail, reporter, "deny", 10), putExceptions(risk.KindWallet, reporter, "deny", 10), ""},
		{"watched lists of one size", watchList(risk.KindPhone, 1, 10), watchList(risk.KindPhone, 2, 10),
			"watched phone: replaced by 10 / watched phone: replaced by 10"},
		{"watched lists of several calls", watchList(risk.KindCard, 1, 50_001), watchList(risk.KindCard, 2, 50_002),
			"watched card: replaced by 50001 / watched card: replaced by 50002"},
	}
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newInboxNetwork(t, dir)
		defer cleanup()
		for _, c := range cases {
			play := func() {
				network.must(network.runAt(network.nodes[0], c.first))
				time.Sleep(time.Second)
				network.must(network.runAt(network.nodes[1], c.second))
			}
			network.cutOff(play)
			network.wantNewConflicts(c.name, c.want)
			play()
			time.Sleep(10 * time.Second)
			network.wantNewConflicts(c.name+", connected", "")
		}
	})
}

// Each node finds its own payments to a listed merchant. The second node's finding opens the entry
// that a colleague has closed at the first node.
func TestEventOverAColleaguesResultMakesAnEntry(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newInboxNetwork(t, dir)
		defer cleanup()
		first, second := network.nodes[0], network.nodes[1]
		network.must(network.runAt(first, payMerchant("shop", "T-1")))
		network.must(network.runAt(second, payMerchant("shop", "T-2")))
		time.Sleep(time.Minute)
		var id string
		network.cutOff(func() {
			var reconnects []func()
			for _, other := range []*machine{network.machines[0], network.machines[3], network.machines[4]} {
				reconnects = append(reconnects, network.disconnect(second, other))
			}
			time.Sleep(10 * time.Second)
			network.reportMerchants("member-2", []string{"shop"})
			id = network.awaitEntryText("payments_passed new", first).Id
			network.must(network.runAt(first, closeEntry(id, "Li", "confirmed")))
			for _, reconnect := range reconnects {
				reconnect()
			}
			network.awaitEntryText("payments_passed new", second)
		})
		network.wantNewConflicts("a payment", fmt.Sprintf("entry %[1]s: done confirmed / entry %[1]s: new event", id))
	})
}
