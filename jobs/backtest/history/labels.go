package history

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/risk/outcome"
)

// label is a row's cell in the column fraud or result. The zero value stands for an empty cell.
type label struct {
	result outcome.Result
	step   listfile.Steps
	// isChargeback is set for a fraud that is only a chargeback, by its word or by its column's title.
	isChargeback bool
}

// labelReader reads the labels of one table.
type labelReader struct {
	columns                      []listfile.Column
	fraud, result, status, types []int
	known                        map[labelCell]label
}

type labelCell struct {
	column int
	text   string
}

// maxKnownLabels limits labelReader.known. A column has few spellings.
const maxKnownLabels = 1000

func newLabelReader(columns []listfile.Column) *labelReader {
	indexes := indexColumns(columns)
	return &labelReader{
		columns: columns, fraud: indexes[fieldFraud], result: indexes[fieldResult], status: indexes[listfile.RowStatus],
		types: slices.Concat(indexes[listfile.TransactionType], indexes[listfile.BusinessType]), known: map[labelCell]label{},
	}
}

// read returns the first label of a row. The column fraud comes before the column result.
func (r *labelReader) read(cells []string) (label, error) {
	l, err := r.readFirst(cells, r.fraud)
	if l == (label{}) && err == nil {
		return r.readFirst(cells, r.result)
	}
	return l, err
}

// readStatus returns what the column status says. An unknown word counts as paid, as with "check --file --history".
func (r *labelReader) readStatus(cells []string) label {
	for _, i := range r.types {
		if listfile.IsChargebackType(r.columns[i], cells[i]) {
			return label{result: outcome.ChargedBack, step: listfile.StepChargeback, isChargeback: true}
		}
	}
	text := firstFilled(cells, r.status)
	if _, isYesOrNo := listfile.ParseYesNo(text); isYesOrNo {
		return label{}
	}
	l, err := r.readFirst(cells, r.status)
	if err != nil && listfile.IsOpenState(text) {
		l.result = outcome.Declined
	}
	return l
}

func (r *labelReader) readFirst(cells []string, indexes []int) (label, error) {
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
	l := label{result: outcome.Parse(name), step: listfile.StepOf(name, text)}
	switch {
	case name == "refunded" || l.step == listfile.StepDispute && name == "" || l.step == listfile.StepWon:
		l.result = outcome.Approved
	case listfile.IsReversal(text):
		l.result = outcome.Reversed
	case name == "unpaid":
		l.result = outcome.Declined
	case l.result == outcome.None:
		return label{}, problem.Errorf("fraud: %.40q is not recognized; use 1 or 0, or an outcome such as Chargeback, Settled or Refused", mask.Text(text))
	}
	l.isChargeback = l.result == outcome.ChargedBack || l.result.IsFraud() && chargebackTitle.MatchString(column.Name)
	return l, nil
}

// parseOldDecision also returns the result of the authorization.
func parseOldDecision(text string) (scorecard.OldDecision, outcome.Result, error) {
	switch name := listfile.ParsePaymentResult(text); {
	case text == "":
		return scorecard.NotKnown, outcome.None, nil
	case listfile.IsReversal(text):
		return scorecard.Declined, outcome.Reversed, nil
	case name == "approved", name == "refunded":
		return scorecard.Approved, outcome.None, nil
	case name == "declined", name == "unpaid":
		return scorecard.Declined, outcome.Declined, nil
	}
	return 0, 0, problem.Errorf("old_decision: %.40q is not recognized; use approved or declined", mask.Text(text))
}

func parseScenario(text string) (uint8, error) {
	scenario, err := strconv.ParseUint(text, 10, 8)
	if err != nil {
		return 0, problem.Errorf("scenario: %.40q is not a number from 0 to 255", mask.Text(text))
	}
	return uint8(scenario), nil
}
