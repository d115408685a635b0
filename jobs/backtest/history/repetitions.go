package history

import (
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"slices"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/risk/token"
)

// Exports overlap, and contain rows for retries, for phases, and for later chargebacks. Package payment
// decides which rows belong together. Rows without a transaction id are never merged, because their
// times may be only dates.

type (
	rowCheck = payment.Check[*Payment]
	rowGroup = payment.Payment[*Payment]
)

// removed is the time of a row that was merged into another.
const removed = -1

// mergeRepetitions merges the rows of each payment and refund, and adds what it did to the remarks.
func (h *History) mergeRepetitions(remarks *Remarks) {
	before, refunds := len(h.Payments)+len(h.Refunds), len(h.Refunds)
	h.Payments = h.withoutRepetitions(h.Payments, h.mergePayments)
	if len(h.Refunds) > refunds {
		remarks.Refunds += len(h.Refunds) - refunds
		slices.SortFunc(h.Refunds, h.compare)
	}
	h.Refunds = h.withoutRepetitions(h.Refunds, mergeRefunds)
	slices.SortStableFunc(h.Declines, h.compare)
	remarks.Repetitions = before - len(h.Payments) - len(h.Refunds)

	withBookings := len(h.Payments)
	h.Payments = slices.DeleteFunc(h.Payments, func(p Payment) bool { return p.steps == listfile.StepBooking })
	remarks.UnmatchedOutcomes += withBookings - len(h.Payments)
}

// withoutRepetitions calls merge for each transaction id that an institution uses in several rows.
func (h *History) withoutRepetitions(payments []Payment, merge func([]*rowCheck)) []Payment {
	type hashedRow struct {
		hash  uint64
		index int
	}
	var rows []hashedRow
	seed := maphash.MakeSeed()
	for i := range payments {
		if p := &payments[i]; p.idLength > 0 {
			rows = append(rows, hashedRow{maphash.String(seed, h.TransactionID(p)) + uint64(p.Institution), i})
		}
	}
	slices.SortFunc(rows, func(a, b hashedRow) int { return cmp.Or(cmp.Compare(a.hash, b.hash), a.index-b.index) })
	var checks []*rowCheck
	for i, row := range rows {
		isLast := i+1 == len(rows) || rows[i+1].hash != row.hash
		if isLast && len(checks) == 0 {
			continue
		}
		checks = append(checks, h.checkOf(&payments[row.index]))
		if isLast {
			merge(checks)
			checks = checks[:0]
		}
	}
	return slices.DeleteFunc(payments, func(p Payment) bool { return p.At == removed })
}

// checkOf omits the row's result. Exports repeat it in each row of a payment, so an approval does not
// mean that the next row is a new payment.
func (h *History) checkOf(p *Payment) *rowCheck {
	c := &rowCheck{Source: p, Currency: h.Currency(p), Amount: p.Amount, AtMs: p.At, Phase: h.details[p.details].Phase}
	if id := h.TransactionID(p); !token.IsMissingNumber(id) {
		c.TransactionID = id
	}
	h.Parties(p, func(role risk.Role, id ID) {
		kind := h.Identifiers[id].Lookup.Kind
		hash := binary.BigEndian.Uint64(h.tokenOf(id))
		c.Parties = append(c.Parties, payment.Identifier{Hash: hash, Role: payment.RoleOf(role, kind), Kind: kind})
	})
	return c
}

// mergeRefunds groups refunds as if they were payments, because the refunded payment may be missing.
func mergeRefunds(checks []*rowCheck) {
	for _, c := range checks {
		c.Phase = risk.PhaseIn
	}
	for _, group := range payment.Group(checks) {
		for i, repeat := range group.Checks[1:] {
			if repeat.AtMs == group.Checks[i].AtMs { // an order may have several equal refunds
				repeat.Source.At = removed
			}
		}
	}
}

// charge holds the fields that a later step repeats from its payment.
type charge struct {
	payer    payment.Identifier
	payee    ID
	currency string
	amount   int64
}

// mergePayments merges rows with one transaction id. A row that repeats a payment after more than a day is
// a new payment, unless it is a further step, such as the settlement or a report of fraud.
func (h *History) mergePayments(checks []*rowCheck) {
	slices.SortStableFunc(checks, func(a, b *rowCheck) int {
		return cmp.Or(cmp.Compare(a.AtMs, b.AtMs), cmp.Compare(a.Phase, b.Phase))
	})
	checks = h.attachLaterEvents(checks)
	groups := payment.GroupAll(checks)
	if addApprovals(groups) {
		groups = payment.GroupAll(checks)
	}
	newest := map[charge]*Payment{}
	for _, group := range groups {
		firstStep := group.First().Source.steps
		p := h.mergeGroup(group)
		key := charge{group.Payer(), p.Payee, h.Currency(p), p.Amount}
		if earlier := newest[key]; earlier != nil && firstStep.CanFollow(earlier.steps) && p.At-earlier.At > payment.RepeatWindowMillis {
			earlier.absorb(p)
			continue
		}
		newest[key] = p
	}
}

// addApprovals ends a payment at a paid row that is followed by a declined one, as after a double click. It
// reports whether it has found any.
func addApprovals(groups []*rowGroup) (found bool) {
	for _, group := range groups {
		for i := 1; i < len(group.Checks); i++ {
			paid, next := group.Checks[i-1], group.Checks[i]
			isPaid := (paid.Source.Label != unlabelled || paid.Source.Authorization == outcome.Approved) && !paid.Source.isDeclined()
			if isPaid && next.Source.isDeclined() && next.Source.Authorization != outcome.Reversed && isNewAttempt(next, paid) {
				group.AddOutcome(paid, payment.Outcome{Result: outcome.Approved, AtMs: next.AtMs})
				found = true
			}
		}
	}
	return found
}

// isNewAttempt reports whether a row is neither a copy of the previous one nor its next phase.
func isNewAttempt(c, previous *rowCheck) bool {
	return c.AtMs > previous.AtMs && c.Phase <= previous.Phase
}

// mergeGroup merges the rows of a payment into its last attempt, and returns that row. It moves earlier
// attempts to h.Declines, because rules count them.
func (h *History) mergeGroup(group *rowGroup) *Payment {
	checks := slices.Concat(group.Checks, group.Others)
	attempt := checks[0].Source
	firstDecline := len(h.Declines)
	for i, c := range checks[1:] {
		previous := checks[i]
		if attempt.isDeclined() && c.AtMs > attempt.At && isNewAttempt(c, previous) {
			h.Declines = append(h.Declines, *attempt)
			attempt.At = removed
			attempt = c.Source
			continue
		}
		if previous.Phase == risk.PhasePre && c.IsPayment() && c.Source.valueCount() > attempt.valueCount() {
			attempt.copyValues(c.Source)
		}
		attempt.absorb(c.Source)
	}
	for i := firstDecline; i < len(h.Declines); i++ {
		decline := &h.Declines[i]
		decline.idStart, decline.idLength = attempt.idStart, attempt.idLength
		decline.PayerNumber = attempt.PayerNumber // selects the simulated institution
	}
	attempt.Amount = group.Amount
	return attempt
}

// valueCount returns the number of identifiers and own facts.
func (p *Payment) valueCount() int {
	count := int(p.extraCount)
	for _, id := range [...]ID{p.Payer, p.Payee} {
		if id != None {
			count++
		}
	}
	return count
}

func (p *Payment) copyValues(from *Payment) {
	p.Payer, p.PayerNumber = from.Payer, from.PayerNumber
	p.Payee, p.IsAtPlace = from.Payee, from.IsAtPlace
	p.extraStart, p.extraCount = from.extraStart, from.extraCount
}

// absorb takes over the label and old decision of a later row, and removes that row.
func (p *Payment) absorb(later *Payment) {
	if later.IsFraud() && !p.IsFraud() {
		p.Scenario, p.ReportedAt = later.Scenario, later.ReportedAt
		isLaterChargeback := later.At > p.At && later.steps == listfile.StepChargeback && p.steps != 0
		if isLaterChargeback || later.At-p.At > payment.RepeatWindowMillis {
			p.ReportedAt = cmp.Or(later.ReportedAt, later.At)
		}
	}
	switch {
	case p.Label == unlabelled, later.steps&listfile.StepWon != 0 && p.steps&listfile.StepFraud == 0 && p.IsFraud():
		p.Label = later.Label
	case later.Label != unlabelled:
		p.Label = max(p.Label, later.Label)
	}
	if p.Authorization != outcome.Reversed && (later.Authorization != outcome.None || later.Old != scorecard.NotKnown) {
		p.Authorization = later.Authorization
	}
	p.Old = cmp.Or(later.Old, p.Old)
	p.steps, p.WasChargedBack = p.steps|later.steps, p.WasChargedBack || later.WasChargedBack
	later.At = removed
}
