// Package history reads an institution's past payments and their labels from tables, and keeps them in
// memory in the order of time. It keeps about 80 bytes for each payment. Identifiers are hashed, and only
// terminals, stores and merchants also keep their names.
package history

import (
	"math"
	"slices"
	"sort"
	"time"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// ID is the index of an identifier in [History.Identifiers].
type ID = uint32

// None stands for an identifier that a payment lacks.
const None ID = math.MaxUint32

// Identifier is a card, a merchant or the like.
type Identifier struct {
	Lookup risk.TokenLookup
	IsName bool // see check.Subject
	number uint32
}

// Payment is one row of a table. It has no pointers, so the garbage collector need not read it. Times
// are Unix milliseconds.
type Payment struct {
	At         int64
	Amount     int64 // minor units
	ReportedAt int64 // when its label became known; 0 if the table does not say

	Payer ID
	Payee ID // whom a fraud is reported against
	// PayerNumber is the payer's identifier if that is a number, and otherwise a hash.
	PayerNumber uint32
	Line        uint32
	File        uint16 // index in History.Files
	Institution uint16 // below History.Institutions

	Label     scorecard.Label
	Old       scorecard.OldDecision
	Scenario  uint8 // how a simulated fraud was done
	IsAtPlace bool  // the payee is a terminal or a shop, and no online merchant

	WasChargedBack bool
	Authorization  outcome.Result // by the column status or old_decision, or by the label; may be none

	steps      listfile.Steps // of the rows that were merged into this one
	details    uint32         // index in History.details
	idLength   uint16
	extraCount uint16
	idStart    int // in History.transactionIDs
	extraStart int // in History.extras
}

// IsFraud reports whether the payment has turned out to be a fraud.
func (p *Payment) IsFraud() bool { return p.Label == scorecard.Fraud }

// Key links a payment to its earlier attempts in [History.Declines].
type Key struct {
	idStart  int
	idLength uint16
}

// Key returns the same value for all attempts of a payment.
func (p *Payment) Key() Key { return Key{p.idStart, p.idLength} }

// unlabelled marks a row without a label, until [Reader.Finish] assigns the default.
const unlabelled scorecard.Label = math.MaxUint8

// isDeclined reports whether the payment was declined and has no finding.
func (p *Payment) isDeclined() bool {
	return p.Label == scorecard.Neither || p.Label == unlabelled && p.HasFailed()
}

// HasFailed reports whether the payment was declined or reversed, whatever its label is.
func (p *Payment) HasFailed() bool {
	return p.Label == scorecard.Neither || p.Authorization == outcome.Declined || p.Authorization == outcome.Reversed
}

// extra is a further identifier of a payment, or an own fact.
type extra struct {
	index uint32    // in History.Identifiers, or in History.facts
	role  risk.Role // 0 for a fact
}

// History holds payments in the order of time. It is not changed once it is built.
type History struct {
	Payments []Payment
	// Declines lists the declined attempts that were retried, oldest first. Only the last attempt of a
	// payment is in Payments.
	Declines []Payment
	// Refunds are in the order of time too. They have positive amounts, and no labels.
	Refunds     []Payment
	Identifiers []Identifier
	Files       []string
	// Institutions is the number of institutions that the table names, or 0.
	Institutions int
	// IsSimulated is set if the table has the simulation's column of scenarios.
	IsSimulated bool
	// AssumedCurrency is the currency of the payments for which neither the table nor the user names one.
	AssumedCurrency string
	// Zone is that of the times that name none. UTCOffset is its offset at the last payment.
	Zone      *time.Location
	UTCOffset time.Duration
	// LacksZone is set if times were read as UTC only for want of a zone. LacksTimesOfDay is set if most
	// payments have only a date. In both cases, the hour of a payment is not known.
	LacksZone, LacksTimesOfDay bool

	fields         map[string]bool   // see HasField
	payeeNames     map[ID]string     // see PayeeName
	details        []risk.Payment    // without id, time and amount
	refundDetails  map[uint32]uint32 // from a payment's index in details to its refund's
	facts          []risk.Fact
	extras         []extra
	transactionIDs string
}

// HasField reports whether any payment has a value for a field, such as mcc or facts.score. A role or
// a kind of identifier is a field too.
func (h *History) HasField(field string) bool { return h.fields[field] }

// PayeeName returns a terminal, store or merchant as the table names it. For other identifiers, it returns "".
func (h *History) PayeeName(id ID) string { return h.payeeNames[id] }

// Details returns a payment as rules see it.
func (h *History) Details(p *Payment) risk.Payment {
	details := h.details[p.details]
	details.TransactionID, details.Time, details.Amount = h.TransactionID(p), p.At, p.Amount
	details.Phase = max(details.Phase, risk.PhaseIn) // a payment is checked once for both pre and in
	return details
}

// Currency returns the currency of a payment.
func (h *History) Currency(p *Payment) string { return h.details[p.details].Currency }

// TransactionID returns the id of a payment, or "".
func (h *History) TransactionID(p *Payment) string {
	return h.transactionIDs[p.idStart:][:p.idLength]
}

// Subjects yields the identifiers of a payment with their roles.
func (h *History) Subjects(p *Payment, yield func(risk.Role, ID)) {
	if p.Payee != None {
		yield(risk.RolePayee, p.Payee)
	}
	if p.Payer != None {
		yield(risk.RolePayer, p.Payer)
	}
	for _, e := range h.extras[p.extraStart:][:p.extraCount] {
		if e.role != 0 {
			yield(e.role, e.index)
		}
	}
}

// Parties is like Subjects, but yields only those for which [payment.IsParty] holds.
func (h *History) Parties(p *Payment, yield func(risk.Role, ID)) {
	h.Subjects(p, func(role risk.Role, id ID) {
		if payment.IsParty(role, h.Identifiers[id].IsName, false) {
			yield(role, id)
		}
	})
}

// AppendFacts appends the own facts of a payment.
func (h *History) AppendFacts(facts []risk.Fact, p *Payment) []risk.Fact {
	for _, e := range h.extras[p.extraStart:][:p.extraCount] {
		if e.role == 0 {
			facts = append(facts, h.facts[e.index])
		}
	}
	return facts
}

// Since returns the payments from a time on.
func (h *History) Since(from int64) []Payment {
	first := sort.Search(len(h.Payments), func(i int) bool { return h.Payments[i].At >= from })
	return h.Payments[first:]
}

// KnownAt returns when the label of a payment became known. That is never before the payment.
func (p *Payment) KnownAt(delay time.Duration) int64 {
	if p.ReportedAt == 0 {
		return p.At + delay.Milliseconds()
	}
	return max(p.At, p.ReportedAt)
}

// YoungPayments returns the last payments, whose frauds may not have been known when the table was made.
// They are younger than the time within which nine of ten frauds became known. The table is taken to
// be as old as its last payment or report.
func (h *History) YoungPayments(delay time.Duration) []Payment {
	madeAt := h.Payments[len(h.Payments)-1].At
	var waits []int64
	for i := range h.Payments {
		if p := &h.Payments[i]; p.IsFraud() {
			madeAt = max(madeAt, p.ReportedAt)
			waits = append(waits, p.KnownAt(delay)-p.At)
		}
	}
	wait := delay.Milliseconds()
	if len(waits) > 0 {
		slices.Sort(waits)
		wait = waits[len(waits)*9/10]
	}
	return h.Since(madeAt - wait + 1)
}
