package client

import (
	"bytes"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// FuzzPayments checks that each row yields either a check request or an error, in file order. Each
// request must have a subject, and must encode exactly as the protobuf library would encode it.
func FuzzPayments(f *testing.F) {
	for _, seed := range []string{
		"payee.merchant,amount,currency,time\n102/1,100,CNY,2026-12-01 08:00\n,1.5,CNY,\n",
		"订单号;收款方手机号;交易金额(元);币种\nT-甲;13800138000;1,234.50;CNY\n",
		"{\"ip\":\"203.0.113.7\",\"amount\":100}\n{\"payer.card\":4111111111111111,\"phase\":\"x\"}\n",
		"ip,ip\n203.0.113.7,::1\n", "phone,amount\n\"1\n", "203.0.113.7\n",
	} {
		for format := range uint8(3) {
			f.Add(seed, format)
		}
	}
	keys, err := NewKeyring(&apiv1.KeyringResponse{Keys: []*apiv1.TokenKey{{Epoch: 1, Secret: bytes.Repeat([]byte{1}, 32)}},
		Scopes: []*apiv1.Scope{{Family: 1, Length: 32}, {Family: 1, Length: 24}}, ScopesVersion: 3})
	if err != nil {
		f.Fatal(err)
	}
	formats := []Format{FormatCSV, FormatNDJSON, FormatValues}
	f.Fuzz(func(t *testing.T, text string, format uint8) {
		options := WithResultFields(PaymentRowOptions(RowOptions{Format: formats[int(format)%len(formats)], Identity: "ip"}))
		rows, err := NewRowReader(strings.NewReader(text), options)
		if err != nil {
			return
		}
		checker, err := (&Checker{Template: Question{IsPast: true}}).withAmountUnit(rows)
		if err != nil {
			return
		}
		run := &checkRun{Checker: checker, columns: rows.Columns, sameFieldPairs: columnsSharingField(rows.Columns)}
		run.keys.Store(keys)
		b, load := &batch{ready: make(chan struct{})}, &Load{}
		for row, err := rows.Next(); err == nil; row, err = rows.Next() {
			b.rows, b.loaded = append(b.rows, row), append(b.loaded, load.readRow(rows.Columns, &row))
		}
		count := len(b.rows)
		run.prepare(b)
		if b.fatalErr == nil && len(b.answers) != count { // no error has ended the run
			t.Fatalf("got %d answers, want %d", len(b.answers), count)
		}
		invalid, lastLine := 0, 0
		for _, a := range b.answers {
			if a.Line <= lastLine {
				t.Fatalf("line %d comes after %d", a.Line, lastLine)
			}
			if lastLine = a.Line; a.Error != "" {
				invalid++
			}
		}
		if invalid+len(b.questions) != len(b.answers) {
			t.Fatalf("%d rows: got %d errors and %d requests, want one of either per row", len(b.answers), invalid, len(b.questions))
		}
		for i := range b.questions {
			encoded, request := Encode(&b.questions[i], keys)
			want, err := (&apiv1.CheckBatchRequest{Checks: []*apiv1.CheckRequest{request}}).MarshalVT()
			if err != nil || !bytes.Equal(encoded, want) || len(request.Subjects) == 0 {
				t.Fatalf("got encoding %x\nwant %x, %v", encoded, want, err)
			}
		}
	})
}
