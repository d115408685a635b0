package rules

import (
	"slices"
	"strings"
	"sync"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// vocabulary describes the valid values (words) of a string field, such as payment.currency.
type vocabulary struct {
	name        string            // such as "payment channel", for messages
	words       []string          // the most common first
	corrections map[string]string // maps common mistakes to the right word
	isValid     func(string) bool // validates a word; used if there are too many to list
	description string            // describes the form of a valid word, for messages
}

// vocabularies is keyed by the field's name in rules.
var vocabularies = map[string]*vocabulary{
	"payment.currency":      &currencies,
	"payment.country":       &countries,
	"payment.payer_country": &countries,
	"payment.mcc": {name: "merchant category code", description: `four digits, such as "5411"`,
		isValid: func(s string) bool { return len(s) == 4 && strings.Trim(s, "0123456789") == "" }},
	"payment.channel": {name: "payment channel",
		words: risk.Channels.Words(),
		corrections: map[string]string{"h5": "web", "online": "web", "website": "web", "browser": "web", "applet": "mini_program", "static": "qr_static",
			"dynamic": "qr_dynamic", "terminal": "pos", "dcep": "ecny", "digital yuan": "ecny", "bank transfer": "transfer", "小程序": "mini_program", "转账": "transfer",
			"付款码": "qr_dynamic", "快捷": "quick_pay", "代扣": "direct_debit"}},
	// The scene says whether a payment is domestic or crosses the border, and in which direction.
	"payment.scene": {name: "payment scene", words: risk.Scenes.Words(),
		corrections: map[string]string{"外包内用": "inbound", "内包外用": "outbound", "境内": "domestic", "local": "domestic"}},
	"payment.purpose": {name: "check purpose", words: []string{"onboarding", "transaction_screening", "aml", "investigation"},
		corrections: map[string]string{"screening": "transaction_screening", "transaction": "transaction_screening"}},
}

// currencies are the alphabetic codes of ISO 4217.
var currencies = vocabulary{name: "valid ISO 4217 currency code", description: `three capital letters, such as "CNY"`,
	corrections: map[string]string{"rmb": "CNY", "cnh": "CNY", "yuan": "CNY", "renminbi": "CNY", "156": "CNY", "¥": "CNY", "人民币": "CNY", "元": "CNY",
		"840": "USD", "us$": "USD", "$": "USD", "dollar": "USD", "978": "EUR", "€": "EUR", "euro": "EUR", "344": "HKD", "hk$": "HKD",
		"392": "JPY", "yen": "JPY", "826": "GBP", "ukp": "GBP", "stg": "GBP", "£": "GBP", "ntd": "TWD", "nt$": "TWD", "rur": "RUB"},
	words: risk.Currencies.Words()}

// countries are the alpha-2 codes of ISO 3166-1.
var countries = vocabulary{name: "valid ISO 3166 country code", description: `two capital letters, such as "CN"`,
	corrections: map[string]string{"uk": "GB", "chn": "CN", "china": "CN", "prc": "CN", "156": "CN", "中国": "CN", "usa": "US", "840": "US", "gbr": "GB",
		"hkg": "HK", "hong kong": "HK", "mac": "MO", "macau": "MO", "macao": "MO", "twn": "TW", "taiwan": "TW", "jpn": "JP", "japan": "JP",
		"kor": "KR", "tha": "TH", "thailand": "TH", "sgp": "SG", "singapore": "SG", "mys": "MY", "el": "GR", "vnm": "VN", "khm": "KH", "mmr": "MM",
		"phl": "PH", "idn": "ID", "rus": "RU", "deu": "DE", "fra": "FR", "aus": "AU", "can": "CA"},
	words: risk.Countries.Words()}

// merchantRiskCodes are the risk types of the Payment & Clearing Association of China.
var merchantRiskCodes = sync.OnceValue(func() []int64 {
	codes := []int64{99}
	for code := int64(1); code <= 47; code++ {
		if code != 16 {
			codes = append(codes, code)
		}
	}
	return codes
})

// personCodes are the risk types of persons.
var personCodes = sync.OnceValue(func() (codes []int64) {
	for _, t := range risk.PersonRiskTypes() {
		codes = append(codes, int64(t.Code))
	}
	return codes
})

func isRiskCode(code int64) bool {
	return slices.Contains(merchantRiskCodes(), code) || slices.Contains(personCodes(), code)
}

// knows reports whether word is valid. An empty word is valid, because the fields are optional.
func (v *vocabulary) knows(word string) bool {
	return word == "" || v.isValid != nil && v.isValid(word) || slices.Contains(v.words, word)
}

// suggest returns the end of a message: either the word that was probably meant, or a description
// of valid words.
func (v *vocabulary) suggest(word string) i18n.Text {
	folded := fuzzyMatchKey(word)
	correction := v.corrections[folded]
	limit := 1 // maximum edit distance; low, because short codes resemble each other
	if v.description == "" {
		limit = max(2, len(folded)/4)
	}
	for _, validWord := range v.words {
		edits := problem.EditDistance(folded, fuzzyMatchKey(validWord))
		if edits == 0 {
			correction = validWord
			break
		}
		if correction == "" && edits <= limit && len(validWord) > 2 {
			correction = validWord
		}
	}
	switch {
	case correction != "":
		return i18n.Textf(`write "%s"`, correction)
	case v.description != "":
		return i18n.Textf("write %s", i18n.Textf(v.description))
	}
	return i18n.Textf("use one of %s", strings.Join(v.words, ", "))
}

// fuzzyMatchKey removes the differences between spellings of one word: letter case, separators and
// the order of its parts.
func fuzzyMatchKey(word string) string {
	parts := strings.FieldsFunc(strings.ToLower(word), func(r rune) bool { return r == '_' || r == '-' || r == ' ' })
	slices.Sort(parts)
	return strings.Join(parts, " ")
}
