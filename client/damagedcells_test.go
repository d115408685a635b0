package client

import (
	"errors"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestCellsThatWouldMatchNothingAreRejected(t *testing.T) {
	for _, c := range []struct {
		kind risk.Kind
		cell string
		want error
	}{
		{risk.KindURL, "https://a.example/?id=7&amp;step=2", errEscapedLink},
		{risk.KindURL, "https://a.example/?id=7&#38;step=2", errEscapedLink},
		{risk.KindURL, "https://a.example/?id=7&copy=2&amp=1;2", nil},
		{risk.KindURL, "https://a.example/https://b.example", errSeveralInCell},
		{risk.KindURL, "https://a.example/web/2026/https://b.example", nil},
		{risk.KindDevice, "490154203237518 356938035643809", errSeveralInCell},
		{risk.KindDevice, "490154203237518／356938035643809", errSeveralInCell},
		{risk.KindDevice, "DEV-0001/DEV-0002", errSeveralInCell},
		{risk.KindDevice, "49 015420 323751 8", nil},
		{risk.KindDevice, "49/015420/323751/8", nil},
		{risk.KindDevice, "q83vEjRW/eJq8z3xAg==", nil},
		{risk.KindDevice, "Pixel 7 of shop 12", nil},
		{risk.KindMiniProgram, "wx0123456789abcdef wxfedcba9876543210", errSeveralInCell},
		{risk.KindMerchant, "0102/898110158120001 898110158120002", errSeveralInCell},
		{risk.KindMerchant, "898110158120001/898110158120002", errSeveralInCell},
		{risk.KindTerminal, "48020000/10000001", nil},
		{risk.KindAccount, "6222021234567890128/6222020000000000001", errSeveralInCell},
		{risk.KindAccount, "DE89370400440532013000/GB82WEST12345698765432", errSeveralInCell},
		{risk.KindAccount, "DE89 3704 0044 0532 0130 00", nil},
		{risk.KindAccount, "102100099996/6222 0212 3456 7890 128", nil},
		{risk.KindPerson, "name/张三 name/李四", errSeveralInCell},
		{risk.KindPerson, "CN/PASSPORT/E12345678 E87654321", errSeveralInCell},
		{risk.KindPerson, "name/San Zhang", nil},
		{risk.KindCompany, "name/Example A/S", nil},
		{risk.KindWallet, "kplus:0812345678 0823456789", errSeveralInCell},
		{risk.KindWallet, "K PLUS 0812345678", nil},
	} {
		if got := refuseDamagedCell(c.kind, c.cell); !errors.Is(got, c.want) {
			t.Errorf("%s %s: got %v, want %v", c.kind, c.cell, got, c.want)
		}
	}
}
