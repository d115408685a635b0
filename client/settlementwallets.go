package client

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/i18n"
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

// walletText returns the brand of the payer's wallet as it is written, and the title of its column.
// The brand comes from the wallet_name column, or from a prefix as in kplus:0812345678.
func walletText(columns []Column, row *Row) (title, brand string) {
	for _, field := range []string{walletNameField.Name, "payer.wallet", "wallet"} {
		col := slices.IndexFunc(columns, func(c Column) bool { return c.Field == field })
		if col < 0 || row.Cells[col] == "" {
			continue
		}
		text := row.Cells[col]
		if field != walletNameField.Name {
			text = brandOfWalletNumber(text)
		}
		if name, _ := token.WalletOperator(text); name != "" {
			return columns[col].Name, text
		}
		if brand == "" {
			title, brand = columns[col].Name, text
		}
	}
	return title, brand
}

// brandOfWalletNumber returns the brand before the number of a wallet, or "".
func brandOfWalletNumber(text string) string {
	if wallet := subjectFields["wallet"].parse(text); wallet.invalidReason == "" {
		text = wallet.subject.Value
	}
	brand, _, hasColon := strings.Cut(text, ":") // the number may be masked
	if _, isKnown := reportedWallet(brand); isKnown || hasColon {
		return brand
	}
	return ""
}

// walletBrand returns the normalised brand of the payer's wallet, or "".
func walletBrand(columns []Column, row *Row) string {
	_, text := walletText(columns, row)
	if text == "" {
		return ""
	}
	name, _ := reportedWallet(text)
	return name
}

// reportOnlyWallets are the names of wallets that reports know, but package token does not. They
// cannot move there: that would change the tokens of wallets that are listed under these names.
var reportOnlyWallets = []struct {
	name     string
	spelling *regexp.Regexp
}{
	{"wechatpayhk", walletSpelling(`(?:wechat|weixin|微信)(?:pay|支付)?(?:港币|港幣|港元|香港|hkd?|hongkong)`)},
	{"alipayhk", walletSpelling(`(?:alipay|支付宝|支付寶)(?:港币|港幣|港元|香港|hkd?|hongkong)`)},
	{"payme", walletSpelling(`payme(?:by|from)?hsbc|(?:hsbc|汇丰|滙豐|匯豐)payme`)},
	{"liquidpay", walletSpelling(`liquidpay`)},
	{"boost", walletSpelling(`boost`)},
	{"tapgo", walletSpelling(`tap(?:and|n)?go(?:拍住[赏賞])?|拍住[赏賞]`)},
}

func walletSpelling(pattern string) *regexp.Regexp {
	return regexp.MustCompile(`^(?:` + pattern + `)(?:e?wallet|电子钱包|钱包|錢包)?$`)
}

// reportedWallet returns the name of a wallet in reports, or "" if text cannot be such a name.
// isKnown reports whether the wallet is built in.
func reportedWallet(text string) (name string, isKnown bool) {
	name, isKnown = token.WalletOperator(text)
	brand, _, hasNote := strings.Cut(text, "(") // as in 微信(港币钱包) or Boost (Malaysia)
	if isKnown && !hasNote {
		return name, true
	}
	whole, brand := foldWalletName(text), foldWalletName(brand)
	for _, wallet := range reportOnlyWallets {
		if wallet.spelling.MatchString(whole) || wallet.spelling.MatchString(brand) {
			return wallet.name, true
		}
	}
	return name, isKnown
}

func foldWalletName(text string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsLetter(c) || unicode.IsDigit(c) {
			return unicode.ToLower(c)
		}
		return -1
	}, text)
}

// isDomesticWallet reports whether a wallet that counted as domestic is known to be so. A note after
// a known name may say otherwise, as in Alipay (Macau).
func isDomesticWallet(text string) bool {
	_, isKnown := token.WalletOperator(text)
	return isKnown && !strings.Contains(text, "(")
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
		if reported, isKnown := reportedWallet(name); isKnown {
			return reported
		}
		if name != figures.OtherWallet && name != "其他" {
			n.unknown[mask.Text(name)] = true
		}
		return figures.OtherWallet
	})
}

// Warning describes the names that Rename dropped or did not recognise, or returns "".
func (n *WalletNamer) Warning() string { return n.WarningText().String() }

// WarningText is like [WalletNamer.Warning], but its text can also be shown in Chinese.
func (n *WalletNamer) WarningText() i18n.Text {
	const maxShown = 10
	if n.droppedNames {
		return i18n.Textf("wallet names are omitted, because they need protocol %d and the network uses protocol %d; wallet payments are counted only by country",
			risk.FirstProtocolWithWalletNames, n.protocol)
	}
	names := slices.Sorted(maps.Keys(n.unknown))
	if len(names) == 0 {
		return i18n.Text{}
	}
	var shown any = strings.Join(names[:min(len(names), maxShown)], ", ")
	if len(names) > maxShown {
		shown = i18n.Textf("{wallets}%s, and %d more", shown, len(names)-maxShown)
	}
	return i18n.Textf("these names are unknown and are grouped as other wallets: %s; "+
		"correct the names, or ask the hub to add them with risknet institution code add CODE NAME --kind wallet", shown)
}
