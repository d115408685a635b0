package serving

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
)

func TestPlaceholdersAndRoundedNumbersAreUnusableIDs(t *testing.T) {
	for _, text := range []string{"", " ", "null", "NULL", "(null)", "undefined", "None", "0", "000000000000", "0000-0000", "00000000-0000-0000-0000-000000000000", "-", "N/A", "无", "-1", "0.0",
		"4.20000E+27", "4.2000028172026125e+27", "4200002817202610000000000000"} {
		if got := UsableTransactionID(text); got != "" {
			t.Errorf("UsableTransactionID(%q) is not empty, want it empty", text)
		}
	}
	for _, text := range []string{"1", "T-1", "635710005001", "000000000001", "1000000000000000000", "4200002817202612231234567890", "null-7", "ABCD", "A1E+5", "无锡-1", "2026-12-23T10:00:00+08:00"} {
		if got := UsableTransactionID(text); got != text {
			t.Errorf("UsableTransactionID(%q) = %q, want it unchanged", text, got)
		}
	}
	id := "T-20261222-00000001"
	if n := testing.AllocsPerRun(100, func() { id = UsableTransactionID(id) }); n != 0 {
		t.Errorf("got %v allocations, want 0", n)
	}
}

// Four payers pay the same amount to the same merchant. Without a usable transaction id, the node must
// still count four payments, and the rule then stops the fourth one.
func TestPaymentsWithoutTransactionIDAreCountedSeparately(t *testing.T) {
	// Dynamics holds the counters of recent payments.
	f := newFixture(t, func(_ *Config, checks *check.Config) { checks.Dynamics = check.NewVelocityCounters(1000, 0, 0) })
	f.activateRules(`
name: counting
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: many, phase: [pre, in], when: payee.count_1h >= 3, advice: limit, reason: {en: a, zh: 一}}
`)
	server := f.redis()
	senders := map[string]func(payer int, transactionID, merchant string) string{
		"gRPC": func(payer int, transactionID, merchant string) string {
			answer, err := f.Answer(t.Context(), &apiv1.CheckRequest{Payment: &apiv1.Payment{TransactionId: transactionID, Amount: 50000, Currency: "CNY"}, Subjects: []*apiv1.Subject{
				{Kind: "account", Role: "payer", Value: fmt.Sprintf("0102/62220290000%05d", payer)}, {Kind: "merchant", Role: "payee", Value: merchant}}}, nodeCaller)
			if err != nil {
				t.Fatal(err)
			}
			return answer.Advice
		},
		"Redis": func(payer int, transactionID, merchant string) string {
			got := server.sendInPieces(t, encodeCommand("RISK.CHECK", "transaction_id="+transactionID, "amount=50000", "currency=CNY", fmt.Sprintf("payer.account=0102/62220290000%05d", payer), "payee.merchant="+merchant)+encodeCommand("QUIT"), 1<<20)
			var answer struct{ Advice string }
			if err := json.NewDecoder(bytes.NewReader([]byte(got[strings.IndexByte(got, '{'):]))).Decode(&answer); err != nil {
				t.Fatal(err)
			}
			return answer.Advice
		},
	}
	merchantNumber := 0
	for method, sendCheck := range senders {
		for _, transactionID := range []string{"", "null", "0", "000000000000", "N/A", "-1"} {
			merchantNumber++
			for i, want := range []string{"allow", "allow", "allow", "limit"} {
				if got := sendCheck(1, transactionID, fmt.Sprintf("0102/%d", merchantNumber)); got != want {
					t.Errorf("%s, payment %d with the transaction id %q: got %s, want %s", method, i+1, transactionID, got, want)
				}
			}
			f.At = f.At.Add(time.Second)
		}
	}
}
