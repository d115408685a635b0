package client

import (
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/client/listfile"
)

// An amount in the wrong currency can be off by a factor of a hundred and still look plausible.
func TestOtherCurrencySignIsRefused(t *testing.T) {
	for _, c := range []struct{ text, currency, wantError string }{
		{"USD 500", "CNY", "the amount is in USD"}, {"500 usd", "CNY", "the amount is in usd"}, {"ＵＳＤ500", "CNY", "the amount is in USD"}, {"USD 500 CNY", "CNY", "the amount is in USD"},
		{"500 CNY", "JPY", "the amount is in CNY"}, {"$500", "CNY", "has the symbol $"}, {"500元", "USD", "has the symbol 元"},
		{"PTS 500", "CNY", "is not an amount"}, {"500", "156", "a three-letter code such as CNY"}, {"500", "", "a three-letter code"},
	} {
		if got, err := Money(c.text, c.currency); err == nil || !strings.Contains(err.Error(), c.wantError) {
			t.Errorf("%s in %s: got %d, %v; want %q", c.text, c.currency, got, err, c.wantError)
		}
	}
}

func TestMoneyUsesDecimalsOfCurrency(t *testing.T) {
	for _, c := range []struct {
		text, currency string
		want           int64
	}{
		{"USD 500", "USD", 50000}, {"500 rmb", "CNY", 50000}, {"500", " cny ", 50000}, {"500", "ＣＮＹ", 50000}, {"500", "人民币", 50000}, {"CNY 500", "RMB", 50000}, {"HKD500", "hkd", 50000},
		{"5000.00", "JPY", 5000}, {"5,000.00", "JPY", 5000}, {"1,250.000", "CNY", 125000}, {"12.5000", "CNY", 1250}, {"0.000", "CNY", 0}, {"5.000", "KWD", 5000}, {"1250.000", "CNY", 125000}, {"100.10000000000001", "CNY", 10010},
	} {
		if got, err := Money(c.text, c.currency); err != nil || got != c.want {
			t.Errorf("%s in %s: got %d, %v; want %d", c.text, c.currency, got, err, c.want)
		}
	}
	for text, currency := range map[string]string{"5.000": "JPY", "12.500": "CNY", "5000.50": "JPY", "1.255": "CNY"} { // ambiguous, or too many decimals
		if got, err := Money(text, currency); err == nil || !strings.Contains(err.Error(), "decimals") {
			t.Errorf("%s in %s: got %d, %v", text, currency, got, err)
		}
	}
}

func TestCurrencySignMatchesCurrency(t *testing.T) {
	for _, c := range []struct {
		amount, currency string
		isAccepted       bool
	}{{"$5", "CNY", false}, {"$5", "HKD", true}, {"€5", "USD", false}, {"￥5", "CNY", true}, {"5元", "USD", false}, {"5", "THB", true}, {"THB 5", "THB", true}, {"THB 5", "CNY", false}} {
		if err := ValidateCurrencySymbol(c.amount, c.currency); (err == nil) != c.isAccepted {
			t.Errorf("%s in %s: got %v", c.amount, c.currency, err)
		}
	}
}

func TestColumnHeaderMatchesCurrency(t *testing.T) {
	for _, c := range []struct {
		title, currency string
		isAccepted      bool
	}{{"金额(美元)", "CNY", false}, {"金额（美元）", "USD", true}, {"Amount (USD)", "CNY", false}, {"Amount (RMB)", "CNY", true}, {"金额(人民币元)", "USD", false}, {"金额(元)", "CNY", true},
		{"Amount (USD or CNY)", "EUR", true}, {"all amounts", "CNY", true}, {"amount", "JPY", true}} {
		codes := listfile.FindCurrencies(c.title)
		if isAccepted := len(codes) == 0 || slices.Contains(codes, c.currency); isAccepted != c.isAccepted {
			t.Errorf("%s in %s: found the currencies %v", c.title, c.currency, codes)
		}
	}
}
