package payments

import (
	"cmp"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// listingNote returns the reporter's note, in the user's language if possible. Without a note, it describes the
// list and the level in words. It keeps the node's numbers only for a risk code that has no name.
func listingNote(l web.Locale, r *apiv1.AnswerReason) string {
	list, _ := risk.ParseList(r.List)
	item := risk.Item{List: list, Level: risk.Level(r.Level), Code: uint16(r.Code)}
	preferred := l.Localize(r.Text, r.TextZH)
	if web.ContainsChinese(r.Text) {
		preferred = r.Text
	}
	for _, text := range []string{preferred, r.Text} {
		if text != "" && !risk.IsDefaultListingText(text, item) {
			return text
		}
	}
	if _, hasName := risk.RiskTypeOf(item.Code); !hasName {
		return preferred
	}
	return cmp.Or(DescribeList(l, r.List, r.Level), preferred)
}

var (
	listPhrases = map[string]web.Phrase{
		"black": web.Phrase("On the blacklist, with %s."),
		"hint":  web.Phrase("On the hint list, with %s."),
		"watch": web.Phrase("On the watch list, with %s."),
	}
	levelPhrases = map[uint32]web.Phrase{
		1: web.Phrase("the highest risk level"),
		2: web.Phrase("a medium risk level"),
		3: web.Phrase("the lowest risk level"),
	}
)

// DescribeList returns a sentence with a listing's list and risk level, or "" if either is unknown.
func DescribeList(l web.Locale, list string, level uint32) string {
	if listPhrases[list] == "" || levelPhrases[level] == "" {
		return ""
	}
	return l.Translate(string(listPhrases[list]), l.Translate(string(levelPhrases[level])))
}
