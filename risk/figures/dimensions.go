package figures

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Dimensions are the attributes by which payments are grouped. Payments with equal Dimensions are summed in
// one [Figure].
type Dimensions struct {
	Rail     string `json:"rail"`              // clearing network; see [Rails]
	Channel  string `json:"channel"`           // how the payer pays; see [Channels]; may be empty
	Scene    string `json:"scene"`             // direction: "domestic", "inbound" or "outbound"
	Country  string `json:"country,omitempty"` // the foreign country of an inbound or outbound payment
	Currency string `json:"currency"`
	Wallet   string `json:"wallet,omitempty"` // the payer's wallet in an inbound payment, such as kplus
}

// localizedName is a display name in English and Chinese.
type localizedName struct{ en, zh string }

// otherKey is the placeholder for unknown rails and channels.
const otherKey = "other"

// Rails are the networks that carry payments (清算渠道).
var Rails = []string{"unionpay", "netsunion", "cross_border", "ecny", "own", otherKey}

var railNames = map[string]localizedName{"unionpay": {"UnionPay", "银联"}, "netsunion": {"NetsUnion", "网联"}, "cross_border": {"Cross-border gateway", "跨境统一网关"},
	"ecny": {"e-CNY", "数字人民币"}, "own": {"Within the institution", "行内"}, otherKey: {"Other", "其他"}}

// Channels returns the channels that a closed day distinguishes. These are most channels of a risk
// check, plus "offline" for in-store payments of unknown type.
func Channels() []string {
	return append(slices.DeleteFunc(risk.Channels.Words(), isCountedAsOther), "offline")
}

// isCountedAsOther reports whether a closed day stores the channel as "other". A hub replaces a
// channel that it does not know, and the day would then differ from its hash in the ledger. So
// channels that v0.4.0 lacks must stay out of scenarioByChannel.
func isCountedAsOther(channel string) bool {
	_, hasScenario := scenarioByChannel[channel]
	return !hasScenario
}

// scenarioByChannel maps each channel to the payment scenario (支付场景) shown in the report. A
// scenario is unrelated to Dimensions.Scene.
var scenarioByChannel = map[string]string{"qr_static": "offline", "qr_dynamic": "offline", "pos": "offline", "offline": "offline", "mini_program": "mini_program", "app": "app", "web": "web",
	"transfer": "transfer", "ecny": "ecny", "netsunion": "", "": ""}

var scenarioNames = map[string]localizedName{"offline": {"Offline", "线下"}, "mini_program": {"Mini program", "小程序"}, "app": {"App", "App"}, "web": {"Web page", "网页"}, "transfer": {"Transfer", "转账"},
	"ecny": {"e-CNY wallet", "数字人民币钱包"}, otherKey: {"Other", "其他"}, "": {"Not stated", "未注明"}}

var sceneNames = map[string]localizedName{"inbound": {"Inbound: foreign wallet used domestically", "外包内用"}, "outbound": {"Outbound: domestic wallet used abroad", "内包外用"}}

// railSynonyms and channelSynonyms map terms used by other systems to this package's terms.
var (
	railSynonyms = map[string]string{"银联": "unionpay", "云闪付": "unionpay", "cup": "unionpay", "union_pay": "unionpay", "网联": "netsunion", "nucc": "netsunion", "epcc": "netsunion", "nets_union": "netsunion",
		"跨境": "cross_border", "跨境网关": "cross_border", "跨境统一网关": "cross_border", "gateway": "cross_border", "数字人民币": "ecny", "e_cny": "ecny", "dcep": "ecny",
		"行内": "own", "本行": "own", "on_us": "own", "其他": otherKey}
	// A QR code of unspecified type counts as dynamic. No report distinguishes the two types.
	channelSynonyms = map[string]string{"线下": "offline", "扫码": "qr_dynamic", "条码": "qr_dynamic", "二维码": "qr_dynamic", "主扫": "qr_dynamic", "被扫": "qr_dynamic",
		"付款码": "qr_dynamic", "qr": "qr_dynamic", "qr_code": "qr_dynamic", "code": "qr_dynamic"}
)

// canonicalTerm looks up text in synonyms and then in knownTerms, ignoring case. It returns the
// canonical spelling.
func canonicalTerm(text string, knownTerms, synonyms map[string]string) (term string, ok bool) {
	term = risk.FoldWord(strings.TrimSpace(norm.NFKC.String(text)))
	if synonym := synonyms[term]; synonym != "" {
		return synonym, true
	}
	_, ok = knownTerms[term]
	return term, ok
}

// ParseRail parses the name of a clearing network. It accepts common synonyms.
func ParseRail(text string) (string, error) {
	words := map[string]string{}
	for _, rail := range Rails {
		words[rail] = rail
	}
	word, ok := canonicalTerm(text, words, railSynonyms)
	if !ok {
		return "", problem.Errorf("rail: %q is not recognized; use %s", text, strings.Join(Rails, ", "))
	}
	return word, nil
}

// ParseChannel parses the name of a payment channel. It accepts common synonyms. It returns "other"
// for a channel of risk checks that is not among [Channels].
func ParseChannel(text string) (string, error) {
	if word, ok := risk.Channels.Canonical(strings.TrimSpace(norm.NFKC.String(text))); ok {
		if isCountedAsOther(word) {
			return otherKey, nil
		}
		return word, nil
	}
	word, ok := canonicalTerm(text, scenarioByChannel, channelSynonyms)
	if !ok {
		return "", problem.Errorf("channel: %q is not recognized; use %s", text, strings.Join(Channels(), ", "))
	}
	return word, nil
}

// ParseScene parses "domestic", "inbound" or "outbound". An empty string is returned unchanged.
func ParseScene(text string) (string, error) {
	text = strings.TrimSpace(norm.NFKC.String(text))
	word, ok := risk.Scenes.Canonical(text)
	if text != "" && !ok {
		return "", problem.Errorf("scene: %q is not recognized; use %s", text, strings.Join(risk.Scenes.Words(), ", "))
	}
	return word, nil
}

// Fill derives the fields that an input file omitted, and validates the result.
//
// The scene is derived from the two countries. If walletCountry is empty, a known foreign wallet at
// a domestic merchant implies an inbound payment. The rail is derived from the channel and the
// scene, and defaults to "other". The wallet name is kept only for inbound payments.
func (d *Dimensions) Fill(walletCountry, merchantCountry string) error {
	isAbroad := func(country string) bool { return country != "" && country != "CN" }
	if d.Scene == "" {
		switch {
		case isAbroad(walletCountry) && isAbroad(merchantCountry):
			return problem.Errorf("scene: required, because both countries are foreign and it cannot be inferred; specify inbound or outbound")
		case isAbroad(walletCountry):
			d.Scene = "inbound"
		case isAbroad(merchantCountry):
			d.Scene = "outbound"
		case walletCountry == "" && wallets[d.Wallet].isForeign:
			d.Scene, walletCountry = "inbound", wallets[d.Wallet].homeCountry
		default:
			d.Scene = "domestic"
		}
	}
	switch d.Scene {
	case "inbound":
		d.Country = walletCountry
	case "outbound":
		d.Country = merchantCountry
	}
	if d.Scene != "inbound" {
		d.Wallet = ""
	}
	if d.Country == "CN" {
		return problem.Errorf("scene: the payment is %s, but its foreign country is CN; correct the scene or the country", d.Scene)
	}
	if d.Rail == "" {
		d.Rail = d.impliedRail()
	}
	return d.validate()
}

func (d *Dimensions) impliedRail() string {
	switch {
	case d.Scene != "domestic":
		return "cross_border"
	case d.Channel == "ecny" || d.Channel == "netsunion":
		return d.Channel
	}
	return otherKey
}

// validate checks the scene, the currency and the country.
func (d *Dimensions) validate() error {
	switch {
	case !risk.Scenes.Has(d.Scene):
		return problem.Errorf("scene: %q is not recognized; use %s", d.Scene, strings.Join(risk.Scenes.Words(), ", "))
	case !risk.IsCurrency(d.Currency) || !risk.Currencies.Has(d.Currency):
		return problem.Errorf("currency: %q is not known; use an ISO 4217 code, such as CNY", d.Currency)
	case d.Country != "" && (!risk.IsCountry(d.Country) || !risk.Countries.Has(d.Country)):
		return problem.Errorf("country: %q is not recognized; use an ISO 3166 code, such as TH", d.Country)
	}
	return nil
}

// replaceUnknown replaces unknown rails and channels with "other". This prevents an institution from
// injecting arbitrary text into a shared report. The payments are still counted. Any well-formed
// wallet name is kept, because new wallets can be registered at run time.
func (d *Dimensions) replaceUnknown() {
	if _, ok := railNames[d.Rail]; !ok {
		d.Rail = otherKey
	}
	if _, ok := scenarioByChannel[d.Channel]; !ok {
		d.Channel = otherKey
	}
	if d.Scene == "domestic" {
		d.Country = ""
	}
	if d.Scene != "inbound" {
		d.Wallet = ""
	}
	if d.Wallet != "" && !IsWalletName(d.Wallet) {
		d.Wallet = OtherWallet
	}
}

// scenario returns the payment scenario shown in the report; see scenarioByChannel.
func (d *Dimensions) scenario() string {
	if scenario, ok := scenarioByChannel[d.Channel]; ok {
		return scenario
	}
	return otherKey
}
