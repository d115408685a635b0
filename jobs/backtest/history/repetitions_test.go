package history

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
)

func TestRowsOfOneOrder(t *testing.T) {
	labels := map[scorecard.Label]string{scorecard.Neither: "declined", scorecard.Good: "good", scorecard.Fraud: "fraud"}
	const chargeback = "transaction_id\nT\n"
	for _, c := range []struct{ name, rows, outcomes, want string }{
		{"two cards of one customer", "01T10:00,a,5,,Settled 01T10:01,b,5,,Settled", "", "5 good, 5 good"},
		{"coupon", "01T10:00,a,6,pre, 01T10:01,a,5,in,Settled 01T10:02,a,5,post,", "", "5 good"},
		{"phases with equal times", "01T10:00,a,5,in, 01T10:00,a,6,pre,", "", "5 good"},
		{"two amounts in pre", "01T10:00,a,6,pre, 01T10:01,a,7,pre,", "", "6 good, 7 good"},
		{"two amounts without a phase", "01T10:00,a,6,, 01T10:01,a,7,,", "", "6 good, 7 good"},
		{"card named later", "01T10:00,,5,pre, 01T10:01,a,5,in,", "", "5 good"},
		{"declined in the second phase", "01T10:00,a,5,pre, 01T10:01,a,5,in,Refused", "", "5 declined"},
		{"declined in both phases", "01T10:00,a,5,pre,Refused 01T10:01,a,5,in,Refused", "", "5 declined"},
		{"only post", "01T10:00,a,5,post, 01T10:01,a,5,post,", "", "5 good"},
		{"late chargeback of the first card", "01T10:00,a,5,, 01T10:01,b,5,, 20T10:00,a,5,,Chargeback", "", "5 fraud, 5 good"},
		{"outcome skips the declined card", "01T10:00,a,5,,Refused 01T10:01,b,5,,", chargeback, "5 declined, 5 fraud"},
		{"outcome of two phases", "01T10:00,a,5,pre, 01T10:01,a,5,in,", chargeback, "5 fraud"},
	} {
		table := "transaction_id,payer,payer.phone,time,payer.card,amount_decimal,phase,fraud\n"
		for row := range strings.FieldsSeq(c.rows) {
			table += "T,customer,13905710001,2026-03-" + strings.Replace(row, ",", ":00Z,", 1) + "\n"
		}
		h, remarks := input{payments: table, outcomes: c.outcomes}.mustRead(t)
		var payments []string
		for _, p := range h.Payments {
			payments = append(payments, fmt.Sprint(p.Amount/100, " ", labels[p.Label]))
			if p.valueCount() != 3 {
				t.Errorf("%s: line %d has %d identifiers, want 3", c.name, p.Line, p.valueCount())
			}
		}
		if got := strings.Join(payments, ", "); got != c.want || remarks.SharedOutcomes != 0 {
			t.Errorf("%s: got %s and %d shared outcomes, want %s", c.name, got, remarks.SharedOutcomes, c.want)
		}
	}
}

func BenchmarkMergeUniqueIDs(b *testing.B) {
	builder := NewBuilder()
	for i := range 200_000 {
		builder.Add(Payment{At: int64(i), Payer: None, Payee: None}, risk.Payment{TransactionID: strconv.Itoa(i), Currency: "CNY"})
	}
	h := builder.Build()
	for b.Loop() {
		h.mergeRepetitions(&Remarks{})
	}
}
