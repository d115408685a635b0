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

// cellByField returns the row's cell for a field, or "" if there is no such column.
func cellByField(columns []Column, row *Row, field string) string {
	if col := slices.IndexFunc(columns, func(c Column) bool { return c.Field == field }); col >= 0 {
		return row.Cells[col]
	}
	return ""
}

// walletBrand returns the normalised brand of the payer's wallet, or "". It comes from the
// wallet_name column, or from a prefix as in kplus:0812345678.
func walletBrand(columns []Column, row *Row) string {
	if name, _ := token.WalletOperator(cellByField(columns, row, walletNameField.Name)); name != "" {
		return name
	}
	for _, field := range []string{"payer.wallet", "wallet"} {
		text := cellByField(columns, row, field)
		if text == "" {
			continue
		}
		if wallet := subjectFields[field].parse(text); wallet.invalidReason == "" {
			text = wallet.subject.Value
		}
		brand, _, hasColon := strings.Cut(text, ":") // the number may be masked
		if name, isKnown := token.WalletOperator(brand); isKnown || hasColon {
			return name
		}
	}
	return ""
}

// WalletNamer maps wallet names to their canonical form for reports. Only built-in names and names
// in the institution directory are passed on, so that a wrongly mapped column cannot leak personal
// data to the hub.
type WalletNamer struct {
	protocol     uint32
	directory    map[string]string // directory alias to canonical name
	unknown      map[string]bool
	droppedNames bool
}

// WalletNode is the part of [Client] that [NewWalletNamer] needs.
type WalletNode interface {
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
	InstitutionCodes(ctx context.Context) (*risk.InstitutionCodes, error)
}

// NewWalletNamer loads the network's directory and returns a WalletNamer.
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

// reportedWalletName returns the canonical name for a directory entry: the built-in name if there
// is one, or else its first non-numeric name.
func reportedWalletName(entry *risk.InstitutionCodeEntry) string {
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

// Rename returns the figures with canonical wallet names. Unknown wallets become
// [figures.OtherWallet]. If the network's protocol is too old, all names are dropped.
func (n *WalletNamer) Rename(list []figures.Figure) []figures.Figure {
	return figures.RenameWallets(list, func(name string) string {
		if n.protocol < risk.FirstProtocolWithWalletNames {
			n.droppedNames = true
			return ""
		}
		if operator, isKnown := token.WalletOperator(name); isKnown {
			return operator
		}
		if canonical := n.directory[name]; canonical != "" {
			return canonical
		}
		if name != figures.OtherWallet && name != "其他" {
			n.unknown[name] = true
		}
		return figures.OtherWallet
	})
}

// Warning describes the names that Rename dropped or did not recognise, or returns "".
func (n *WalletNamer) Warning() string {
	const maxShown = 10
	if n.droppedNames {
		return fmt.Sprintf("wallet names are omitted, because they need protocol %d and the network uses protocol %d; wallet payments are counted only by country",
			risk.FirstProtocolWithWalletNames, n.protocol)
	}
	names := slices.Sorted(maps.Keys(n.unknown))
	if len(names) == 0 {
		return ""
	}
	if len(names) > maxShown {
		names = append(names[:maxShown], fmt.Sprintf("and %d more", len(names)-maxShown))
	}
	return "these names are unknown and are grouped as other wallets: " + strings.Join(names, ", ") +
		"; correct the names, or ask the hub to add them with risknet institution code add CODE NAME --kind wallet"
}
