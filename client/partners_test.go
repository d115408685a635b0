package client

import (
	"fmt"
	"strings"
	"testing"
)

func TestPastedOrderNumbersAreNormalised(t *testing.T) {
	for text, want := range map[string]string{
		" 4200002817202612\n": "4200002817202612", "'4200002817202612": "4200002817202612", "４２００": "4200", "A-1": "A-1", `="0042"`: "0042",
		"4.2E+27": "order: \"4.2E+27\" was rounded by a spreadsheet; copy the whole number from the payment", "": "order: required; enter the order number", "-": "order: required; enter the order number",
	} {
		got, err := OrderNumber(text)
		if err != nil {
			got = fmt.Sprint(err)
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestMoney(t *testing.T) {
	for _, c := range []struct{ text, currency, want string }{
		{"500", "CNY", "50000"}, {"500.00", "CNY", "50000"}, {"1,250.00", "CNY", "125000"}, {"¥500", "CNY", "50000"}, {"500元", "CNY", "50000"}, {" ５００ ", "CNY", "50000"}, {"CNY 12.5", "CNY", "1250"},
		{"500", "JPY", "500"}, {"1.234", "KWD", "1234"}, {"$5", "CNY", "currency: "}, {"500,00", "CNY", "\"500,00\" is not an amount"}, {"-5", "CNY", "\"-5\" is not an amount"}, {"5.001", "CNY", "\"5.001\" has 3 decimals"}, {"", "CNY", "\"\" is not an amount"},
	} {
		got, err := Money(c.text, c.currency)
		if amount := fmt.Sprint(got); err == nil && amount != c.want || err != nil && !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%s %s: got %d, %v; want %s", c.text, c.currency, got, err, c.want)
		}
	}
}
