package days

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/client/tally"
	"github.com/risknet/risknet/internal/i18n"
)

func TestWarningsKeepTheirEnglishAndHaveChinese(t *testing.T) {
	var types tally.Values
	types.Add("type", "100%", 2, "", 0)
	settlement := &SettlementReader{defaults: settlementDefaults{types: types}}
	namer := &WalletNamer{unknown: map[string]bool{}}
	for _, name := range strings.Split("abcdefghijkl", "") {
		namer.unknown[name] = true
	}
	for _, c := range []struct {
		text             i18n.Text
		english, chinese string
	}{
		{settlement.WarningTexts()[0], `remove them if they are not: type: "100%" (2)`, `请删除这些行：type："100%" (2)`},
		{namer.WarningText(), "other wallets: a, b, c, d, e, f, g, h, i, j, and 2 more; correct the names", "i, j，另有 2 个；"},
	} {
		if got := c.text.String(); !strings.Contains(got, c.english) {
			t.Errorf("got %s, want %s", got, c.english)
		}
		if got := c.text.Chinese(); !strings.Contains(got, c.chinese) {
			t.Errorf("got %s, want %s", got, c.chinese)
		}
	}
}
