package payers

import (
	"cmp"
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
)

// Span is the time of a payee's first and last undisputed payment in the last 28 days. The zero value means none.
// At a payee with many payers, FirstMs may be too late, but it is older than [blame.WitnessDelay] if any payment is.
type Span struct{ FirstMs, LastMs int64 }

// ReadSpans returns a span for each payee, from the stored decisions and a file. Call [Search.FraudChecks] first,
// which finds the disputes. It returns [ErrUnreachable] if a node does not respond.
func (s *Search) ReadSpans(ctx context.Context, subjects []*apiv1.Subject, file *File) ([]Span, error) {
	datedFile := file
	if file != nil && file.LacksColumns {
		datedFile = nil
	}
	spans := make([]Span, len(subjects))
	payees := make([]*Payee, len(subjects))
	spanOf := map[*Payee]*Span{}
	for i, subject := range subjects {
		searched := &apiv1.Subject{Kind: subject.Kind, Tokens: subject.Tokens}
		if kind, _ := risk.ParseKind(subject.Kind); !blame.HasPayers(kind) { // a shop's role is optional
			searched.Role = risk.RolePayee.String()
		}
		payees[i] = s.NewPayee(searched, nil, 0)
		spanOf[payees[i]] = &spans[i]
	}
	err := s.readInBatches(ctx, payees, file, func(p *Payee) error { return p.readSpan(ctx, spanOf[p], datedFile) })
	return spans, err
}

func (p *Payee) readSpan(ctx context.Context, span *Span, file *File) error {
	if err := p.extendSpan(span, file); err != nil {
		return err
	}
	oldEnoughMs := p.search.Now() - blame.WitnessDelay
	if p.current == nil || span.FirstMs != 0 && span.FirstMs <= oldEnoughMs {
		return nil
	}
	// The scan has ended early, among payments that are too recent to testify.
	earlier := p.search.NewPayee(p.subject, nil, 0)
	earlier.unpaid = p.unpaid
	if err := p.search.scan(ctx, []*Payee{earlier}, oldEnoughMs+1); err != nil {
		return err
	}
	return earlier.extendSpan(span, nil)
}

// extendSpan adds the payee's checks and rows to a span, and frees the checks.
func (p *Payee) extendSpan(span *Span, file *File) error {
	now := p.search.Now()
	add := func(sale storedSale) {
		if sale.makesPayer && !sale.isDisputed && p.FromMs < sale.AtMs && sale.AtMs <= now {
			span.FirstMs = min(cmp.Or(span.FirstMs, sale.AtMs), sale.AtMs)
			span.LastMs = max(span.LastMs, sale.AtMs)
		}
	}
	j := p.newJoin()
	p.checks = nil
	err := file.visitRows(p.identifiers(), func(row *Row) bool {
		if sale, isStored := j.merge(row); !isStored {
			add(sale)
		}
		return true
	})
	for _, sale := range j.stored { // after the rows, which may dispute them
		add(*sale)
	}
	return err
}
