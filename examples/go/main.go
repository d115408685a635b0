// This example checks each payment with risknet before authorization.
//
//	echo T-1 9900 0102/4711 | go run ./examples/go TLS NODE [NODE]
//
// TLS is a directory that contains ca.pem, tls.pem and tls.key. NODE is the listen.http address of
// one of your institution's nodes. Each input line is a payment: transaction id, amount in fen
// (0.01 CNY), merchant. With RISKNET_MODE=shadow, your own system decides. See docs/integrate/go.md.
package main

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/ask"
)

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: go run ./examples/go TLS NODE [NODE]")
	}
	tlsDir := os.Args[1]
	node, err := ask.New(ask.Config{
		Mode:        ask.Mode(cmp.Or(os.Getenv("RISKNET_MODE"), "enforce")),
		OnResult:    logAdvice,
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
		payment := ask.Payment{
			TransactionID: transaction, Amount: amountFen, Currency: "CNY",
			Subjects: []ask.Subject{ask.Payee("merchant", merchant)},
		}
		result := node.Decide(context.Background(), payment)
		fmt.Printf("%s: %s\n", transaction, describe(result))
		fmt.Println(transaction, carryOut(node, payment, result))
	}
}

const limitCap = 100_000 // fen, for a limit that names no amount

// verifyPayer stands in for your authentication. If you name the payer, also call RecordIdentityCheck.
func verifyPayer() bool { return os.Getenv("PAYER_VERIFICATION") == "passed" }

// carryOut verifies the payer at most once, and checks a lowered amount again.
func carryOut(node *ask.Client, payment ask.Payment, result ask.Result) string {
	duties := result.Duties(limitCap)
	if duties.Deny || duties.MaxAmount != nil && *duties.MaxAmount == 0 || duties.Verify && !verifyPayer() {
		return "is declined"
	}
	if duties.MaxAmount != nil && payment.Amount > *duties.MaxAmount {
		if *duties.MaxAmount == limitCap { // the node does not know your cap, and has counted the payment
			declined := map[string]string{"transactionId": payment.TransactionID, "result": "declined"}
			_ = node.Call(context.Background(), "Decisions/ReportOutcomes", map[string]any{"outcomes": []any{declined}}, &struct{}{})
		}
		payment.Amount, payment.Phase = *duties.MaxAmount, "in" // if the payer agrees
		again := node.Decide(context.Background(), payment).Duties(limitCap)
		isTooHigh := again.MaxAmount != nil && payment.Amount > *again.MaxAmount
		if again.Deny || isTooHigh || again.Verify && !duties.Verify && !verifyPayer() {
			return "is declined"
		}
		duties.Settlement = cmp.Or(again.Settlement, duties.Settlement)
	}
	return fmt.Sprintf("may proceed with %d fen, settlement %s", payment.Amount, cmp.Or(duties.Settlement, "as usual"))
}

func logAdvice(payment ask.Payment, result ask.Result) {
	if result.Action == ask.OwnSystemDecides {
		fmt.Printf("%s would get %s\n", payment.TransactionID, result.Advice)
	}
}

func describe(result ask.Result) string {
	if result.Action == ask.OwnSystemDecides {
		return "your own system decides"
	}
	if result.Err != nil {
		return fmt.Sprintf("%s, because %v", result.Action, result.Err)
	}
	answer := result.Answer
	text := fmt.Sprintf("%s, response code %s, decision %s", result.Action, answer.ResponseCode, answer.DecisionID)
	if result.Settlement != "" { // even beside allow
		text += "; the payee's money: " + string(result.Settlement)
	}
	if answer.PayerWarning != "" {
		text += "; tell the payer: " + answer.PayerWarning
	}
	if answer.Stale {
		text += "; the node has lost touch with the others"
	}
	return text
}
