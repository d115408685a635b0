package config

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Words: custom values that your institution uses in payments, in addition to the documented
// values and ISO codes. You do not need to list values that appear in the active rules.
type Words struct {
	// Custom payment channels. Case is ignored.
	Channel []string `yaml:"channel"`
	// Custom values of `payment.scene`, the business scenario of a payment, such as domestic or
	// inbound. Case is ignored.
	Scene []string `yaml:"scene"`
	// Currency codes that are not in ISO 4217, such as for loyalty points. Each is three capital
	// letters.
	Currency []string `yaml:"currency"`
	// Country codes that are not in ISO 3166. Each is two capital letters.
	Country []string `yaml:"country"`
}

func (w *Words) validate() error {
	for _, setting := range []struct {
		key         string
		words       []string
		isValid     func(string) bool
		description string
	}{
		{"channel", w.Channel, isWord, "a word"}, {"scene", w.Scene, isWord, "a word"},
		{"currency", w.Currency, risk.IsCurrency, "three capital letters"}, {"country", w.Country, risk.IsCountry, "two capital letters"},
	} {
		for _, word := range setting.words {
			if !setting.isValid(word) {
				return problem.Errorf("words.%s: %q is not %s; write each value as it appears in your payments", setting.key, word, setting.description)
			}
		}
	}
	return nil
}

func isWord(text string) bool { return strings.TrimSpace(text) != "" && len(text) <= risk.MaxNameBytes }

// Contains reports whether a word is configured for the field "payment.channel" or "payment.scene".
func (w *Words) Contains(field, word string) bool {
	words := w.Channel
	if field == "payment.scene" {
		words = w.Scene
	}
	return slices.ContainsFunc(words, func(configured string) bool { return risk.SameWord(configured, word) })
}
