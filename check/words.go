package check

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// noRules is an empty program. It is used to detect unknown words when there is no rule set.
var noRules = &rules.Program{}

// addUnknownWords adds a reason for each unknown word in the payment. A word is the value of an
// enumerated field, such as the channel. It is unknown unless it is documented, used by a rule, or
// declared by the institution.
//
// An unknown word may be a misspelling that keeps a rule from matching. In that case, the reason carries
// the advice that the rule set prescribes for errors (on_error). Otherwise the reason is only a warning,
// so that an institution's custom words do not stop payments.
func (w *workspace) addUnknownWords(program *rules.Program) {
	decision := &w.decision
	w.dropAcceptedFieldValues(decision)
	affected := program.UnknownWordsEffect(&w.facts, decision)
	w.unknownWord = affected
	// If a rule stops too many payments, the brake replaces it with its previous version. Test
	// those previous versions too.
	for _, replacements := range w.programs.fallbacks {
		w.brakedDecision.Unknown = append(w.brakedDecision.Unknown[:0], decision.Unknown...)
		if other := replacements.UnknownWordsEffect(&w.facts, &w.brakedDecision); other.Advice > affected.Advice {
			affected = other
		}
		clear(w.brakedDecision.Unknown)
	}
	for _, unknown := range decision.Unknown {
		reason := unknownWordReason(unknown)
		if affected.Rule != nil {
			reason.Advice, reason.Code = affected.Advice, affected.SecretCode
			english, chinese := i18n.Both("; rule %q may apply to this payment", affected.Rule.ID)
			reason.Text += english
			reason.TextZH += chinese
		}
		w.addReason(reason)
		if !w.isRecheck { // a recheck must not count the field again
			w.checker.config.Noted(unknown.Field) // counts the field in the metrics
		}
	}
	clear(decision.Unknown) // release the strings of the caller's query
}

// dropAcceptedFieldValues removes the words that the institution has declared. If [Checker.Brake]
// has reverted any rules, it also removes the words used by the previous rule set.
func (w *workspace) dropAcceptedFieldValues(decision *rules.Decision) {
	isDeclared, former := w.checker.config.Known, w.view.rules.formerProgram
	decision.Unknown = slices.DeleteFunc(decision.Unknown, func(unknown rules.UnknownWord) bool {
		mentionsIt := func(p *rules.Program) bool { return p.MentionsWord(unknown) }
		return isDeclared != nil && isDeclared(unknown.Field, unknown.Word) || w.programs.brakeFallback != nil && mentionsIt(former) ||
			slices.ContainsFunc(w.programs.fallbacks, mentionsIt)
	})
}

func unknownWordReason(unknown rules.UnknownWord) risk.Reason {
	words := risk.Channels
	if unknown.Field == "payment.scene" {
		words = risk.Scenes
	}
	documented := strings.Join(words.Words(), ", ")
	_, key, _ := strings.Cut(unknown.Field, ".")
	english, chinese := i18n.Both("%s: %.64q is not a standard value and no rule uses it; use one of %s, or add it to words.%s in node.yaml",
		unknown.Field, unknown.Word, documented, key)
	return risk.Reason{Rule: risk.ReasonInput, Advice: risk.Allow, Subject: noSubject, Text: english, TextZH: chinese}
}
