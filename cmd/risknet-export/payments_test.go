//go:build warehouse

package main

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestManualsQueriesCountPaymentsNotChecks(t *testing.T) {
	python := tool(t, "python/bin/python")
	n := startNetwork(t)
	run := func(args string) { n.risknet(strings.Fields(args)...) }
	const (
		check      = "check --subject payee.merchant=0102/77 "
		pay        = check + "--currency CNY --transaction-id "
		firstCard  = " --subject payer.card=6222021234567890128"
		secondCard = " --subject payer.card=4111111111111111"
	)
	n.writeFile("history.csv", "transaction_id,time,payee.merchant,amount,currency\nOLD,2025-06-01T04:00:00Z,0102/77,1000,CNY\n")
	run("check --file history.csv")
	run(check)
	run(pay + "ONBOARDING --amount 1 --purpose onboarding")
	run(pay + "INVESTIGATION --amount 1 --purpose investigation")
	run(pay + "COUPON --amount 120")
	run(pay + "COUPON --amount 100 --phase in" + firstCard)
	run(pay + "COUPON --amount 100 --phase post")
	run(pay + "COUPON --amount 30 --refund")
	run(pay + "RETRY --amount 200 --fact score=990")
	run(pay + "RETRY --amount 200")
	run("decision outcome confirmed_good --transaction RETRY")
	run(pay + "CARDS --amount 300 --fact score=900" + firstCard)
	run("decision outcome declined --transaction CARDS")
	run(pay + "CARDS --amount 300 --fact score=900" + secondCard)
	n.exportUntilNow(exitDone, "--dir", "warehouse")
	n.writeFile("tokens.csv", "token\nx\n")
	n.writeFile("chargebacks.csv", "transaction_id\nCARDS\nRETRY\n")

	examples := exampleQueries(time.Now().UnixMilli())
	precision, hours := examples[2], examples[3]
	queries := []string{
		"SELECT transaction_id, amount FROM payments ORDER BY transaction_id",
		"SELECT sum(payments), sum(stopped) FROM (" + hours + ") WHERE hour > now() - INTERVAL 1 DAY",
		"SELECT * FROM (" + precision + ") WHERE rule LIKE 'own/%' ORDER BY rule",
	}
	want := []string{"CARDS 300", "CARDS 300", "COUPON 100", "OLD 1000", "RETRY 200", "4 1", "own/high 1 1 0", "own/raised 3 2 1"}
	for _, engine := range []string{"clickhouse", "duckdb"} {
		results := n.query(python, engine, slices.Concat(exampleSQL(engine, "views"), queries))
		if got := slices.Concat(results[len(results)-len(queries):]...); !slices.Equal(got, want) {
			t.Errorf("%s:\ngot  %q\nwant %q", engine, got, want)
		}
	}
}
