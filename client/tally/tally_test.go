package tally

import (
	"fmt"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/i18n"
)

func TestTenMostFrequentValuesAreNamedAndTheRestIsSummed(t *testing.T) {
	var v Values
	for i := range maxValues + 5 {
		v.Add("wallet", fmt.Sprint("w", i), 1, "CNY", 100)
	}
	v.Add("wallet", "w7", 2, "USD", 50)
	got := v.Describe(i18n.Pair("kept", ""))[0].String()
	const start, end = `kept: wallet: "w7" (3, 1.00 CNY, 0.50 USD), "w0" (1, 1.00 CNY)`, "other values (9995, 9,995.00 CNY)"
	if !strings.HasPrefix(got, start) || !strings.HasSuffix(got, end) || strings.Count(got, `"`) != 20 {
		t.Errorf("got %s", got)
	}
}
