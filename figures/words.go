package figures

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/risk"
)

// Words describe a payment by its rail, channel, scene, country, currency and wallet. Each value is a
// fixed word or code. Payments with the same words are added up in one [Figure].
type Words struct {
	Rail     string `json:"rail"`              // network that carries the payment; see [Rails]
	Channel  string `json:"channel"`           // how the payer pays, as in a check, or empty
	Scene    string `json:"scene"`             // domestic, inbound or outbound, as in a check
	Country  string `json:"country,omitempty"` // the foreign country of an inbound or outbound payment
	Currency string `json:"currency"`
	Wallet   string `json:"wallet,omitempty"` // the payer's wallet in an inbound payment, such as kplus
}

// name has the name of a word in both languages.
type name struct{ en, zh string }

// otherWord replaces rails and channels that this version does not know.
const otherWord = "other"

// Rails are the networks that carry payments (清算渠道).
var Rails = []string{"unionpay", "netsunion", "cross_border", "ecny", "own", otherWord}

var railNames = map[string]name{"unionpay": {"UnionPay", "银联"}, "netsunion": {"NetsUnion", "网联"}, "cross_border": {"Cross-border gateway", "跨境统一网关"},
	"ecny": {"e-CNY", "数字人民币"}, "own": {"Within the institution", "行内"}, otherWord: {"Other", "其他"}}

// Channels returns the values of the column channel in a file. These are the channels of a check,
// and offline for payments in shops if the channel is not known.
func Channels() []string { return append(risk.Channels.Words(), "offline") }

// reportScenes has, for each channel, the scene in the report (支付场景). This is not the scene of a
// check, which is domestic, inbound or outbound.
var reportScenes = map[string]string{"qr_static": "offline", "qr_dynamic": "offline", "pos": "offline", "offline": "offline", "mini_program": "mini_program", "app": "app", "web": "web",
	"transfer": "transfer", "ecny": "ecny", "netsunion": "", "": ""}

var reportSceneNames = map[string]name{"offline": {"Offline", "线下"}, "mini_program": {"Mini program", "小程序"}, "app": {"App", "App"}, "web": {"Web page", "网页"}, "transfer": {"Transfer", "转账"},
	"ecny": {"e-CNY wallet", "数字人民币钱包"}, otherWord: {"Other", "其他"}, "": {"Not stated", "未注明"}}

var sceneNames = map[string]name{"inbound": {"Inbound: foreign wallet, used here", "外包内用"}, "outbound": {"Outbound: wallet from here, used abroad", "内包外用"}}

// otherRails and otherChannels have words that other systems use, each with the word that means the
// same in this package.
var (
	otherRails = map[string]string{"银联": "unionpay", "云闪付": "unionpay", "cup": "unionpay", "union_pay": "unionpay", "网联": "netsunion", "nucc": "netsunion", "epcc": "netsunion", "nets_union": "netsunion",
		"跨境": "cross_border", "跨境网关": "cross_border", "跨境统一网关": "cross_border", "gateway": "cross_border", "数字人民币": "ecny", "e_cny": "ecny", "dcep": "ecny",
		"行内": "own", "本行": "own", "on_us": "own", "其他": otherWord}
	// A code counts as dynamic if the word does not say which kind it is. No report shows the kinds apart.
	otherChannels = map[string]string{"线下": "offline", "扫码": "qr_dynamic", "条码": "qr_dynamic", "二维码": "qr_dynamic", "主扫": "qr_dynamic", "被扫": "qr_dynamic",
		"付款码": "qr_dynamic", "qr": "qr_dynamic", "qr_code": "qr_dynamic", "code": "qr_dynamic"}
)

// findWord finds the word of this package that a text means, in any letter case. The map synonyms
// has words of other systems, each with the word that means the same here.
func findWord(text string, words, synonyms map[string]string) (word string, isKnown bool) {
	word = risk.FoldWord(strings.TrimSpace(norm.NFKC.String(text)))
	if synonym := synonyms[word]; synonym != "" {
		return synonym, true
	}
	_, isKnown = words[word]
	return word, isKnown
}

// ParseRail reads the network that carries a payment, as people and other systems write it.
func ParseRail(text string) (string, error) {
	words := map[string]string{}
	for _, rail := range Rails {
		words[rail] = rail
	}
	word, isKnown := findWord(text, words, otherRails)
	if !isKnown {
		return "", fmt.Errorf("rail: %q is not known; use %s", text, strings.Join(Rails, ", "))
	}
	return word, nil
}

// ParseChannel reads the way in which the payer pays.
func ParseChannel(text string) (string, error) {
	if word, isKnown := risk.Channels.Named(strings.TrimSpace(norm.NFKC.String(text))); isKnown {
		return word, nil
	}
	word, isKnown := findWord(text, reportScenes, otherChannels)
	if !isKnown {
		return "", fmt.Errorf("channel: %q is not known; use %s", text, strings.Join(Channels(), ", "))
	}
	return word, nil
}

// ParseScene reads whether a payment is domestic, inbound or outbound. An empty text stays empty.
func ParseScene(text string) (string, error) {
	text = strings.TrimSpace(norm.NFKC.String(text))
	word, isKnown := risk.Scenes.Named(text)
	if text != "" && !isKnown {
		return "", fmt.Errorf("scene: %q is not known; use %s", text, strings.Join(risk.Scenes.Words(), ", "))
	}
	return word, nil
}

// Fill sets the words that a file leaves out. The arguments are the countries of the payer's wallet
// and of the merchant, from which Fill derives the scene. It derives the rail from the channel and
// the scene. If they do not determine the rail, the rail is "other". A known foreign wallet at a
// merchant here makes a payment inbound, unless its scene or the wallet's country is given. Only
// inbound payments keep the name of their wallet.
func (w *Words) Fill(wallet, merchant string) error {
	isAbroad := func(country string) bool { return country != "" && country != "CN" }
	if w.Scene == "" {
		switch {
		case isAbroad(wallet) && isAbroad(merchant):
			return errors.New("scene: is missing, and both countries are abroad; write inbound or outbound")
		case isAbroad(wallet):
			w.Scene = "inbound"
		case isAbroad(merchant):
			w.Scene = "outbound"
		case wallet == "" && wallets[w.Wallet].isForeign:
			w.Scene, wallet = "inbound", wallets[w.Wallet].home
		default:
			w.Scene = "domestic"
		}
	}
	switch w.Scene {
	case "inbound":
		w.Country = wallet
	case "outbound":
		w.Country = merchant
	}
	if w.Scene != "inbound" {
		w.Wallet = ""
	}
	if w.Country == "CN" {
		return fmt.Errorf("scene: is %s, and the country of the foreign side is CN; correct one of them", w.Scene)
	}
	if w.Rail == "" {
		w.Rail = w.impliedRail()
	}
	return w.valid()
}

func (w *Words) impliedRail() string {
	switch {
	case w.Scene != "domestic":
		return "cross_border"
	case w.Channel == "ecny" || w.Channel == "netsunion":
		return w.Channel
	}
	return otherWord
}

// valid validates the scene, the currency and the country.
func (w *Words) valid() error {
	switch {
	case !risk.Scenes.Has(w.Scene):
		return fmt.Errorf("scene: %q is not known; use %s", w.Scene, strings.Join(risk.Scenes.Words(), ", "))
	case !risk.IsCurrency(w.Currency) || !risk.Currencies.Has(w.Currency):
		return fmt.Errorf("currency: %q is not known; use a code of ISO 4217, such as CNY", w.Currency)
	case w.Country != "" && (!risk.IsCountry(w.Country) || !risk.Countries.Has(w.Country)):
		return fmt.Errorf("country: %q is not known; use a code of ISO 3166, such as TH", w.Country)
	}
	return nil
}

// replaceUnknown replaces rails and channels that this version does not know with "other". So their
// payments still count, and no institution can write a text of its own into the report of others.
// The hub can add wallets, so it keeps each name of a wallet that has the right form.
func (w *Words) replaceUnknown() {
	if _, isKnown := railNames[w.Rail]; !isKnown {
		w.Rail = otherWord
	}
	if _, isKnown := reportScenes[w.Channel]; !isKnown {
		w.Channel = otherWord
	}
	if w.Scene == "domestic" {
		w.Country = ""
	}
	if w.Scene != "inbound" {
		w.Wallet = ""
	}
	if w.Wallet != "" && !IsWalletName(w.Wallet) {
		w.Wallet = OtherWallet
	}
}

// reportScene returns the scene in the report; see reportScenes.
func (w *Words) reportScene() string {
	if scene, isKnown := reportScenes[w.Channel]; isKnown {
		return scene
	}
	return otherWord
}
