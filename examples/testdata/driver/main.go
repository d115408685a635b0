// Command driver lets the suite call package ask; see driver_test.go.
package main

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/risknet/risknet/ask"
)

func main() {
	mode, tls := ask.Mode(os.Args[1]), os.Args[2]
	config := ask.Config{Mode: mode, Nodes: os.Args[3:], Deadline: 2 * time.Second, Host: os.Getenv("RISKNET_HOST"),
		CA: tls + "/ca.pem", Certificate: tls + "/tls.pem", Key: tls + "/tls.key"}
	config.OnNoAnswer = ask.Advice(os.Getenv("RISKNET_ON_NO_ANSWER"))
	if mode == ask.Shadow {
		config.OnResult = func(p ask.Payment, r ask.Result) { fmt.Println(p.TransactionID+"/told", describe(p, r)) }
	}
	client, err := ask.New(config)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	fmt.Println("open")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		go func() { fmt.Println(words[0], run(client, words[0], words[1], words[2])) }()
	}
}

func run(client *ask.Client, id, verb, argument string) any {
	if verb == "outcome" {
		request := map[string]any{"outcomes": []any{map[string]string{"transactionId": argument, "result": "charged_back"}}}
		return cmp.Or[any](client.Call(context.Background(), "Decisions/ReportOutcomes", request, new(any)), "recorded")
	}
	p := ask.Payment{TransactionID: id, Amount: 9900, Currency: "CNY", Traceparent: os.Getenv("TRACEPARENT"),
		Subjects: []ask.Subject{ask.Payee("merchant", argument)}}
	p.Refund = verb == "refund"
	if verb == "identify" {
		p.Subjects = []ask.Subject{ask.Payer("phone", "13800138000"), ask.Payer("device", id), ask.Payer("ip", argument)}
		asked := client.Decide(context.Background(), p)
		if err := client.RecordIdentityCheck(context.Background(), p, asked, true); err != nil {
			return err
		}
		return fmt.Sprintf("%s %s", asked.Action, client.Decide(context.Background(), p).Action)
	}
	if verb == "marks" {
		r := client.Decide(context.Background(), p)
		a := r.Answer
		return fmt.Sprintf("%s %s %s %s %s %t", r.Action, a.BrakedRules, a.OwnRules, a.NetworkAdvice, a.Shadow, a.OwnControlsOld())
	}
	return describe(p, client.Decide(context.Background(), p))
}

func describe(p ask.Payment, r ask.Result) string {
	return fmt.Sprintf("%s %s %s %t %s %+v %v", r.Action, r.Advice, r.Status, r.Answer.Stale, r.Answer.DecisionID, r, p)
}
