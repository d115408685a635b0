package ask_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/risknet/risknet/ask"
)

// A payment system checks a payment before authorizing it, and follows the advice.
func Example() {
	node, err := ask.Open("profile.yaml") // once, for all goroutines
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()

	ctx, cancel := context.WithTimeout(context.Background(), time.Second) // the authorization deadline
	defer cancel()
	answer, err := node.Check(ctx, ask.Payment{
		TransactionID: "T-1",
		Amount:        9900, // in minor units: 99.00 yuan
		Currency:      "CNY",
		Subjects: []ask.Subject{
			ask.Payee("merchant", "0102/4711"),
			ask.Payer("phone", "13800138000"),
		},
	})
	if err != nil {
		log.Print(err) // answer.Advice is empty; handled below
	}
	if answer.AdvisoryOnly { // not live yet: only log the advice
		fmt.Println("T-1: your old system decides; the advice was", answer.Advice)
		return
	}
	switch answer.Advice {
	case ask.Allow, ask.Observe:
		fmt.Println("T-1: authorized")
	case ask.Limit, ask.DelaySettlement, ask.HoldFunds:
		fmt.Println("T-1: authorized with a condition:", answer.Advice)
	case ask.Deny:
		fmt.Println("T-1: refused, decision", answer.DecisionID)
	default: // StepUp, no answer, or an unknown advice
		fmt.Println("T-1: the payer has to be verified")
	}
	// Output: T-1: authorized
}
