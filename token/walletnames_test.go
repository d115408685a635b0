package token

import (
	"testing"

	"github.com/risknet/risknet/figures"
)

// The report of a month has a name for readers for each operator. Without one, it would show the
// normal form, such as kplus.
func TestEachOperatorHasANameInTheReport(t *testing.T) {
	for _, operator := range walletOperators {
		name := operator.names[0]
		month := figures.Month{ForeignWallets: []figures.Line{{Of: name}}, AllForeignWallets: []figures.Line{{}}}
		if shown := month.WalletTable(figures.English).Rows[0][0]; shown == name {
			t.Errorf("%s is missing in figures/wallets.go", name)
		}
	}
}
