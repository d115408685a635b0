package mask

import (
	"regexp"
	"strings"

	"github.com/risknet/risknet/risk"
)

// labelEnd matches the words and punctuation between a label and its number.
const labelEnd = `(?:` + labelFiller + `|[-_/,，\[【"“]|\bid\b)*$`

var (
	referenceLabel = regexp.MustCompile(`(?i)` + labels + labelEnd)
	// These words are too common to be labels, unless the number is valid and of their kind.
	weakLabels = map[risk.Kind]*regexp.Regexp{
		risk.KindCard:   regexp.MustCompile(`(?i)(?:卡|card|\bpan)` + labelEnd),
		risk.KindPerson: regexp.MustCompile(`(?i)(?:证|\bid)` + labelEnd),
	}
	listSeparator = regexp.MustCompile(`^[\s,，、;；/和及]+$`)
)

// Reference masks a case or document number. Its digits may merely look like a personal number, so
// Reference masks only a number that is the whole text, or that is labelled as a card, account, phone
// or ID, as in 卡号6225…. A label also applies to a list of numbers of one kind.
func Reference(text string) string {
	if masked := IfPersonalNumber(text); masked != text {
		return masked
	}
	var labelled []Match
	var previous Match
	for _, m := range Find(text) {
		before := strings.Map(fold, text[previous.To:m.From])
		continuesList := len(labelled) > 0 && labelled[len(labelled)-1] == previous && m.Kind == previous.Kind && listSeparator.MatchString(before)
		if continuesList || endsWithLabel(before, m.Kind) {
			labelled = append(labelled, m)
		}
		previous = m
	}
	return maskMatches(text, labelled)
}

func endsWithLabel(text string, kind risk.Kind) bool {
	weakLabel := weakLabels[kind]
	return referenceLabel.MatchString(text) || weakLabel != nil && weakLabel.MatchString(text)
}
