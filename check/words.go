package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// noRules is an empty program. It is used to detect unknown words when there is no rule set.
var noRules = &rules.Program{}

// addUnknownWords adds a reason for each unknown word in the payment. A word is the value of an
// enumerated field, such as the channel. It is unknown unless it is documented, used by a rule, or
// declared by the institution.
//
// If a rule might have matched had the word been a documented one, the reason carries the rule
// set's on_error advice. Otherwise the reason is only a warning, so that an institution's custom
// words do not stop payments.
func (w *work) addUnknownWords(program *rules.Program) {
	decision := &w.decision
	w.dropKnownWords(decision)
	matchingRule, advice := program.RuleMissedBySpelling(&w.facts, decision), w.errorAdvice()
	w.missedRule = matchingRule
	if replacements := w.period.replacements; replacements != nil {
		w.brakedDecision.Unknown = append(w.brakedDecision.Unknown[:0], decision.Unknown...)
		if r, onError := replacements.RuleMissedBySpelling(&w.facts, &w.brakedDecision), replacements.OnError(w.phase); r != nil && (matchingRule == nil || onError > advice) {
			matchingRule, advice = r, onError
		}
		clear(w.brakedDecision.Unknown)
	}
	for _, unknown := range decision.Unknown {
		reason := unknownWordReason(unknown)
		if matchingRule != nil {
			reason.Advice = advice
			reason.Text += fmt.Sprintf("; rule %q may apply to this payment", matchingRule.ID)
			reason.TextZH += fmt.Sprintf("；规则 %q 可能适用于本交易", matchingRule.ID)
		}
		w.addReason(reason)
		if !w.wasAnswered {
			w.checker.config.Noted(unknown.Field)
		}
	}
	clear(decision.Unknown) // release the strings of the caller's query
}

// dropKnownWords removes the words that the institution has declared. While [Checker.Brake] has
// reverted any rules to the previous rule set, it also removes the words that this set uses.
func (w *work) dropKnownWords(decision *rules.Decision) {
	isDeclared, former := w.checker.config.Known, w.view.rules.formerProgram
	decision.Unknown = slices.DeleteFunc(decision.Unknown, func(unknown rules.UnknownWord) bool {
		return isDeclared != nil && isDeclared(unknown.Field, unknown.Word) || w.period.replacements != nil && former.MentionsWord(unknown)
	})
}

func unknownWordReason(unknown rules.UnknownWord) risk.Reason {
	words := risk.Channels
	if unknown.Field == "payment.scene" {
		words = risk.Scenes
	}
	documented := strings.Join(words.Words(), ", ")
	_, key, _ := strings.Cut(unknown.Field, ".")
	return risk.Reason{Rule: risk.ReasonInput, Advice: risk.Allow, Subject: noSubject,
		Text: fmt.Sprintf("%s: %.64q is neither documented nor used by a rule; use one of %s, or add it to words.%s in node.yaml",
			unknown.Field, unknown.Word, documented, key),
		TextZH: fmt.Sprintf("%s：%.64q 既未列入文档，也未被任何规则使用；请使用 %s，或在 node.yaml 的 words.%s 中声明", unknown.Field, unknown.Word, documented, key)}
}
