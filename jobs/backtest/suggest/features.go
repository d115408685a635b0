package suggest

import (
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// feature is a fact that a condition can read. It has either number or word.
type feature struct {
	fact    string
	meaning i18n.Text
	number  func(*simulation.Answer) int64
	word    func(*simulation.Answer) string
	isMoney bool
	isBool  bool         // its words are true and false
	subject string       // whose counter it is; empty for other facts
	own     *declaration // nil unless it is an own fact
}

// findFeatures returns the facts that the history has, and the names of the own facts that no rule can read.
func findFeatures(h *history.History) (features []*feature, unusedFacts []string) {
	features = paymentFeatures(h)
	for _, role := range []risk.Role{risk.RolePayer, risk.RolePayee} {
		if h.HasField(role.String()) {
			who := i18n.Pair(role.String(), rules.RoleInChinese(role))
			features = append(features, counterFeatures(h, who, func(f *rules.Facts) *rules.Velocity { return &f.ByRole[role].Moves })...)
		}
	}
	// The other kinds are those of the payer and the payee.
	for _, kind := range []risk.Kind{risk.KindCard, risk.KindDevice, risk.KindIP, risk.KindPhone, risk.KindEmail, risk.KindWallet} {
		if h.HasField(kind.String()) {
			who := i18n.Pair(kind.String(), kind.Chinese())
			features = append(features, counterFeatures(h, who, func(f *rules.Facts) *rules.Velocity { return &f.ByKind[kind].Moves })...)
		}
	}
	own, unusedFacts := ownFeatures(h)
	return append(features, own...), unusedFacts
}

func paymentFeatures(h *history.History) (features []*feature) {
	if !h.LacksZone && !h.LacksTimesOfDay {
		features = append(features, &feature{
			fact: "payment.hour", meaning: i18n.Textf("{suggested}the hour"),
			number: func(a *simulation.Answer) int64 {
				return int64(time.UnixMilli(a.Payment.At).UTC().Add(h.UTCOffset).Hour())
			},
		})
	}
	if h.HasField("amount") {
		features = append(features, &feature{
			fact: "payment.amount", meaning: i18n.Textf("{suggested}the amount"), isMoney: true,
			number: func(a *simulation.Answer) int64 { return a.Payment.Amount },
		})
	}
	addWord := func(field string, meaning i18n.Text, get func(*risk.Payment) string) {
		if h.HasField(field) {
			word := func(a *simulation.Answer) string { return get(&a.Facts.Payment) }
			features = append(features, &feature{fact: "payment." + field, meaning: meaning, word: word})
		}
	}
	addWord("currency", i18n.Textf("{suggested}the currency"), func(p *risk.Payment) string { return p.Currency })
	addWord("mcc", i18n.Textf("{suggested}the merchant category"), func(p *risk.Payment) string { return p.MCC })
	addWord("country", i18n.Textf("{suggested}the payee's country"), func(p *risk.Payment) string { return p.Country })
	addWord("payer_country", i18n.Textf("{suggested}the payer's country"), func(p *risk.Payment) string { return p.PayerCountry })
	addWord("channel", i18n.Textf("{suggested}the channel"), func(p *risk.Payment) string { return standardWord(risk.Channels, p.Channel) })
	addWord("scene", i18n.Textf("{suggested}the scene"), func(p *risk.Payment) string { return standardWord(risk.Scenes, p.Scene) })
	return features
}

func standardWord(vocabulary *risk.Vocabulary, word string) string {
	if standard, isKnown := vocabulary.Canonical(word); isKnown {
		return standard
	}
	return word
}

func counterFeatures(h *history.History, who i18n.Text, of func(*rules.Facts) *rules.Velocity) (features []*feature) {
	add := func(name string, meaning i18n.Text, get func(*rules.Velocity) int64) *feature {
		number := func(a *simulation.Answer) int64 { return get(of(a.Facts)) }
		f := &feature{fact: who.String() + "." + name, meaning: meaning, number: number, subject: who.String()}
		features = append(features, f)
		return f
	}
	for w, window := range rules.WindowNames {
		add("count_"+window, i18n.Textf("{suggested}the %s's earlier payments in %s", who, window), func(v *rules.Velocity) int64 { return v.Count[w] })
		add("parties_"+window, i18n.Textf("{suggested}the %s's counterparties in %s", who, window), func(v *rules.Velocity) int64 { return v.Parties[w] })
		if h.HasField("amount") {
			add("amount_"+window, i18n.Textf("{suggested}the %s's sum in %s", who, window), func(v *rules.Velocity) int64 { return v.Amount[w] }).isMoney = true
		}
	}
	if h.HasField("amount") {
		add("excess", i18n.Textf("{suggested}the excess over the %s's usual amount", who), func(v *rules.Velocity) int64 { return v.Excess })
	}
	return features
}
