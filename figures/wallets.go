package figures

import (
	"slices"
	"strings"
	"unicode"

	"github.com/risknet/risknet/risk"
)

// OtherWallet is the name under which payments count if their wallet is not known.
const OtherWallet = otherWord

// wallet describes a brand of wallets, such as K PLUS.
type wallet struct {
	name
	home      string // country of its users; empty if there are several
	isForeign bool
}

func foreignWallet(brand, home string) wallet { return wallet{name{brand, brand}, home, true} }

// wallets has the wallets that this version knows, by their names in the normal form of identifiers.
var wallets = map[string]wallet{
	"ecny": {name: name{"e-CNY", "数字人民币"}}, "alipay": {name: name{"Alipay", "支付宝"}},
	"wechatpay": {name: name{"WeChat Pay", "微信支付"}}, "unionpay": {name: name{"UnionPay app", "云闪付"}},
	"octopus": {name{"Octopus", "八达通"}, "HK", true}, "mpay": {name{"MPay", "澳门通 MPay"}, "MO", true},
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
	"hipay": foreignWallet("Hipay", "MN"),
}

// walletName returns the name of a wallet for readers.
func (l Language) walletName(word string) string {
	if w, isKnown := wallets[word]; isKnown {
		return l.choose(w.name)
	}
	if word == "" || word == OtherWallet {
		return l.wordName(reportSceneNames, word)
	}
	return word
}

// IsWalletName reports whether a text can be the name of a wallet in a report. A name has a letter,
// and no characters but letters, digits, spaces and hyphens. So it is no phone number and no formula.
func IsWalletName(text string) bool {
	isForbidden := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != ' ' && r != '-' }
	return len(text) <= risk.MaxInstitutionNameBytes && strings.ContainsFunc(text, unicode.IsLetter) &&
		!strings.ContainsFunc(text, isForbidden) && text[0] != '-' && text[0] != ' '
}

// HasWallets reports whether a figure of the day names a wallet. Such a day needs protocol
// [risk.FirstProtocolWithWalletNames]; see [Day.Commits].
func (d *Day) HasWallets() bool {
	return slices.ContainsFunc(d.Figures, func(f Figure) bool { return f.Wallet != "" })
}

// WithoutWallets returns a copy of the day in which no figure names a wallet.
func (d *Day) WithoutWallets() *Day {
	plain := *d
	plain.Figures = RenameWallets(d.Figures, func(string) string { return "" })
	return &plain
}

// RenameWallets returns figures in which each wallet has the name that rename returns. Figures that
// then have the same words are added up.
func RenameWallets(list []Figure, rename func(wallet string) string) []Figure {
	list = slices.Clone(list)
	for i := range list {
		if f := &list[i]; f.Wallet != "" {
			f.Wallet = rename(f.Wallet)
		}
	}
	return Merge(list)
}

// Merge sorts figures, and adds up the figures that have the same words. It reuses the slice.
func Merge(list []Figure) []Figure {
	slices.SortFunc(list, func(a, b Figure) int { return a.compare(&b.Words) })
	merged := list[:0]
	for _, f := range list {
		if n := len(merged) - 1; n >= 0 && merged[n].Words == f.Words {
			merged[n].Count, merged[n].Amount = addCapped(merged[n].Count, f.Count), addCapped(merged[n].Amount, f.Amount)
			continue
		}
		merged = append(merged, f)
	}
	return merged
}
