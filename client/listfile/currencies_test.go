package listfile

import (
	"strings"
	"testing"
)

func TestFindCurrencies(t *testing.T) {
	for title, want := range map[string]string{
		"金额(美元)": "USD", "交易金额（港币）": "HKD", "Amount (USD)": "USD", "amount_eur": "EUR", "金额(US$)": "USD", "人民币金额": "CNY", "金额(RMB)": "CNY", "Amount (TRY)": "TRY", "金额/日元": "JPY", "金额(€)": "EUR",
		"金额($)": "USD HKD SGD AUD CAD NZD TWD MOP", "金额(美元$)": "USD", "Amount (USD or CNY)": "", "金额(元)": "", "ALL AMOUNTS": "", "top amount": "", "amount": "", "金额": "", "AMOUNT_USD": "USD",
	} {
		if got := strings.Join(FindCurrencies(title), " "); got != want {
			t.Errorf("%s: got %q, want %q", title, got, want)
		}
	}
}

func TestTableCurrencyAppliesToRows(t *testing.T) {
	for table, want := range map[string]string{
		"ip,金额(美元)\n192.0.2.1,5\n":                "USD",
		"ip,金额(美元),currency\n192.0.2.1,5,USD\n":   "USD",
		"ip,金额(美元),currency\n192.0.2.1,5,\n":      "USD",
		"ip,金额(美元),currency\n192.0.2.1,5,-\n":     "USD",
		"ip,金额(美元),currency\n192.0.2.1,5,CNY\n":   "error",
		"ip,金额(美元),currency\n192.0.2.1,5,人民币\n":   "error",
		"单位：美元\nip,金额\n192.0.2.1,5\n":             "USD",
		"币种：港币,,\nip,金额,币种\n192.0.2.1,5,CNY\n":    "error",
		"ip,金额($),currency\n192.0.2.1,5,HKD\n":    "HKD",
		"ip,金额($),currency\n192.0.2.1,5,CNY\n":    "error",
		"ip,金额(元),currency\n192.0.2.1,5,HKD\n":    "HKD",
		"单位：元\nip,金额,currency\n192.0.2.1,5,HKD\n": "HKD",
	} {
		r, err := openTable(table, RowOptions{Fields: []string{"ip", "amount", "currency"}})
		if err != nil {
			t.Fatalf("%q: %v", table, err)
		}
		row, err := r.Next()
		if err != nil {
			t.Fatalf("%q: %v", table, err)
		}
		got := "error"
		if row.Fault == "" {
			got = row.Cells[len(row.Cells)-1]
		}
		if got != want {
			t.Errorf("%q: got %q (%s), want %q", table, got, row.Fault, want)
		}
	}
}

func TestNamesOfCurrenciesAreToldFromOtherWords(t *testing.T) {
	for cell, want := range map[string]bool{"PHP": true, "usd": true, "RMB": true, "美元": true, "Bob": false, "CUP": false} {
		if got := isCurrencyName(cell); got != want {
			t.Errorf("%s: got %t, want %t", cell, got, want)
		}
	}
}
