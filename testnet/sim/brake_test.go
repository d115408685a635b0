//go:build guides

package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

const (
	rulesBefore = `name: before
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: too-large, phase: [pre, in], when: payment.amount > 1000000, advice: deny, reason: {en: large, zh: 大额}}
`
	rulesThatRefuseAll = `name: after
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: too-large, phase: [pre, in], when: payment.amount > 1000000 || payment.amount < 1000001, advice: deny, reason: {en: large, zh: 大额}}
  - {id: very-small, phase: [pre, in], when: payment.amount == 1, advice: limit, reason: {en: small, zh: 小额}}
`
)

// activateRules publishes a rule set as the hub, and activates it.
func (network *paymentNetwork) activateRules(source string) {
	network.Helper()
	network.runAs("hub", func(ctx context.Context, c *client.Client, a *client.Author) (*apiv1.Receipt, error) {
		version, err := c.PublishRules(ctx, a, []byte(source))
		if err != nil {
			return nil, err
		}
		return client.ActivateRules(ctx, a, version)
	})
}

// sendPayments sends payment checks to each node at 50 per second, and returns the answers by node.
func (network *paymentNetwork) sendPayments(nodes []*machine, payments int) map[string][]*apiv1.CheckResponse {
	network.Helper()
	answers := make([][]*apiv1.CheckResponse, len(nodes))
	errs := make([]error, len(nodes))
	var group sync.WaitGroup
	for i, m := range nodes {
		c, err := network.dial("checkout-"+m.Name, m.Institution, m)
		if err != nil {
			network.Fatal(err)
		}
		defer c.Close()
		group.Go(func() {
			next := time.Now()
			for n := 0; n < payments && errs[i] == nil; n++ {
				time.Sleep(time.Until(next))
				next = next.Add(time.Second / 50)
				q := client.Question{MinSize: network.size}
				errs[i] = errors.Join(q.Set("payer.phone", fmt.Sprint(13800138000+n%100)), q.Set("payee.merchant", fmt.Sprint("0102/SHOP", n%40)),
					q.Set("amount", "100"), q.Set("currency", "CNY"), q.Set("phase", "in"))
				answer, err := c.Check(context.Background(), &q)
				answers[i], errs[i] = append(answers[i], answer), errors.Join(errs[i], err)
			}
		})
	}
	group.Wait()
	if err := errors.Join(errs...); err != nil {
		network.Fatal(err)
	}
	answersByNode := map[string][]*apiv1.CheckResponse{}
	for i, m := range nodes {
		answersByNode[m.Name] = answers[i]
	}
	return answersByNode
}

func countStopped(answers []*apiv1.CheckResponse) (n int) {
	for _, a := range answers {
		if a.Advice != "allow" {
			n++
		}
	}
	return n
}

// wantInboxEntry waits for an inbox entry of the given type. want has the form "state [rules]
// count".
func (network *paymentNetwork) wantInboxEntry(m *machine, entryType, want string) {
	network.Helper()
	if err := network.await(3*time.Minute, func() error {
		got := "nothing"
		err := network.runAt(m, func(ctx context.Context, c *client.Client) error {
			return c.Inbox(ctx, 0, nil, func(e *apiv1.InboxEntry) error {
				if e.What == entryType {
					got = fmt.Sprint(e.State, " ", e.Rules, " ", e.Count)
				}
				return nil
			})
		})
		if err == nil && got != want {
			err = fmt.Errorf("%s: the entry %s is %s, want %s", m.Name, entryType, got, want)
		}
		return err
	}); err != nil {
		network.Error(err)
	}
}

func (network *paymentNetwork) setBrakeOff(m *machine, off bool) {
	network.Helper()
	if err := network.runAt(m, func(ctx context.Context, c *client.Client) error {
		brake, err := c.Brake(ctx)
		if err == nil {
			_, err = c.SwitchBrake(ctx, brake.RulesVersion, off)
		}
		return err
	}); err != nil {
		network.Fatal(err)
	}
}

// wantInstitutionsWithoutBrake tries a rule set as the hub, and compares the number of members that
// know too few payers.
func (network *paymentNetwork) wantInstitutionsWithoutBrake(want uint32) {
	network.Helper()
	c, err := network.dial("person-hub", "hub", nil)
	if err != nil {
		network.Fatal(err)
	}
	defer c.Close()
	result, err := c.AskTrial(context.Background(), &apiv1.TryRulesRequest{Source: []byte(rulesThatRefuseAll)})
	if got := result.GetReach().GetWithoutBrake(); err != nil || got != want {
		network.Errorf("%d institutions lack a brake, want %d: %v, %v", got, want, result, err)
	}
}

// The standby of member-1 gets no payments. After a failover it must not stop the payments for which
// its sibling has braked the rule, also not on the next day, when the brake no longer counts.
func TestBrakeHoldsAtTheStandby(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newPaymentNetwork(t, dir, "hub", "member-1", "member-1", "member-2")
		defer cleanup()
		active, standby := network.machines[1:2], network.machines[2:3]
		network.activateRules(rulesBefore)
		network.wantInstitutionsWithoutBrake(2)
		network.sendPayments(active, 100)
		network.wantInstitutionsWithoutBrake(1) // member-2
		network.activateRules(rulesThatRefuseAll)
		network.sendPayments(active, 100)
		for _, when := range []string{"at once", "after 25 hours"} {
			time.Sleep(time.Second)
			answers := network.sendPayments(standby, 20)[standby[0].Name]
			if n := countStopped(answers); n > 0 || !slices.Equal(answers[0].BrakedRules, []string{"too-large"}) {
				t.Errorf("%s: the standby stopped %d of 20 payments, with braked rules %v", when, n, answers[0].BrakedRules)
			}
			network.advanceClock(network.now() + 25*time.Hour)
		}
	})
}

// The standby has never allowed a payment itself, and the failover comes before the new rule set.
func TestStandbyKnowsThePayersOfItsSibling(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newPaymentNetwork(t, dir, "hub", "member-1", "member-1", "member-2")
		defer cleanup()
		active, standby := network.machines[1:2], network.machines[2:3]
		network.activateRules(rulesBefore)
		network.sendPayments(active, 100)
		time.Sleep(time.Second)
		network.activateRules(rulesThatRefuseAll)
		if n := countStopped(network.sendPayments(standby, 100)[standby[0].Name]); n == 0 || n >= 20 {
			t.Errorf("the standby stopped %d of 100 good payments", n)
		}
	})
}

// The brake makes a node revert a changed rule that stops too many payments. Here the hub activates
// a rule set that refuses every payment. Each node must revert the rule and report this in its
// inbox. The rule must stay reverted after a restart. Then one institution opts into the new rule
// by switching its brake off.
func TestBrakeLimitsDamageOfRuleSetThatRefusesAll(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newPaymentNetwork(t, dir, "hub", "member-1", "member-1", "member-2")
		defer cleanup()
		network.activateRules(rulesBefore)
		for name, answers := range network.sendPayments(network.machines, 100) {
			if n := countStopped(answers); n > 0 {
				t.Fatalf("%s stopped %d payments under the old rules, want 0", name, n)
			}
		}
		network.activateRules(rulesThatRefuseAll)
		for name, answers := range network.sendPayments(network.machines, 100) {
			last := answers[len(answers)-1]
			t.Logf("%s has stopped %d good payments", name, countStopped(answers))
			if n := countStopped(answers); n == 0 || n >= 20 || last.Advice != "allow" || !slices.Equal(last.BrakedRules, []string{"too-large"}) {
				t.Errorf("%s stopped %d good payments; the last advice is %s, with reverted rules %v", name, n, last.Advice, last.BrakedRules)
			}
		}
		network.wantInboxEntry(network.machines[1], "rules_braked", "new [too-large] 0")
		network.wantInboxEntry(network.machines[2], "rules_braked", "new [too-large] 0")
		network.wantInboxEntry(network.machines[0], "members_braked", "new [too-large] 3")

		network.advanceClock(network.now() + 30*time.Hour) // also restarts all nodes
		for name, answers := range network.sendPayments(network.machines, 5) {
			if n := countStopped(answers); n > 0 {
				t.Errorf("%s stops %d payments after a restart", name, n)
			}
		}
		network.setBrakeOff(network.machines[1], true)
		time.Sleep(5 * time.Second) // let the change reach the institution's other node
		for name, answers := range network.sendPayments(network.machines, 5) {
			want := 0
			if name == "n2" || name == "n3" {
				want = 5
			}
			if n := countStopped(answers); n != want {
				t.Errorf("with the brake off at member-1: %s stopped %d of 5 payments", name, n)
			}
		}
	})
}
