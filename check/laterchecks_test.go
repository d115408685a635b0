package check

import (
	"fmt"
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

const dailyLimit = "payer.paid_amount_today + payment.amount > 100000 || payer.count_24h < 0"

// oneLimit returns rules that enforce a condition with the given advice.
func oneLimit(when, advice string) string {
	return fmt.Sprintf(`
name: limits
utc_offset: "+00:00"
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: limit, phase: [pre, in], when: %s, advice: %s, reason: {en: a, zh: 一}}
`, when, advice)
}

func paymentBy(id, payer int, amount int64) *Query {
	q := newPayment(id, numberedSubject(risk.KindAccount, risk.RolePayer, payer))
	q.Payment.Amount = amount
	return q
}

func TestStoppedPaymentUsesUpTheDayOnWhichItPasses(t *testing.T) {
	for _, advice := range []string{"deny", "step_up"} {
		for _, earlier := range []int{0, 200} { // 200 payments make the payer busy
			now := startTime - startTime%dayMillis + dayMillis - 10_000
			c := newCountingChecker(t, NewVelocityCounters(1000, 0, 0), oneLimit(dailyLimit, advice), &now)
			for id := range earlier {
				mustCheck(t, c, paymentBy(100+id, 1, 1))
			}
			allowed := func(ids ...int) (passed []int) {
				for _, id := range ids {
					if mustCheck(t, c, paymentBy(id, 1, 90_000)).Advice == risk.Allow {
						passed = append(passed, id)
					}
				}
				return passed
			}
			before := allowed(1, 2, 3, 4)
			now += 20_000
			if after := allowed(2, 3, 4); !slices.Equal(before, []int{1}) || !slices.Equal(after, []int{2}) {
				t.Errorf("%s, %d earlier payments: %v pass before midnight and %v after it, want [1] and [2]", advice, earlier, before, after)
			}
			next := paymentBy(5, 1, 1)
			mustCheck(t, c, next)
			if got := next.Facts().ByRole[risk.RolePayer].Moves.Count[3]; got != int64(earlier)+4 {
				t.Errorf("%s: got %d payments, want %d", advice, got, earlier+4)
			}
		}
	}
}

func TestLatePayerIsACounterpartyAtBothNodes(t *testing.T) {
	device := func(payer int) []Subject { return []Subject{numberedSubject(risk.KindDevice, risk.RolePayer, payer)} }
	gateway := func(int) []Subject { return []Subject{numberedSubject(risk.KindIP, risk.RolePayer, 1)} }
	for name, atFirst := range map[string]func(int) []Subject{"nobody": func(int) []Subject { return nil }, "a device": device, "an address": gateway} {
		now, shop := startTime, numberedSubject(risk.KindMerchant, risk.RolePayee, 1)
		p := newPair(t, &now)
		for payer := 1; payer <= 5; payer++ {
			pre := newPayment(payer, append(atFirst(payer), shop)...)
			pre.Payment.Phase = risk.PhasePre
			p.check(pre, 0)
			p.exchange()
			p.check(newPayment(payer, append(atFirst(payer), shop, numberedSubject(risk.KindAccount, risk.RolePayer, 1+payer%3))...), payer%2)
			p.exchange()
		}
		for node := range p.nodes {
			q := newPayment(9, shop)
			q.IsLookUp = true
			p.check(q, node)
			if got := q.Facts().ByKind[risk.KindMerchant].Moves; got.Count[2] != 5 || got.Parties[2] != 3 {
				t.Errorf("%s at first, node %d: got %d payments of %d payers, want 5 of 3", name, node, got.Count[2], got.Parties[2])
			}
		}
	}
}

func TestRowsWithoutAnIDSeeEachOtherAndChangeNoLiveCount(t *testing.T) {
	now := startTime
	c := newCountingChecker(t, NewVelocityCounters(1000, 0, 0), oneLimit(dailyLimit, "deny"), &now)
	mustCheck(t, c, paymentBy(1, 1, 40_000))
	for range 2 { // the second file does not see the first
		var file FileRows
		for i, want := range []risk.Advice{risk.Allow, risk.Allow, risk.Deny} {
			row := paymentBy(0, 1, 30_000)
			row.Payment.TransactionID, row.IsPast, row.File = "", true, &file
			if got := mustCheck(t, c, row).Advice; got != want {
				t.Errorf("row %d: got %s, want %s", i, got, want)
			}
		}
	}
	if got := mustCheck(t, c, paymentBy(2, 1, 60_000)).Advice; got != risk.Allow {
		t.Errorf("a live payment within the limit gets %s", got)
	}
}

func TestSharedIdentifierStandsOnlyForAPartyWithoutABetterOne(t *testing.T) {
	payer := func(kind risk.Kind, n int) Subject { return numberedSubject(kind, risk.RolePayer, n) }
	payee := func(kind risk.Kind, n int) Subject { return numberedSubject(kind, risk.RolePayee, n) }
	tablet, agent := payer(risk.KindDevice, 1), payee(risk.KindAgent, 1)
	for _, c := range []struct {
		name, when string
		subjects   func(n int) []Subject
		want       risk.Advice // for the second payment
	}{
		{"a couple's tablet", "payer.amount_1h > 0", func(n int) []Subject { return []Subject{tablet, payer(risk.KindAccount, n)} }, risk.Allow},
		{"card testing", "payer.count_1h > 0", func(n int) []Subject { return []Subject{tablet, payer(risk.KindCard, n)} }, risk.Deny},
		{"only a device", "payer.amount_1h > 0", func(int) []Subject { return []Subject{tablet} }, risk.Deny},
		{"its payees", "payer.parties_1h == 1 && device.parties_1h == 0", func(n int) []Subject { return []Subject{tablet, payee(risk.KindMerchant, n)} }, risk.Deny},
		{"only an address", "payer.count_1h > 0", func(int) []Subject { return []Subject{payer(risk.KindIP, 1)} }, risk.Allow},
		{"an agent's stores", "payee.amount_1h > 0", func(n int) []Subject { return []Subject{agent, payee(risk.KindStore, n)} }, risk.Allow},
		{"only an agent", "payee.amount_1h > 0", func(int) []Subject { return []Subject{agent} }, risk.Deny},
	} {
		now := startTime
		checker := newCountingChecker(t, NewVelocityCounters(1000, 0, 0), oneLimit(c.when, "deny"), &now)
		mustCheck(t, checker, newPayment(1, c.subjects(1)...))
		if got := mustCheck(t, checker, newPayment(2, c.subjects(2)...)).Advice; got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
