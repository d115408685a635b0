package token

import (
	"testing"

	"github.com/risknet/risknet/risk/figures"
)

// The monthly report needs a display name for each wallet operator. Otherwise it would show the
// normalised name, such as kplus.
func TestEachWalletOperatorHasDisplayName(t *testing.T) {
	for _, operator := range walletOperators {
		name := operator.names[0]
		month := figures.Month{ForeignWallets: []figures.Line{{Of: name}}, AllForeignWallets: []figures.Line{{}}}
		if displayName := month.WalletTable(figures.English).Rows[0][0]; displayName == name {
			t.Errorf("%s is missing in risk/figures/wallets.go", name)
		}
	}
}
