package suggest

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
)

// setFile is a rule set as its file has it.
type setFile struct {
	Name      string              `yaml:"name"`
	UTCOffset string              `yaml:"utc_offset,omitempty"`
	OnError   map[string]string   `yaml:"on_error,flow"`
	Facts     map[string]factFile `yaml:"facts,omitempty"`
	Rules     []ruleFile          `yaml:"rules"`
}

type factFile struct {
	Type    any       `yaml:"type,flow"`
	Default yaml.Node `yaml:"default"`
	Meaning bothTexts `yaml:"meaning,flow"`
}

type ruleFile struct {
	ID           string    `yaml:"id"`
	Phase        []string  `yaml:"phase,flow"`
	When         string    `yaml:"when"`
	Advice       string    `yaml:"advice"`
	Mode         string    `yaml:"mode"`
	Reason       bothTexts `yaml:"reason"`
	PublicReason bothTexts `yaml:"public_reason"`
}

type bothTexts struct {
	English string `yaml:"en"`
	Chinese string `yaml:"zh"`
}

func inBoth(text i18n.Text) bothTexts { return bothTexts{text.String(), text.Chinese()} }

func newSetFile() *setFile {
	return &setFile{
		Name: "suggested", OnError: map[string]string{"pre": "step_up", "in": "step_up", "post": "observe"},
		Facts: map[string]factFile{}, Rules: []ruleFile{},
	}
}

func ruleID(index int) string { return "suggested-" + strconv.Itoa(index+1) }

func (s *setFile) addRule(when string, reason i18n.Text) {
	s.Rules = append(s.Rules, ruleFile{
		ID: ruleID(len(s.Rules)), Phase: []string{"pre", "in"}, When: when, Advice: "step_up", Mode: "shadow",
		Reason: inBoth(reason), PublicReason: inBoth(i18n.Textf("{suggested}We needed to verify your identity.")),
	})
}

func (s *setFile) encode() ([]byte, error) {
	var text bytes.Buffer
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	if err := encoder.Encode(s); err != nil {
		return nil, err
	}
	err := encoder.Close()
	return text.Bytes(), err
}

// writeReaderOfCounters returns a set that makes a node collect the counters among the features.
func writeReaderOfCounters(features []*feature) ([]byte, error) {
	set := newSetFile()
	for _, f := range features {
		if f.subject != "" {
			set.addRule(f.fact+" == -123456789", f.meaning)
		}
	}
	return set.encode()
}

// writeSet returns an own set in shadow, which declares the own facts that it reads.
func writeSet(h *history.History, found []rule) ([]byte, error) {
	set := newSetFile()
	set.UTCOffset = time.Time{}.In(time.FixedZone("", int(h.UTCOffset.Seconds()))).Format("-07:00")
	currency := onlyCurrency(h)
	for _, r := range found {
		var parts i18n.List
		for _, c := range r {
			parts = append(parts, c.describe(currency))
			if c.own != nil {
				set.Facts[c.own.name] = c.own.file()
			}
		}
		set.addRule(r.when(), i18n.Textf("{suggested}Like earlier frauds: %s.", parts))
	}
	return set.encode()
}

func (d *declaration) file() factFile {
	return factFile{
		Type: d.factType, Default: yaml.Node{Kind: yaml.ScalarNode, Value: d.defaultValue},
		Meaning: inBoth(i18n.Textf("{suggested}The column %s of our payments", d.name)),
	}
}

var operators = map[comparison]string{atLeast: ">=", below: "<", equals: "==", differs: "!="}

func (r rule) when() string {
	var parts []string
	for _, c := range r {
		parts = append(parts, fmt.Sprint(c.fact, " ", operators[c.comparison], " ", c.value()))
	}
	return strings.Join(parts, " && ")
}

func (c condition) value() string {
	switch {
	case c.number != nil:
		return strconv.FormatInt(c.thresholds[c.index], 10)
	case c.isBool:
		return c.words[c.index]
	}
	return strconv.Quote(c.words[c.index])
}

var signs = map[comparison]string{atLeast: "≥", below: "<", equals: "=", differs: "≠"}

// onlyCurrency returns the currency of all payments, or "" if they have several.
func onlyCurrency(h *history.History) (currency string) {
	for i := range h.Payments {
		next := h.Currency(&h.Payments[i])
		if i > 0 && next != currency {
			return ""
		}
		currency = next
	}
	return currency
}

// describe writes an amount as money if the currency is known. Otherwise the threshold applies to any currency.
func (c condition) describe(currency string) i18n.Text {
	if _, hasDecimals := risk.Decimals(currency); c.isMoney && hasDecimals {
		return i18n.Textf("{suggested}%s %s %s", c.meaning, signs[c.comparison], partner.Amount(c.thresholds[c.index], currency))
	}
	if c.isMoney {
		return i18n.Textf("{suggested}%s %s %s minor units", c.meaning, signs[c.comparison], i18n.Number(c.thresholds[c.index]))
	}
	return i18n.Textf("{suggested}%s %s %s", c.meaning, signs[c.comparison], strings.Trim(c.value(), `"`))
}
