//go:build warehouse

package main

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

const backtestRules = `name: candidates
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: burst, phase: [pre, in], when: payer.count_1h >= 2, advice: step_up, reason: {en: Third in an hour., zh: 一小时内第三笔。}}
`

func TestExportedDecisionsReplayLikeTheRawFile(t *testing.T) {
	python := tool(t, "python/bin/python")
	n := startNetwork(t)
	cards := []string{"6222021234567890128", "4111111111111111", "5555555555554444"}
	start := time.Now().Add(-48 * time.Hour).UTC()
	raw := "transaction_id,time,payer.card,payee.merchant,amount,currency,channel,is_refund\n"
	for i := range 40 {
		at := start.Add(time.Duration(i*i) * time.Minute).Format(time.RFC3339)
		channel := []string{"app", "qr_static"}[i%2]
		raw += fmt.Sprintf("T-%d,%s,%s,0102/%d,%d,CNY,%s,%t\n", i, at, cards[i%3], 80+i%4, 2000*(i+1), channel, i == 20)
	}
	n.writeFile("raw.csv", raw)
	n.writeFile("frauds.csv", "transaction_id,result\nT-7,confirmed_fraud\nT-31,charged_back\nT-32,declined\n")
	n.writeFile("candidates.yaml", backtestRules)
	n.risknet("check", "--file", "raw.csv")
	n.risknet("check", "--subject", "payee.merchant=0102/80") // a look-up is no payment
	n.risknet("decision", "outcome", "--file", "frauds.csv")
	n.exportUntilNow(exitDone, "--dir", "warehouse")
	n.writeFile("tokens.csv", "token\nx\n")
	n.writeFile("chargebacks.csv", "transaction_id\nx\n")
	n.query(python, "duckdb", exampleSQL("duckdb", "backtest"))

	type figures struct {
		Payments, Frauds, Caught, Stopped int
		Scorecard                         any
	}
	replay := func(files string) (f figures) {
		out := n.risknet(strings.Fields("replay " + files + " --amounts fen --own-rules candidates.yaml -o json")...)
		n.require(json.Unmarshal([]byte(out), &f))
		return f
	}
	got, want := replay("payments.csv --outcomes outcomes.csv"), replay("raw.csv --outcomes frauds.csv")
	if !reflect.DeepEqual(got, want) || want.Payments != 39 || want.Caught == 0 || want.Stopped == 0 {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}
