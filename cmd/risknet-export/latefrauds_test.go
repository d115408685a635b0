//go:build warehouse

package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

func TestManualSelectsThePaymentsOfAffectedPayees(t *testing.T) {
	python := tool(t, "python/bin/python")
	n := startNetwork(t)
	daysAgo := func(days int) string { return time.Now().AddDate(0, 0, -days).Format(time.DateTime) }
	var payments, findings []string
	outcomes := "transaction_id,transaction_date,payer.card,payee.merchant\n"
	for _, group := range []struct {
		merchant, status                   string
		payers, victims, paidAgo, foundAgo int
	}{
		{"SCAM", "approved", 10, 6, 60, 0}, {"SCAM", "declined", 50, 0, 60, 0}, {"SCAM", "approved", 40, 0, 90, 0},
		{"HONEST", "approved", 3, 3, 40, 1}, {"HONEST", "approved", 97, 0, 50, 0},
		{"JUDGED", "approved", 5, 1, 40, 35}, {"CLEAN", "approved", 5, 0, 40, 0},
	} {
		for i := range group.payers {
			id, paidAt := len(payments), daysAgo(group.paidAgo)
			payments = append(payments, fmt.Sprintf("('T-%d', '%s', 5000, 'CNY', '%s', '%s', '0102/%s')", id, paidAt, group.status, numberedCard(id), group.merchant))
			if i < group.victims {
				findings = append(findings, fmt.Sprintf("('T-%d', '%s')", id, daysAgo(group.foundAgo)))
				outcomes += fmt.Sprintf("T-%d,%.10s,%s,0102/%s\n", id, paidAt, numberedCard(id), group.merchant)
			}
		}
	}
	page := string(must(os.ReadFile("../../docs/desk/frauds.md")))
	query := exampleSQL("latefrauds")[0]
	tables := []string{
		"CREATE TEMPORARY TABLE payments (transaction_id TEXT, paid_at TIMESTAMP, amount BIGINT, currency TEXT, status TEXT, card TEXT, merchant TEXT)",
		"CREATE TEMPORARY TABLE findings (transaction_id TEXT, recorded_at TIMESTAMP)",
		"INSERT INTO payments VALUES " + strings.Join(payments, ","),
		"INSERT INTO findings VALUES " + strings.Join(findings, ","),
	}
	for _, engine := range []string{"clickhouse", "duckdb"} {
		results := n.query(python, engine, append(tables, "SELECT merchant, count(*) FROM ("+query+") GROUP BY merchant ORDER BY merchant"))
		if got, want := results[len(tables)], []string{"0102/HONEST 100", "0102/SCAM 60"}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", engine, got, want)
		}
	}
	n.query(python, "duckdb", append(tables, "COPY ("+query+") TO 'affected.csv'"))
	n.writeFile("outcomes.csv", outcomes)
	n.risknet("decision", "outcome", "confirmed_fraud", "--file", "outcomes.csv")
	out := n.risknet(strings.Fields(regexp.MustCompile(`decision report --file affected.*`).FindString(page))...)
	for _, want := range []string{"tier 2 for 30 days; payers defrauded in 28 days: 6 of 10 ", ": 3 of 100 ", " 1 accepted"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is missing from:\n%s", want, out)
		}
	}
}

// numberedCard returns a card number with a valid check digit.
func numberedCard(number int) string {
	for digit := 0; ; digit++ {
		card := fmt.Sprintf("622202%09d%d", number, digit)
		if _, err := token.Normalise(risk.KindCard, card); err == nil {
			return card
		}
	}
}
