package frauds

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk/blame"
	paymentoutcome "github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// earlierEvidenceDays is how far before its time range a run reads frauds. It covers a report's 30 days, the 28
// days of its payers, and the 14 days of their other frauds. So a short range changes no tier.
const earlierEvidenceDays = 30 + 28 + 14

// fraudEvidence holds what our nodes know about the confirmed frauds and their payees.
type fraudEvidence struct {
	search  payers.Search
	history payers.History
	// file is the file that is being read.
	file *payers.File
	// fileFromMs is the time from which the file is complete, or zero.
	fileFromMs int64
	// storedFromMs is the time from which all decisions are stored.
	storedFromMs     int64
	unreadablePayees map[string]bool
	// needsTimes makes a row without a time an error. The columns do not show that, because NDJSON has them all.
	needsTimes bool
	// firstUndisputedMs is the time of the file's oldest undisputed payment to any payee, or zero.
	firstUndisputedMs int64
	// payments lists the frauds, including withdrawn ones.
	payments []*stored.Payment
	// middays holds the dates that the findings gave to the payments whose time completeFindings has replaced.
	middays map[*stored.Payment]int64
	// byHash indexes payments by the hashes of their identifiers.
	byHash map[uint64][]*stored.Payment
}

func newFraudEvidence(c *client.Client) *fraudEvidence {
	return &fraudEvidence{search: payers.Search{Node: c}, middays: map[*stored.Payment]int64{}, byHash: map[uint64][]*stored.Payment{}}
}

func (e *fraudEvidence) load(ctx context.Context, from, to time.Time) (frauds, withdrawn []*stored.Payment, err error) {
	filter := &apiv1.ListDecisionsRequest{FromMs: from.AddDate(0, 0, -earlierEvidenceDays).UnixMilli(), ToMs: to.UnixMilli()}
	fraudChecks, err := e.search.FraudChecks(ctx, filter)
	if err != nil {
		return nil, nil, err
	}
	withdrawnChecks, err := e.search.WithdrawnChecks(ctx, filter)
	if err != nil {
		return nil, nil, err
	}
	payments, err := e.search.PaymentsOf(ctx, slices.Concat(fraudChecks, withdrawnChecks))
	if err != nil {
		return nil, nil, err
	}
	frauds = payers.ConfirmedFrauds(payments)
	withdrawn = slices.DeleteFunc(payments, isConfirmedFraud)
	e.payments = slices.Concat(frauds, withdrawn)
	e.index()
	return frauds, withdrawn, nil
}

func (e *fraudEvidence) index() {
	e.history = payers.History{}
	clear(e.byHash)
	for _, p := range e.payments {
		if isConfirmedFraud(p) {
			e.history.AddFraud(payers.SaleOf(p))
		}
		for _, id := range p.Parties {
			e.byHash[id.Hash] = append(e.byHash[id.Hash], p)
		}
	}
}

// newPayee returns the payee of a case. checked lists the frauds whose checks name it. The frauds that only
// the file links to it count if the file has payers too, or if there are no others.
func (e *fraudEvidence) newPayee(c *fraudCase, subject *apiv1.Subject, checked []*stored.Payment, judgedAtMs int64) *payers.Payee {
	frauds := slices.Clone(checked)
	if !e.file.LacksColumns || len(checked) == 0 {
		for _, line := range c.lines {
			frauds = append(frauds, line.payment)
		}
	}
	payee := e.search.NewPayee(subject, frauds, judgedAtMs)
	payee.IsOnlyInFile = len(checked) == 0
	return payee
}

func isConfirmedFraud(p *stored.Payment) bool {
	return p.Finding().Result == paymentoutcome.ConfirmedFraud
}

// fraudsOf returns the confirmed and withdrawn frauds that name a subject. A payment can occur more than once.
func (e *fraudEvidence) fraudsOf(subject *apiv1.Subject) (found []*stored.Payment) {
	for _, wanted := range stored.PartiesOf([]*apiv1.Subject{subject}) {
		isWanted := func(id payment.Identifier) bool {
			return id.Hash == wanted.Hash && (subject.Role == "" || id.Role == wanted.Role)
		}
		for _, p := range e.byHash[wanted.Hash] {
			if slices.ContainsFunc(p.Parties, isWanted) {
				found = append(found, p)
			}
		}
	}
	return found
}

// readPayers counts the payers of the payees, and reports whether the known history is too short.
// An unreachable node is not an error; see hasAllNodes.
func (e *fraudEvidence) readPayers(ctx context.Context, payees []*payers.Payee, counted func()) (isShort bool, err error) {
	if len(payees) == 0 {
		return false, nil
	}
	neededMs := e.search.Now()
	for _, p := range payees {
		neededMs = min(neededMs, p.FromMs)
	}
	if err = e.search.CountPayers(ctx, payees, &e.history, e.file, counted); err == nil {
		e.history.FromMs, err = e.search.HistoryFrom(ctx, neededMs)
	}
	if errors.Is(err, payers.ErrUnreachable) {
		return false, nil
	}
	e.storedFromMs = e.history.FromMs
	if !e.hasPaymentsBefore(e.history.FromMs) {
		e.history.OnlyFraudsBeforeMs = e.history.FromMs
	}
	isYoung := e.search.CompleteFromMs == 0 && e.history.FromMs > e.search.Now()-2*blame.Window
	if e.fileFromMs != 0 {
		e.history.FromMs = min(e.history.FromMs, e.fileFromMs)
		return false, err
	}
	return isYoung || slices.ContainsFunc(payees, (*payers.Payee).LacksHistory), err
}

// hasPaymentsBefore reports whether the file has more than the frauds from before a time, or is declared complete.
func (e *fraudEvidence) hasPaymentsBefore(atMs int64) bool {
	return !e.file.LacksColumns && (e.file.IsComplete || e.firstUndisputedMs != 0 && e.firstUndisputedMs < atMs)
}

// readPayerSpans returns a span for each watched payee. It must be called before [FraudFinder.Choose] returns.
func (f *FraudFinder) readPayerSpans(ctx context.Context) ([]payers.Span, error) {
	return f.evidence.search.ReadSpans(ctx, f.watched, f.evidence.file)
}

// hasUnreadableRows reports whether a payee's count needs the file, and some of its rows are malformed or
// lack the institution's code.
func (e *fraudEvidence) hasUnreadableRows(c *fraudCase) bool {
	_, number, _ := strings.Cut(c.value, "/")
	return (e.unreadablePayees[c.value] || e.unreadablePayees[number]) && (e.storedFromMs > c.payee.FromMs || !e.hasAllNodes())
}

func (e *fraudEvidence) hasAllNodes() bool { return len(e.search.Unreachable) == 0 }
