package client

import (
	"context"
	"errors"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment"
	"github.com/risknet/risknet/internal/payment/blame"
	paymentoutcome "github.com/risknet/risknet/internal/payment/outcome"
	"github.com/risknet/risknet/internal/payment/payers"
	"github.com/risknet/risknet/internal/payment/stored"
)

// earlierEvidenceDays is how far before its time range a run reads frauds. It covers a report's 30 days, the 28
// days of its payers, and the 14 days of their other frauds. So a short range changes no tier.
const earlierEvidenceDays = 30 + 28 + 14

// fraudEvidence holds what our nodes know about the confirmed frauds and their payees.
type fraudEvidence struct {
	search  payers.Search
	history payers.History
	// byHash has the frauds, including withdrawn ones, by the hashes of their identifiers.
	byHash map[uint64][]*stored.Payment
}

func newFraudEvidence(c *Client) *fraudEvidence {
	return &fraudEvidence{search: payers.Search{Node: c}, byHash: map[uint64][]*stored.Payment{}}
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
	for _, p := range frauds {
		e.history.AddFraud(payers.SaleOf(p))
	}
	for _, p := range slices.Concat(frauds, withdrawn) {
		for _, id := range p.Parties {
			e.byHash[id.Hash] = append(e.byHash[id.Hash], p)
		}
	}
	return frauds, withdrawn, nil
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

// readPayers reads the checks at the payees, and reports whether the stored history is too short.
// An unreachable node is not an error; see hasAllNodes.
func (e *fraudEvidence) readPayers(ctx context.Context, payees []*payers.Payee) (isShort bool, err error) {
	if len(payees) == 0 {
		return false, nil
	}
	neededMs := e.search.Now()
	for _, p := range payees {
		neededMs = min(neededMs, p.FromMs)
	}
	if err = e.search.ReadPayers(ctx, payees); err == nil {
		e.history.FromMs, err = e.search.HistoryFrom(ctx, neededMs)
	}
	if errors.Is(err, payers.ErrUnreachable) {
		return false, nil
	}
	// An old fraud can predate the node, and no setting changes that.
	return e.history.FromMs > e.search.Now()-2*blame.Window || e.search.CompleteFromMs > neededMs, err
}

func (e *fraudEvidence) hasAllNodes() bool { return len(e.search.Unreachable) == 0 }
