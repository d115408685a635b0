package figures

import (
	"slices"
	"strings"
	"unicode"

	"github.com/risknet/risknet/risk"
)

// OtherWallet is the name under which unrecognized wallets are counted.
const OtherWallet = otherKey

// wallet describes a wallet brand, such as K PLUS.
type wallet struct {
	localizedName
	homeCountry string // empty if the wallet has no single home country
	isForeign   bool
}

func foreignWallet(brand, homeCountry string) wallet {
	return wallet{localizedName{brand, brand}, homeCountry, true}
}

// wallets lists the built-in wallets, keyed by normalized name.
var wallets = map[string]wallet{
	"ecny": {localizedName: localizedName{"e-CNY", "数字人民币"}}, "alipay": {localizedName: localizedName{"Alipay", "支付宝"}},
	"wechatpay": {localizedName: localizedName{"WeChat Pay", "微信支付"}}, "unionpay": {localizedName: localizedName{"UnionPay app", "云闪付"}},
	"octopus": {localizedName{"Octopus", "八达通"}, "HK", true}, "mpay": {localizedName{"MPay", "澳门通 MPay"}, "MO", true},
	"paypal": foreignWallet("PayPal", ""), "grabpay": foreignWallet("GrabPay", ""),
	"bocpay": foreignWallet("BoC Pay", "HK"), "alipayhk": foreignWallet("AlipayHK", "HK"),
	"wechatpayhk": foreignWallet("WeChat Pay HK", "HK"), "payme": foreignWallet("PayMe", "HK"),
	"touchngo": foreignWallet("Touch 'n Go", "MY"), "mypb": foreignWallet("MyPB", "MY"),
	"dana": foreignWallet("DANA", "ID"), "ovo": foreignWallet("OVO", "ID"), "gopay": foreignWallet("GoPay", "ID"),
	"gcash": foreignWallet("GCash", "PH"), "hellomoney": foreignWallet("HelloMoney", "PH"), "maya": foreignWallet("Maya", "PH"),
	"changipay": foreignWallet("Changi Pay", "SG"), "ocbc": foreignWallet("OCBC", "SG"), "paylah": foreignWallet("DBS PayLah!", "SG"),
	"kplus": foreignWallet("K PLUS", "TH"), "truemoney": foreignWallet("TrueMoney", "TH"),
	"kakaopay": foreignWallet("Kakao Pay", "KR"), "naverpay": foreignWallet("Naver Pay", "KR"), "tosspay": foreignWallet("Toss Pay", "KR"),
	"momo": foreignWallet("MoMo", "VN"), "zalopay": foreignWallet("ZaloPay", "VN"),
	"nayapay": foreignWallet("NayaPay", "PK"), "easypaisa": foreignWallet("Easypaisa", "PK"), "jazzcash": foreignWallet("JazzCash", "PK"),
	"hipay": foreignWallet("Hipay", "MN"), "liquidpay": foreignWallet("LiquidPay", "SG"),
	"boost": foreignWallet("Boost", "MY"), "tapgo": foreignWallet("Tap & Go", "HK"),
}

// walletName returns the display name of a wallet.
func (l Language) walletName(id string) string {
	if w, ok := wallets[id]; ok {
		return l.choose(w.localizedName)
	}
	if id == "" || id == OtherWallet {
		return l.displayName(scenarioNames, id)
	}
	return id
}

// IsWalletName reports whether text is acceptable as a wallet name. A name consists of letters,
// digits, spaces and hyphens, and contains at least one letter. This rules out phone numbers and
// spreadsheet formulas.
func IsWalletName(text string) bool {
	isForbidden := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != ' ' && r != '-' }
	return len(text) <= risk.MaxInstitutionNameBytes && strings.ContainsFunc(text, unicode.IsLetter) &&
		!strings.ContainsFunc(text, isForbidden) && text[0] != '-' && text[0] != ' '
}

// HasWallets reports whether any of the day's figures specifies a wallet. Submitting such a day
// requires protocol version [risk.FirstProtocolWithWalletNames].
func (d *Day) HasWallets() bool {
	return slices.ContainsFunc(d.Figures, func(f Figure) bool { return f.Wallet != "" })
}

// WithoutWallets returns a copy of the day with all wallet names removed.
func (d *Day) WithoutWallets() *Day {
	stripped := *d
	stripped.Figures = RenameWallets(d.Figures, func(string) string { return "" })
	return &stripped
}

// RenameWallets returns a copy of figures with rename applied to each wallet name. Figures that
// become indistinguishable are merged.
func RenameWallets(figures []Figure, rename func(wallet string) string) []Figure {
	figures = slices.Clone(figures)
	for i := range figures {
		if f := &figures[i]; f.Wallet != "" {
			f.Wallet = rename(f.Wallet)
		}
	}
	return Merge(figures)
}

// Merge sorts figures and sums the figures with equal [Dimensions]. It modifies the slice in place.
func Merge(figures []Figure) []Figure {
	slices.SortFunc(figures, func(a, b Figure) int { return a.compare(&b.Dimensions) }) // Words is the embedded Dimensions, under its old name
	merged := figures[:0]
	for _, f := range figures {
		if last := len(merged) - 1; last >= 0 && merged[last].Dimensions == f.Dimensions {
			merged[last].Count, merged[last].Amount = addCapped(merged[last].Count, f.Count), addCapped(merged[last].Amount, f.Amount)
			continue
		}
		merged = append(merged, f)
	}
	return merged
}
