package web

import (
	"cmp"
	"strings"

	"github.com/risknet/risknet/client/listfile"
)

// UndeliveredReason explains why the latest message about a hold or warning has not reached the
// partner yet.
func (l Locale) UndeliveredReason(message interface {
	GetWaits() string // returns the reason that the message is still waiting
	GetWaitsInChinese() string
}) string {
	if !l.Chinese {
		return message.GetWaits()
	}
	return cmp.Or(message.GetWaitsInChinese(), message.GetWaits())
}

// explainPlainErrors translates errors that came without Chinese, as those of outcomes do. text has one error
// per line. Lines without a translation are dropped.
func (l Locale) explainPlainErrors(text string) string {
	var hints []string
	for line := range strings.SplitSeq(text, "\n") {
		if hint := l.explainPlainError(line); hint != "" {
			hints = append(hints, hint)
		}
	}
	return strings.Join(hints, "；")
}

func (l Locale) explainPlainError(line string) string {
	if translated := l.Translate(line); translated != line {
		return translated
	}
	field, fault, _ := strings.Cut(line, ": ")
	field = cmp.Or(listfile.FieldName(field).Chinese(), field)
	switch { // these errors quote a value, so the catalog cannot have their whole text
	case strings.Contains(fault, "is not known"):
		return l.Translate("%s: the value is not recognized; check it", field)
	case strings.Contains(fault, "is not a time"):
		return l.Translate("%s: enter a time in the past, such as 2026-01-31 12:00", field)
	}
	return ""
}
