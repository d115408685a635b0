package history

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/risk/outcome"
)

// label is a row's cell in the column fraud or result. The zero value stands for an empty cell.
type label struct {
	result outcome.Result
	step   steps
	// isChargeback is set for a fraud that is only a chargeback, by its word or by its column's title.
	isChargeback bool
}

// labelReader reads the labels of one table.
type labelReader struct {
	columns       []listfile.Column
	fraud, result []int
	known         map[labelCell]label
}

type labelCell struct {
	column int
	text   string
}

// maxKnownLabels limits labelReader.known. A column has few spellings.
const maxKnownLabels = 1000

func newLabelReader(columns []listfile.Column) *labelReader {
	indexes := indexColumns(columns)
	return &labelReader{columns: columns, fraud: indexes[fieldFraud], result: indexes[fieldResult], known: map[labelCell]label{}}
}

// read returns the first label of a row. The column fraud comes before the column result.
func (r *labelReader) read(cells []string) (label, error) {
	for _, indexes := range [...][]int{r.fraud, r.result} {
		for _, i := range indexes {
			if cells[i] == "" {
				continue
			}
			if l, isKnown := r.known[labelCell{i, cells[i]}]; isKnown {
				return l, nil
			}
			l, err := parseLabel(r.columns[i], cells[i])
			if err == nil && len(r.known) < maxKnownLabels {
				r.known[labelCell{i, strings.Clone(cells[i])}] = l
			}
			return l, err
		}
	}
	return label{}, nil
}

var chargebackTitle = regexp.MustCompile(`(?i)charge.?.?back|cbk|dispute|拒付|退单`)

// parseLabel accepts yes and no only in the column fraud. In the column result, 1 may mean success.
func parseLabel(column listfile.Column, text string) (label, error) {
	if _, isYesOrNo := listfile.ParseYesNo(text); isYesOrNo && column.Field == fieldResult {
		return label{}, problem.Errorf("result: %.40q could mean success or fraud; add --column %s if the column marks frauds, or --column %s to leave it out",
			text, problem.Mapping{Title: column.Name, Field: "fraud"}, problem.Mapping{Title: column.Name, Field: "-"})
	}
	name := listfile.ParseLabel(text)
	if column.PaymentResult(text) == "unpaid" {
		name = "unpaid"
	}
	l := label{result: outcome.Parse(name), step: stepOf(name, text)}
	switch {
	case name == "refunded" || l.step == stepDispute && name == "" || l.step == stepWon:
		l.result = outcome.Approved
	case name == "unpaid":
		l.result = outcome.Declined
	case l.result == outcome.None:
		return label{}, problem.Errorf("fraud: %.40q is not recognized; use 1 or 0, or an outcome such as Chargeback, Settled or Refused", mask.Text(text))
	}
	l.isChargeback = l.result == outcome.ChargedBack || l.result.IsFraud() && chargebackTitle.MatchString(column.Name)
	return l, nil
}

// steps is a set of events in a payment's life. Some reports have a row for each.
type steps uint16

const (
	stepAuthorised steps = 1 << iota
	stepCaptured
	stepSettled
	stepRefunded
	stepFraud
	stepChargeback
	stepWon
	stepDispute // any further step of a dispute
	// stepBooking is a fraud that is booked with a negative amount. Its row is never a payment.
	stepBooking

	// paymentSteps come in this order. The other steps may come in any order.
	paymentSteps = stepAuthorised | stepCaptured | stepSettled
)

// stepOf returns the step of a label, given its canonical name and its text.
func stepOf(name, text string) steps {
	switch word := strings.ReplaceAll(risk.FoldWord(text), "_", ""); {
	case word == "authorised" || word == "authorized" || word == "approved":
		return stepAuthorised
	case word == "captured" || word == "sentforsettle":
		return stepCaptured
	case word == "secondchargeback" || listfile.IsOpenDispute(text):
		return stepDispute
	}
	return stepsByResult[name]
}

var stepsByResult = map[string]steps{"approved": stepSettled, "refunded": stepRefunded, "confirmed_fraud": stepFraud, "charged_back": stepChargeback, "dispute_won": stepWon}

// canFollow reports whether s is a further step of a payment that has had the earlier steps. A step that
// comes again begins a new payment, such as the next month of a subscription.
func (s steps) canFollow(earlier steps) bool {
	if s&paymentSteps != 0 {
		return earlier&paymentSteps != 0 && earlier&paymentSteps < s
	}
	return s == stepDispute || s == stepWon || s != 0 && earlier&s == 0
}

func parseOldDecision(text string) (scorecard.OldDecision, error) {
	if text == "" {
		return scorecard.NotKnown, nil
	}
	switch listfile.ParsePaymentResult(text) {
	case "approved", "refunded":
		return scorecard.Approved, nil
	case "declined", "unpaid":
		return scorecard.Declined, nil
	}
	return 0, problem.Errorf("old_decision: %.40q is not recognized; use approved or declined", mask.Text(text))
}

func parseScenario(text string) (uint8, error) {
	scenario, err := strconv.ParseUint(text, 10, 8)
	if err != nil {
		return 0, problem.Errorf("scenario: %.40q is not a number from 0 to 255", mask.Text(text))
	}
	return uint8(scenario), nil
}
