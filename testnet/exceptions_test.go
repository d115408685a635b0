//go:build guides

package testnet

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// addException adds an exception for member-1. An exception overrides the advice for one identifier
// at one institution.
func (n *network) addException(kind risk.Kind, value string, advice risk.Advice) {
	n.t.Helper()
	_, err := n.client("member-1", "").PutOverride(n.ctx, client.Exception{Kind: kind, Value: value, Advice: advice,
		Until: time.Now().Add(time.Hour), Comment: "our own"})
	n.must(err)
}

// reportWithExceptions blacklists identifiers. It also adds an exception for each, which makes the
// reporter's own node deny the identifier.
func (n *network) reportWithExceptions(kind risk.Kind, values ...string) {
	n.t.Helper()
	c := n.client("member-1", "")
	author, err := client.NewAuthor(n.ctx, c)
	n.must(err)
	keys, err := c.Keyring(n.ctx)
	n.must(err)
	template := client.NewReport(kind, time.Now())
	rows, err := template.OpenRows(strings.NewReader(strings.Join(values, "\n")), time.Time{}, client.RowOptions{Format: client.FormatValues, Identity: kind.String()})
	n.must(err)
	importer := &client.Importer{Template: template, Keys: keys, To: author, Reporter: author.Reporter,
		Reject: func(r client.Reject) error { return fmt.Errorf("%s", r.Reason) },
		Own:    &client.OwnExceptions{Advice: risk.Deny, To: c.PutOverrides}}
	result, err := importer.Run(n.ctx, rows)
	n.must(err)
	if result.Own != len(values) { // Own counts the exceptions that the import added
		n.t.Fatalf("got %d exceptions for %v, want one each", result.Own, values)
	}
}

// liftListings withdraws an identifier's listings (blacklist entries) on behalf of an institution.
func (n *network) liftListings(profile string, kind risk.Kind, value string) {
	n.t.Helper()
	c := n.client(profile, "")
	author, err := client.NewAuthor(n.ctx, c)
	n.must(err)
	listings, err := c.Listings(n.ctx, kind, value, 0)
	n.must(err)
	for _, l := range listings {
		id, err := risk.ParseItemID(l.Id)
		n.must(err)
		_, err = client.Lift(n.ctx, author, risk.LiftWithdrawn, "", id)
		n.must(err)
	}
}

// formatAnswer formats the parts of an answer that are the same at every node.
func formatAnswer(a *apiv1.CheckResponse) string {
	lines := []string{}
	for _, r := range a.Reasons {
		if a.OtherInstitution != nil && strings.Contains(r.Text, "the payment was not counted") {
			continue
		}
		lines = append(lines, fmt.Sprintf("  %s%s %s about %d", r.Rule, r.Listing, r.Advice, r.Subject))
	}
	slices.Sort(lines)
	return fmt.Sprintf("%s, listed %t, %+v\n%s", a.Advice, a.Listed, apiv1.SettlementOf(a), strings.Join(lines, "\n"))
}

// phone returns one of ten phone numbers.
func phone(i int) string { return fmt.Sprintf("+861380013800%d", i) }

// exceptionCases lists payment checks with the expected advice. fields holds alternating names and
// values.
var exceptionCases = []struct {
	want   string
	fields []string
}{
	{"allow", []string{"payee.phone", phone(0)}},
	{"allow", []string{"payee.phone", phone(1)}},
	{"deny", []string{"payee.phone", phone(2)}},
	{"limit", []string{"payee.phone", phone(3)}},
	{"deny", []string{"payee.phone", phone(4)}},
	{"allow", []string{"payee.phone", phone(5)}},
	{"deny", []string{"phone", phone(6)}},
	{"deny", []string{"ip", "198.51.100.7"}},
	{"deny", []string{"ip", "203.0.113.9"}},
	{"allow", []string{"ip", "203.0.113.99"}},
	{"hold_funds", []string{"email", "a@www.shop.example"}},
	{"limit", []string{"payee.phone", phone(1), "payer.phone", phone(3)}},
	{"step_up", []string{"payee.email", "a@www.shop.example", "payer.phone", phone(7)}}, // the answer also holds the payee's money
}

// While an institution's node is down, another institution's node must give the same answers,
// including exceptions.
func TestExceptionsApplyAtNodeOfOtherInstitution(t *testing.T) {
	n := start(t, 3, 1)
	for _, profile := range []string{"hub", "member-2"} { // with two reporters, every node denies these payments
		n.report(profile, "n1", risk.KindPhone, phone(1), phone(2), phone(3))
	}
	n.reportWithExceptions(risk.KindPhone, phone(4), phone(5))
	n.reportWithExceptions(risk.KindIP, "198.51.100.0/24")
	n.liftListings("member-1", risk.KindPhone, phone(5))
	n.addException(risk.KindPhone, phone(1), risk.Allow)
	n.addException(risk.KindPhone, phone(3), risk.Limit)
	n.addException(risk.KindPhone, phone(6), risk.Deny)
	n.addException(risk.KindPhone, phone(7), risk.StepUp)
	n.addException(risk.KindIP, "203.0.113.0/28", risk.Deny)
	n.addException(risk.KindDomain, "shop.example", risk.HoldFunds)
	// The hub's exceptions must not apply to member-1.
	_, err := n.client("hub", "").PutOverride(n.ctx, client.Exception{Kind: risk.KindPhone, Value: phone(2), Advice: risk.Allow, Until: time.Now().Add(time.Hour), Comment: "the hub's"})
	n.must(err)
	n.awaitEqualRoots()

	asker, err := client.NewAsker(n.ctx, n.client("member-1", ""), client.AskerConfig{OtherInstitutions: true, Timeout: 10 * time.Second})
	n.must(err)
	defer asker.Close()
	check := func(fields []string) *apiv1.CheckResponse {
		q := &client.Question{}
		for i := 0; i < len(fields); i += 2 {
			n.must(q.Set(fields[i], fields[i+1]))
		}
		answer, err := asker.Check(n.ctx, q)
		n.must(err)
		return answer
	}
	var ownAnswers []string
	n.waitUntil("the institution's own node answers", func() bool { return check(exceptionCases[0].fields).OtherInstitution == nil })
	for _, c := range exceptionCases {
		answer := check(c.fields)
		if answer.Advice != c.want || answer.OtherInstitution != nil {
			t.Errorf("%v at the institution's own node: want %s, got %s (%v)", c.fields, c.want, formatAnswer(answer), answer.OtherInstitution)
		}
		ownAnswers = append(ownAnswers, formatAnswer(answer))
	}
	n.must(n.Kill("n2"))
	// An exception for the payee does not cover a blacklisted payer.
	if answer := check([]string{"payee.phone", phone(1), "payer.phone", phone(2)}); answer.Advice != "deny" {
		t.Errorf("an exception for the payee weakens the answer about the listed payer: %s", formatAnswer(answer))
	}
	for i, c := range exceptionCases {
		answer := check(c.fields)
		if answer.OtherInstitution.GetName() == "" || formatAnswer(answer) != ownAnswers[i] {
			t.Errorf("%v at a node of %q:\n%s\nat the institution's own node:\n%s", c.fields, answer.OtherInstitution.GetName(), formatAnswer(answer), ownAnswers[i])
		}
	}
}
