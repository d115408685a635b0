package client

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk/mask"
	paymentoutcome "github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// RowsAre says how a [Checker] takes the payments of a file.
type RowsAre int

const (
	// RowsByResult are history if they have a final result, or have none and are over a day old.
	RowsByResult RowsAre = iota
	// RowsAreHistory count as what has happened to them, and as paid without a result.
	RowsAreHistory
	// RowsArePending count by their advice, as payments that are still to be made.
	RowsArePending
)

const (
	fieldOldDecision = "old_decision"
	fieldReported    = "reported"
)

// resultFields are the columns that say what has happened to a payment.
var resultFields = []listfile.Field{
	{Name: listfile.RowStatus, Titles: "result payment_status trade_state trade_status transaction_status order_status 状态 交易状态 支付状态 订单状态"},
	{Name: fieldOldDecision},
	{Name: listfile.FraudMark, Titles: "fraud isfraud 是否欺诈 欺诈 欺诈标签 欺诈标记 欺诈标志"},
	{Name: fieldReported, Titles: "reported_at"},
}

func isResultField(field string) bool {
	return slices.ContainsFunc(resultFields, func(f listfile.Field) bool { return f.Name == field })
}

// rowResult is what a row says about its payment.
type rowResult struct {
	authorization, finding paymentoutcome.Result
	step                   listfile.Steps
	unclear                string // an open or unknown status
	isOpen                 bool
	reportedAt             int64
}

func readResult(columns []Column, row *Row) (r rowResult, err error) {
	for i, c := range columns {
		switch text := row.Cells[i]; {
		case text == "":
		case c.Field == fieldReported:
			if r.reportedAt, err = parseLocalTime(text); err != nil {
				return r, listfile.AddFieldName(fieldReported, err)
			}
		case c.Field == listfile.FraudMark:
			r.add(listfile.ParseLabel(text), text)
		case c.Field == listfile.RowStatus || c.Field == fieldOldDecision:
			r.add(c.PaymentResult(text), text)
		case listfile.IsChargebackType(c, text):
			r.add(paymentoutcome.ChargedBack.String(), text)
		}
	}
	if r.reportedAt != 0 && r.finding == paymentoutcome.None && r.authorization != paymentoutcome.Declined { // only a fraud is reported
		r.finding = paymentoutcome.ChargedBack
	}
	return r, nil
}

// add notes a cell, given the canonical name of its result. A failure outweighs an approval in another column.
func (r *rowResult) add(name, text string) {
	step, result := listfile.StepOf(name, text), paymentoutcome.Parse(name)
	switch r.step = max(r.step, step); {
	case listfile.IsReversal(text):
		r.authorization = paymentoutcome.Reversed
	case (name == "unpaid" || name == "") && listfile.IsOpenState(text):
		r.unclear, r.isOpen = text, true
	case name == "unpaid", result == paymentoutcome.Declined:
		r.authorization = max(r.authorization, paymentoutcome.Declined)
	case result == paymentoutcome.ConfirmedGood: // most exports mark every other payment so
		r.finding = cmp.Or(r.finding, result)
	case result.IsFinding():
		r.finding = result
	case result == paymentoutcome.Approved, step != 0:
		r.authorization = max(r.authorization, paymentoutcome.Approved)
	default:
		r.unclear = text
	}
}

// takesMoneyBack reports whether the row may be booked with a minus.
func (r *rowResult) takesMoneyBack() bool {
	return r.authorization == paymentoutcome.Reversed || r.finding == paymentoutcome.ChargedBack
}

// hasFinding reports whether the row has a finding to record.
func (r *rowResult) hasFinding() bool {
	return r.finding != paymentoutcome.None && r.finding != paymentoutcome.ConfirmedGood
}

// history returns the value for [apiv1.CheckRequest.History].
func (r *rowResult) history(taken RowsAre, isOld bool) (string, error) {
	switch {
	case taken == RowsArePending:
		return "", nil
	case r.authorization != paymentoutcome.None && (r.unclear == "" || r.authorization != paymentoutcome.Approved):
		return r.authorization.String(), nil
	case r.finding.IsDisputeStep():
		return paymentoutcome.Approved.String(), nil
	case taken == RowsAreHistory && r.isOpen:
		return paymentoutcome.Declined.String(), nil
	case taken == RowsAreHistory, r.unclear == "" && (isOld || r.finding != paymentoutcome.None):
		return apiv1.PaidHistory, nil
	case !isOld:
		return "", nil
	}
	return "", problem.Errorf("status: %.40q is not a final result, and the payment is over a day old; correct it, or %s", mask.Text(r.unclear),
		problem.Remedy("add --history to count an open order as unpaid and any other as paid, or --pending if the payments are still to be made", "remove the row"))
}

// paymentSteps finds the rows that are further steps of a payment, such as its settlement or its chargeback.
type paymentSteps struct {
	seed  maphash.Seed
	first map[uint64]stepRow   // by transaction id, amount and parties
	more  map[uint64][]stepRow // the keys that have several rows, each in the order of time
}

type stepRow struct {
	at   int64
	step listfile.Steps
}

// add notes a row, unless it is known. It returns the time of the row's payment.
func (s *paymentSteps) add(columns []Column, row *Row, step listfile.Steps) (paidAt int64) {
	key, at := s.read(columns, row)
	if at == 0 {
		return 0
	}
	next := stepRow{at, step}
	first, isKnown := s.first[key]
	if !isKnown || first == next && s.more[key] == nil {
		s.first[key] = next
		return at
	}
	rows := s.more[key]
	if rows == nil {
		rows = []stepRow{first}
	}
	i, isKnown := slices.BinarySearchFunc(rows, next, func(a, b stepRow) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.step, b.step)) })
	if !isKnown {
		rows = slices.Insert(rows, i, next)
	}
	s.more[key] = rows
	const maxSteps = 64 // keeps the cost linear if many rows share an id
	paid, isStep := rows[max(0, i-maxSteps)], false
	for _, r := range rows[max(0, i-maxSteps)+1 : i+1] {
		if isStep = r.step.CanFollow(paid.step); !isStep && r.at-paid.at > payment.RepeatWindowMillis {
			paid = r
		}
		paid.step |= r.step
	}
	if !isStep { // a new payment, or a retry that the node recognizes
		return at
	}
	return paid.at
}

// read returns 0 for the time of a row that lacks one, or a transaction id.
func (s *paymentSteps) read(columns []Column, row *Row) (key uint64, at int64) {
	if s.first == nil {
		s.seed, s.first, s.more = maphash.MakeSeed(), map[uint64]stepRow{}, map[uint64][]stepRow{}
	}
	hasID := false
	for i, c := range columns {
		switch text := row.Cells[i]; {
		case c.Field == "time":
			at, _ = parseLocalTime(text) // the row's question reports an error
		case c.Field == "transaction_id", strings.HasPrefix(c.Field, "amount"), isPayeeColumn(c), c.Field == "payer.card", c.Field == "payer.account":
			key, hasID = key*31+maphash.String(s.seed, strings.TrimPrefix(text, "-")), hasID || c.Field == "transaction_id" && text != ""
		}
	}
	if !hasID {
		return 0, 0
	}
	return key, at
}
