package history

import (
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestRefundsAreKeptApartFromPayments(t *testing.T) {
	h, remarks := input{payments: `transaction_id,time,payer,payee,amount_decimal,is_refund,phase
T-1,2026-03-01 12:00,a,shop,-10.00,,in
T-1,2026-03-01 12:00,a,shop,-10.00,,in
T-1,2026-03-01 10:00,a,shop,10.00,false,
R-2,2026-03-01 11:00,b,shop,2.00,true,
R-3,2026-03-01 13:00,b,shop,(3.00),,
no-time,,b,shop,-4.00,,
no-amount,2026-03-01 14:00,b,shop,,true,
`, outcomes: "transaction_id\nT-1\n"}.mustRead(t)
	if len(h.Payments) != 1 || !h.Payments[0].IsFraud() || h.Details(&h.Payments[0]).IsRefund {
		t.Errorf("got the payments %+v, want one fraud", h.Payments)
	}
	var amounts []int64
	for _, refund := range h.Refunds {
		details := h.Details(&refund)
		amounts = append(amounts, details.Amount)
		if !details.IsRefund || details.Phase != risk.PhasePost || refund.IsFraud() || refund.Payee != h.Payments[0].Payee {
			t.Errorf("got the refund %+v with %+v", refund, details)
		}
	}
	if want := []int64{200, 1000, 300}; !slices.Equal(amounts, want) {
		t.Errorf("got the amounts %v, want %v", amounts, want)
	}
	if remarks.Refunds != 4 || remarks.Repetitions != 1 || remarks.RefundsLeftOut != 2 || remarks.WithoutAmount+remarks.SharedOutcomes != 0 {
		t.Errorf("got %+v", remarks)
	}
}

func TestColumnOfRefundedAmountsIsNoMark(t *testing.T) {
	in := input{payments: "time,payee,amount_decimal,is_refund\n2026-03-01 10:00,shop,10.00,2.50\n"}
	if _, _, err := in.read(); err == nil || !strings.Contains(err.Error(), "--column TITLE=-") {
		t.Errorf("got %v, want the cure", err)
	}
	in.columns = "is_refund=-"
	if h, _ := in.mustRead(t); len(h.Payments) != 1 {
		t.Errorf("got %d payments, want 1", len(h.Payments))
	}
}

func TestRefundTypesAndPlaceholdersOfPayers(t *testing.T) {
	h, _ := input{payments: `time,payer,payee,amount_decimal,交易类型
2026-03-01 10:00,0,shop,10.00,消费
2026-03-01 11:00,未知,shop,11.00,消费
2026-03-01 12:00,9999999999,shop,12.00,
2026-03-01 13:00,0,shop,10.00,退款
`}.mustRead(t)
	var hasPayer []bool
	for _, p := range h.Payments {
		hasPayer = append(hasPayer, p.Payer != None)
	}
	if want := []bool{true, false, false}; !slices.Equal(hasPayer, want) || len(h.Refunds) != 1 {
		t.Errorf("got payers %v and %d refunds, want %v and 1", hasPayer, len(h.Refunds), want)
	}
}

func TestSharedValuesIdentifyNoPayer(t *testing.T) {
	for text, want := range map[string]bool{
		"payer.card=6222****1234": false, "payer.wallet=alipay:null": false, "payer.email=none@none.com": false,
		"payer.phone=138****8000": false, "payer.card=434505******9116": true, "payer=alex": true,
	} {
		field, value, _ := strings.Cut(text, "=")
		h, _ := input{payments: "time,payee,amount_decimal," + field + "\n2026-03-01 10:00,shop,10.00," + value + "\n"}.mustRead(t)
		if hasPayer := h.Payments[0].Payer != None; hasPayer != want {
			t.Errorf("%s: has a payer: got %t, want %t", text, hasPayer, want)
		}
	}
}
