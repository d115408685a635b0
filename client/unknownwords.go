package client

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// recordUnknownWords counts the channels and scenes of a batch that the node did not know. Only the
// node can tell, because rules and its configuration add words. It says so in a reason.
func (run *checkRun) recordUnknownWords(b *batch) {
	for i := range b.questions {
		payment := b.questions[i].Payment
		for _, reason := range b.answers[b.answerIndex[i]].Response.GetReasons() {
			switch {
			case reason.Rule != "input":
			case strings.HasPrefix(reason.Text, "payment.channel: "):
				run.recordUnknownWord("channel", payment.GetChannel(), payment)
			case strings.HasPrefix(reason.Text, "payment.scene: "):
				run.recordUnknownWord("scene", payment.GetScene(), payment)
			}
		}
	}
}

func (run *checkRun) recordUnknownWord(field, word string, payment *apiv1.Payment) {
	title := field // the word may come from a flag
	if i := slices.IndexFunc(run.columns, func(c Column) bool { return c.Field == field }); i >= 0 {
		title = run.columns[i].Name
	}
	amount, currency := payment.GetAmount(), payment.GetCurrency()
	if decimal, err := risk.ParseAmount(payment.GetAmountDecimal(), currency); err == nil {
		amount = decimal
	}
	run.unknownWords.Add(title, word, 1, currency, amount)
}

func (run *checkRun) warnAboutUnknownWords() {
	if run.Warn == nil {
		return
	}
	const effect = "no rule knows these values; correct them, or leave the column out with --column NAME=-"
	for _, warning := range run.unknownWords.Describe(effect) {
		run.Warn(warning)
	}
}
