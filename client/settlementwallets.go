package client

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// walletNameField is the column with the brand of the payer's wallet, such as K PLUS.
var walletNameField = listfile.Field{Name: "wallet_name",
	PreferredTitles: "payer_wallet_name 付款钱包名称 付款方钱包名称 境外钱包名称 境外钱包",
	Titles:          "wallet_name 钱包名称",
	FallbackTitles:  "wallet_operator wallet_provider wallet_brand 钱包品牌 所属钱包 钱包机构 钱包运营机构 钱包运营商 钱包服务商 钱包机构代码 钱包运营机构代码"}

// cellOf returns the cell of a field, or an empty text if the table has no such column.
func cellOf(columns []Column, row *Row, field string) string {
	if at := slices.IndexFunc(columns, func(c Column) bool { return c.Field == field }); at >= 0 {
		return row.Cells[at]
	}
	return ""
}

// walletOf returns the brand of the payer's wallet in a row, in normal form. It is in the column
// wallet_name, or before the number of the wallet, as in kplus:0812345678. The result is empty if
// the row names none.
func walletOf(columns []Column, row *Row) string {
	if name, _ := token.WalletOperator(cellOf(columns, row, walletNameField.Name)); name != "" {
		return name
	}
	for _, field := range []string{"payer.wallet", "wallet"} {
		text := cellOf(columns, row, field)
		if text == "" {
			continue
		}
		if wallet := subjectFields[field].read(text); wallet.unread == "" {
			text = wallet.subject.Value
		}
		brand, _, hasNumber := strings.Cut(text, ":") // the number may be masked
		if name, isKnown := token.WalletOperator(brand); isKnown || hasNumber {
			return name
		}
	}
	return ""
}

// WalletNamer gives wallets the names under which reports have them. A name leaves the machine only
// if this version or the directory of institution codes knows it. So a wrong column cannot send
// names or numbers of persons to the hub.
type WalletNamer struct {
	protocol  uint32
	directory map[string]string // names for reports, by each name in the directory
	unknown   map[string]bool
	leftOut   bool
}

// WalletNode has the protocol of the network and its directory of institution codes. [Client]
// implements WalletNode.
type WalletNode interface {
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
	InstitutionCodes(ctx context.Context) (*risk.InstitutionCodes, error)
}

// NewWalletNamer returns a namer for the network of a node.
func NewWalletNamer(ctx context.Context, node WalletNode) (*WalletNamer, error) {
	network, err := node.Network(ctx)
	if err != nil {
		return nil, err
	}
	n := &WalletNamer{protocol: network.Protocol, directory: map[string]string{}, unknown: map[string]bool{}}
	if n.protocol < risk.FirstProtocolWithWalletNames {
		return n, nil
	}
	codes, err := node.InstitutionCodes(ctx)
	if err != nil {
		return nil, err
	}
	for i := range codes.List {
		if entry := &codes.List[i]; entry.Kinds.Has(risk.KindAccount) { // a wallet is an account at its operator
			for _, name := range entry.Names {
				operator, _ := token.WalletOperator(name.Name)
				n.directory[operator] = reportedWalletName(entry)
			}
		}
	}
	return n, nil
}

// reportedWalletName returns the name of a wallet of the directory in reports. If this version knows
// the wallet, it is the name in normal form. Otherwise it is the first name that is not a number.
func reportedWalletName(entry *risk.InstitutionCode) string {
	for _, name := range entry.Names {
		if operator, isKnown := token.WalletOperator(name.Name); isKnown {
			return operator
		}
	}
	for _, name := range entry.Names {
		if figures.IsWalletName(name.Name) {
			return name.Name
		}
	}
	return ""
}

// Rename returns the figures with the names for reports. Unknown wallets become
// [figures.OtherWallet]. If the protocol of the network is too old, no wallet has a name.
func (n *WalletNamer) Rename(list []figures.Figure) []figures.Figure {
	return figures.RenameWallets(list, func(name string) string {
		if n.protocol < risk.FirstProtocolWithWalletNames {
			n.leftOut = true
			return ""
		}
		if operator, isKnown := token.WalletOperator(name); isKnown {
			return operator
		}
		if reported := n.directory[name]; reported != "" {
			return reported
		}
		if name != figures.OtherWallet && name != "其他" {
			n.unknown[name] = true
		}
		return figures.OtherWallet
	})
}

// Warning returns a sentence about the names that Rename has left out or replaced. It is empty if
// there were none.
func (n *WalletNamer) Warning() string {
	const maxShown = 10
	if n.leftOut {
		return fmt.Sprintf("the names of wallets are left out, because they need protocol %d and the network has %d; their payments count by country",
			risk.FirstProtocolWithWalletNames, n.protocol)
	}
	names := slices.Sorted(maps.Keys(n.unknown))
	if len(names) == 0 {
		return ""
	}
	if len(names) > maxShown {
		names = append(names[:maxShown], fmt.Sprintf("and %d more", len(names)-maxShown))
	}
	return "wallets that are not known count as other wallets: " + strings.Join(names, ", ") +
		"; correct the names, or ask the hub to add them with risknet institution code add CODE NAME --kind wallet"
}
