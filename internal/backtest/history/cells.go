package history

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/internal/payment/outcome"
	"github.com/risknet/risknet/internal/payment/scorecard"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// results has the words that listfile.ParsePaymentResult lacks, and what they stand for.
var results = indexWords(map[string]string{
	"confirmed_fraud": "1 1.0 true t yes y wahr vrai 是 真 notification_of_fraud",
	"charged_back":    "second_chargeback",
	"confirmed_good":  "0 0.0 false f no n falsch faux 否 假 legit normal non_fraud nonfraud no_fraud 正常",
	"approved":        "authorised authorized accept accepted allow allowed pass captured sent_for_settle settled_externally refunded_externally chargeback_reversed 放行",
	"declined":        "deny denied reject block blocked error expired 拦截",
})

func indexWords(wordsByResult map[string]string) map[string]string {
	index := map[string]string{}
	for result, words := range wordsByResult {
		for word := range strings.FieldsSeq(words) {
			index[squeeze(word)] = result
		}
	}
	return index
}

// squeeze makes SentForSettle and sent_for_settle the same word.
func squeeze(word string) string { return strings.ReplaceAll(risk.FoldWord(word), "_", "") }

func resultOf(text string) string {
	if result, isKnown := results[text]; isKnown {
		return result
	}
	if result, isKnown := results[squeeze(text)]; isKnown {
		return result
	}
	return listfile.ParsePaymentResult(text)
}

// parseLabel reads whether a payment was a fraud, or how it ended. isFinding is false for the result of an
// authorization, which a later finding replaces.
func parseLabel(text string) (label scorecard.Label, isFinding bool, err error) {
	name := resultOf(text)
	result := outcome.Parse(name)
	switch name {
	case "refunded":
		result = outcome.Approved
	case "unpaid":
		result = outcome.Declined
	}
	if result != outcome.None {
		return scorecard.LabelOf(result), result.IsFinding(), nil
	}
	return 0, false, problem.Errorf("fraud: %.40q is not known; write 1 or 0, or an outcome such as Chargeback, Settled or Refused", mask.Text(text))
}

var chargebackTitle = regexp.MustCompile(`(?i)charge.?.?back|cbk|dispute|拒付|退单`)

// isChargeback reports whether a fraud's label, or else the title of its column, means a chargeback. A fraud
// without a label may be one too.
func isChargeback(label string, columns []listfile.Column) bool {
	if label == "" || resultOf(label) == outcome.ChargedBack.String() {
		return true
	}
	return slices.ContainsFunc(columns, func(c listfile.Column) bool {
		return c.Field == fieldFraud && chargebackTitle.MatchString(c.Name)
	})
}

func parseOldDecision(text string) (scorecard.OldDecision, error) {
	if text == "" {
		return scorecard.NotKnown, nil
	}
	switch resultOf(text) {
	case "approved":
		return scorecard.Approved, nil
	case "declined":
		return scorecard.Declined, nil
	}
	return 0, problem.Errorf("old_decision: %.40q is not known; write approved or declined", mask.Text(text))
}

func parseScenario(text string) (uint8, error) {
	scenario, err := strconv.ParseUint(text, 10, 8)
	if err != nil {
		return 0, problem.Errorf("scenario: %.40q is not a number from 0 to 255", mask.Text(text))
	}
	return uint8(scenario), nil
}

// secondsWithFraction matches a Unix time such as 1527017753.25.
var secondsWithFraction = regexp.MustCompile(`^[0-9]{10}\.[0-9]+$`)

// parseTime returns the zero span for an empty cell.
func parseTime(field, text string, zone *time.Location) (listfile.Span, error) {
	span, err := listfile.ParseSpan(text, zone)
	if err == nil {
		return span, nil
	}
	if !secondsWithFraction.MatchString(text) {
		_, maskedErr := listfile.ParseSpan(mask.Text(text), zone) // the column may be one of cards
		return span, listfile.AddFieldName(field, cmp.Or(maskedErr, err))
	}
	seconds, err := strconv.ParseFloat(text, 64)
	millis := int64(math.Round(1000 * seconds))
	return listfile.Span{First: millis, Last: millis}, err
}

// reportedAt returns the time from which a report may act. With only a date, that is the end of the
// day, so that it cannot act before it was made.
func reportedAt(span listfile.Span) int64 {
	if span.IsDay {
		return span.Last
	}
	return span.First
}
