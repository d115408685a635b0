// This example checks each payment with risknet before authorization.
//
//	echo T-1 9900 0102/4711 | go run ./examples/go TLS NODE [NODE]
//
// TLS is a directory that contains ca.pem, tls.pem and tls.key. NODE is the listen.http address of
// one of your institution's nodes. Each input line is a payment: transaction id, amount in fen
// (0.01 CNY), merchant. See docs/integrate/ for the other fields and for how to handle each
// answer.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/ask"
)

// deadline is the total time an authorization may wait for an answer, across all nodes.
const deadline = time.Second

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: go run ./examples/go TLS NODE [NODE]")
	}
	tlsDir := os.Args[1]
	node, err := ask.New(ask.Config{
		Nodes:       os.Args[2:],
		CA:          filepath.Join(tlsDir, "ca.pem"),
		Certificate: filepath.Join(tlsDir, "tls.pem"),
		Key:         filepath.Join(tlsDir, "tls.key"),
	})
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()
	var transaction, merchant string
	var amountFen int64
	for {
		if _, err := fmt.Scanln(&transaction, &amountFen, &merchant); err != nil {
			return
		}
		fmt.Printf("%s: %s\n", transaction, check(node, transaction, amountFen, merchant))
	}
}

func check(node *ask.Client, transaction string, amountFen int64, merchant string) string {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	answer, err := node.Check(ctx, ask.Payment{
		TransactionID: transaction, Amount: amountFen, Currency: "CNY",
		Subjects: []ask.Subject{ask.Payee("merchant", merchant)},
	})
	if err != nil { // never treat a failed check as "allow"; step_up means to verify the payer again
		return fmt.Sprintf("step_up, because %v", err)
	}
	text := fmt.Sprintf("%s, response code %s, decision %s", answer.Advice, answer.ResponseCode, answer.DecisionID)
	if answer.Settlement != "" { // may be set regardless of answer.Advice
		text += "; the payee's money: " + string(answer.Settlement)
	}
	if answer.PayerWarning != "" {
		text += "; tell the payer: " + answer.PayerWarning
	}
	if answer.Stale {
		text += "; the node has lost touch with the others"
	}
	if answer.AdvisoryOnly {
		text += "; your institution is not in production yet or is suspended: ignore this answer"
	}
	return text
}
