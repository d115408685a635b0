package history

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client/listfile"
)

// summary lists each payment as its id and amount, with a ! after a fraud.
func summary(h *History) string {
	var parts []string
	for i := range h.Payments {
		p := &h.Payments[i]
		part := fmt.Sprint(h.TransactionID(p), ":", p.Amount)
		if p.IsFraud() {
			part += "!"
		}
		parts = append(parts, part)
	}
	return fmt.Sprint(strings.Join(parts, " "), " refunds:", len(h.Refunds))
}

func TestOnlyFraudsInOutcomesBecomeFrauds(t *testing.T) {
	const payments = "order_no,time,payer,amount_decimal\nA,2026-03-01 10:00,a,1\nB,2026-03-01 11:00,b,2\n"
	for name, outcomes := range map[string]string{
		"a list of ids":               "order_no,reason,attempts,fee\nA,stolen card,1,0\n",
		"a null among labels":         "order_no,is_fraud\nB,\\N\nA,1\n",
		"an empty result":             "order_no,result\nB,\nA,Chargeback\n",
		"labels as floats":            "order_no,欺诈\nA,1.00\nB,0.0\n",
		"a dispute that was won":      "order_no,status\nA,lost\nB,won\n",
		"a chargeback that was won":   "order_no,result\nA,Chargeback\nB,Chargeback\nB,ChargebackReversed\n",
		"a won dispute about a fraud": "order_no,result\nA,fraud\nA,Chargeback\nA,ChargebackReversed\n",
		"the same in JSON":            `{"order_no":"A","status":"lost"}` + "\n" + `{"order_no":"B","status":"won"}`,
		"an open dispute":             "order_no,result\nA,Chargeback\nB,RequestForInformation\n",
		"cleared later":               "order_no,核查结果,time\nB,误报,2026-03-09\nB,欺诈,2026-03-05\nA,欺诈,2026-03-05\n",
		"confirmed after clearing":    "order_no,result,time\nA,fraud,2026-03-09\nA,fraud,2026-03-02\nA,good,2026-03-05\n",
	} {
		h, _, err := input{payments: payments, outcomes: outcomes}.read()
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := summary(h); got != "A:100! B:200 refunds:0" {
			t.Errorf("%s: got %s", name, got)
		}
	}
	for outcomes, want := range map[string]string{
		"order_no,label\nA,0\n":                 "'label=fraud'",
		"order_no,y\nA,1\nB,0\n":                "'y=fraud'",
		"order_no,review\nA,pending\nB,legit\n": "'review=fraud'",
		`{"order_no":"A","label":0}`:            "'label=fraud'",
		"order_no,is_fraud\nA,1\nB,-1\n":        `"-1" is not recognized`,
		"order_no,result\nA,1\n":                "could mean success or fraud",
		"order_no,is_fraud\nA,1\nA,0\n":         "no timestamp shows which is later",
		"A1001\nA1002\n":                        "add a header row",
	} {
		if _, _, err := (input{payments: payments, outcomes: outcomes}).read(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", outcomes, err, want)
		}
	}
}

func TestLaterRowsOfAPaymentAreNoPayments(t *testing.T) {
	for name, c := range map[string]struct{ rows, want string }{ // each row is a day, an amount and a result
		"steps":                      {"01 8 Authorised|04 8 SentForSettle|06 8 Settled|14 8 NotificationOfFraud|20 8 Chargeback|25 8 ChargebackReversed|28 8 SecondChargeback", "A:800! refunds:0"},
		"a won dispute":              {"01 8 Settled|20 8 Chargeback|25 8 ChargebackReversed", "A:800 refunds:0"},
		"a fraud with a won dispute": {"01 8 Settled|14 8 NotificationOfFraud|20 8 Chargeback|25 8 ChargebackReversed", "A:800! refunds:0"},
		"steps of a subscription":    {"01 8 Authorised|03 8 Settled|11 8 Authorised|13 8 Settled|20 8 Chargeback", "A:800 A:800! refunds:0"},
		"a subscription":             {"01 8 Settled|11 8 Settled|21 8 Settled", "A:800 A:800 A:800 refunds:0"},
		"a booked chargeback":        {"01 8 Settled|11 8 Settled|20 -8 Chargeback", "A:800 A:800! refunds:0"},
		"a partial chargeback":       {"01 8 Settled|20 -3 Chargeback", "A:800! refunds:0"},
		"a refunded fraud":           {"01 8 Settled|20 -8 fraud", "A:800! refunds:1"},
		"a refund without an amount": {"01 8 SUCCESS|01 0.00 REFUND", "A:800 refunds:0"},
		"partial refunds":            {"01 8 SUCCESS|02 3 REFUND|09 5 REFUND", "A:800 refunds:2"},
		"a payment's final state":    {"01 8 已退款", "A:800 refunds:0"},
	} {
		payments := "order_no,time,payer,payee,amount_decimal,result\n"
		for row := range strings.SplitSeq(c.rows, "|") {
			cells := strings.Fields(row)
			payments += fmt.Sprintf("A,2026-03-%s 10:00,a,shop,%s,%s\n", cells[0], cells[1], cells[2])
		}
		if h, _ := (input{payments: payments}).mustRead(t); summary(h) != c.want {
			t.Errorf("%s: got %s, want %s", name, summary(h), c.want)
		}
	}
	h, remarks := input{payments: "order_no,time,payer,amount_decimal,fraud\nA,2026-03-01,a,8,0\nB,2026-03-02,a,-8,Chargeback\n"}.mustRead(t)
	if summary(h) != "A:800 refunds:0" || remarks.UnmatchedOutcomes != 1 {
		t.Errorf("a chargeback without its payment: got %s and %+v", summary(h), remarks)
	}
}

func TestWhichCellsAreOnePayer(t *testing.T) {
	empty := fmt.Sprintf("%x", sha256.Sum256(nil))
	for _, c := range []struct {
		first, second string
		areOne        bool
	}{
		{"1001", "1001.0", true}, {"12e45678", "12e45678", true}, {"0", "0", true}, {"007", "7", false},
		{empty, empty, false}, {strings.ToUpper(empty[:16]), strings.ToUpper(empty[:16]), false}, {"6.22202E+18", "6.22202E+18", false},
	} {
		h, _ := input{payments: "time,payer\n2026-03-01 10:00," + c.first + "\n2026-03-01 11:00," + c.second + "\n"}.mustRead(t)
		if first := h.Payments[0].Payer; (first != None && first == h.Payments[1].Payer) != c.areOne {
			t.Errorf("%s and %s: one payer is not %v", c.first, c.second, c.areOne)
		}
	}
	const rounded = "2.02603E+17,2026-03-01 10:00,a,8\n"
	if h, _ := (input{payments: "order_no,time,payer,amount_decimal\n" + rounded + rounded}).mustRead(t); len(h.Payments) != 2 {
		t.Errorf("a rounded order number merged two payments")
	}
}

func TestExportsInOtherShapes(t *testing.T) {
	for name, in := range map[string]input{
		"Chinese titles":         {payments: "支付时间,付款方,收款方,支付金额(元),欺诈\n2026-03-01 18:00+08,7,x,12,是\n"},
		"a name beside a number": {payments: "time,付款方,payer,payee,amount,fraud\n1772359200,王,7,x,12.0,1\n"},
		"customer_id and payer":  {payments: "customer_id,time,payer,payee,amount,fraud\nC,1772359200,7,x,12.0,1\n"},
		"date and time":          {payments: "d,t,payer,payee,amount,fraud\n2026-03-01,10:00:00,7,x,12.0,1\n", columns: "d=time t=time"},
		"time and date":          {payments: "d,t,payer,payee,amount,fraud\n20260301,100000,7,x,12.0,1\n", columns: "t=time d=time"},
		"instalments in yuan":    {payments: "time,payer,payee,分期金额(元),fraud\n1772359200,7,x,12,1\n", columns: "分期金额(元)=amount"},
		"instalments in fen":     {payments: "time,payer,payee,分期金额(分),fraud\n1772359200,7,x,1200,1\n", columns: "分期金额(分)=amount"},
		"a null amount":          {payments: "time,payer,payee,amount,fraud\n1772359200,7,x,12.0,1\n1772359300,8,x,\\N,0\n"},
		"joined files":           {payments: strings.Repeat("\ufefftime,payer,payee,amount,fraud\n1772359200,7,x,12.0,1\n", 2)},
		"a column refund":        {payments: "time,payer,payee,amount,fraud,refund\n1772359100,7,x,5.0,0,t\n1772359200,7,x,12.0,1,f\n"},
	} {
		t.Run(name, func(t *testing.T) {
			h, _ := in.mustRead(t)
			if p := h.Payments[0]; p.At != 1772359200000 || p.Amount != 1200 || !p.IsFraud() || p.PayerNumber != 7 || p.Payee == None {
				t.Errorf("got %+v", p)
			}
		})
	}
}

func TestSeveralBadRowsAreReportedAtOnce(t *testing.T) {
	_, _, err := input{payments: "time,fraud\n1970-01-01 08:00:01,0\n2026-03-01,0\n9999-12-31,0\n" + strings.Repeat("2026-03-01,-1\n", 99)}.read()
	if err == nil {
		t.Fatal("got no error")
	}
	lines := strings.Split(err.Error(), "\n")
	if len(lines) != maxBadRows || !strings.HasPrefix(lines[0], "line 2: time") || !strings.HasPrefix(lines[1], "line 4: time") {
		t.Errorf("got %v", err)
	}
}

func readPayments(t *testing.T, r *Reader, table string, o listfile.RowOptions) {
	t.Helper()
	o.Format = listfile.FormatCSV
	rows, err := r.OpenPayments(strings.NewReader(table), o)
	if err == nil {
		err = r.ReadPayments("payments.csv", rows, func(int) {})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestWhenHoursAreKnown(t *testing.T) {
	for _, c := range []struct {
		time                       string
		zone                       *time.Location
		lacksZone, lacksTimesOfDay bool
	}{
		{"2026-03-01 10:00", nil, true, false},
		{"2026-03-01 10:00", time.UTC, false, false},
		{"2026-03-01 10:00+08", nil, false, false},
		{"1772359200", nil, false, false},
		{"2026-03-01", time.UTC, false, true},
		{"2026-03-01 00:00:00+08", nil, false, true},
	} {
		r := NewReader(Options{})
		readPayments(t, r, "at,payer\n"+c.time+",a\n", listfile.RowOptions{Zone: c.zone, Columns: []listfile.Column{{Name: "at", Field: fieldTime}}})
		h, _, err := r.Finish()
		if err != nil || h.LacksZone != c.lacksZone || h.LacksTimesOfDay != c.lacksTimesOfDay || (len(r.Warnings()) > 0) != c.lacksTimesOfDay {
			t.Errorf("%+v: got %+v, %v and %v", c, h, r.Warnings(), err)
		}
	}
}

func TestFileWithoutLabelsBesideLabelledOnesGetsAWarning(t *testing.T) {
	const labelled, unlabelled = "time,payer,amount_decimal,fraud\n2026-03-01 10:00,a,1,1\n", "time,payer,amount_decimal\n2026-03-02 10:00,b,2\n"
	for _, c := range []struct {
		files    []string
		warnings int
	}{{[]string{labelled, unlabelled}, 1}, {[]string{labelled, labelled}, 0}, {[]string{unlabelled, unlabelled}, 0}} {
		r := NewReader(Options{})
		for i, text := range c.files {
			rows, err := r.OpenPayments(strings.NewReader(text), listfile.RowOptions{Format: listfile.FormatCSV, Guess: true})
			if err == nil {
				err = r.ReadPayments(fmt.Sprint(i, ".csv"), rows, func(int) {})
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if got := r.Warnings(); len(got) != c.warnings {
			t.Errorf("%q: got the warnings %v, want %d", c.files, got, c.warnings)
		}
	}
}

func TestErrorAboutAnAmountMasksACardNumber(t *testing.T) {
	for _, cell := range []string{"4111 1111 1111 1111", "卡4111111111111111", "4111-1111-1111-1111", "4111111111111111", "$4111111111111111"} {
		_, _, err := input{payments: "time,payer,amount_decimal\n2026-03-01 10:00,a," + cell + "\n"}.read()
		if err == nil || strings.Count(err.Error(), "1111") > 2 {
			t.Errorf("%s: got %v, want an error without the number", cell, err)
		}
	}
}
