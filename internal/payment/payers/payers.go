// Package payers counts the payers of a terminal, store or merchant in an institution's stored answers,
// and those among them who had a fraud.
package payers

import (
	"cmp"
	"context"
	"errors"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment/blame"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// Node is the part of a client that searches stored answers.
type Node interface {
	DecisionSubject(ctx context.Context, field, value string) (*apiv1.Subject, error)
	Decisions(context.Context, *apiv1.ListDecisionsRequest, func(*apiv1.ListDecisionsResponse) error) (string, error)
}

// manyPayers is the number from which a count ends as soon as its result is certain.
const manyPayers = 1000

// day is also how far a payment's own clock may be ahead of the node's.
const day = int64(24 * time.Hour / time.Millisecond)

// ErrUnreachable means that some answers are on a node that does not respond, so any share could be wrong.
var ErrUnreachable = errors.New("a node of the institution cannot be reached")

var errCertain = errors.New("further payers change nothing")

// Count counts the payers of [blame.Period]. The field is KIND or ROLE.KIND.
func Count(ctx context.Context, node Node, field, value string) (blame.Payers, error) {
	payee, err := node.DecisionSubject(ctx, field, value)
	if err != nil {
		return blame.Payers{}, err
	}
	var frauds []*apiv1.Decision
	err = search(ctx, node, &apiv1.ListDecisionsRequest{Subject: payee, Outcome: "confirmed_fraud"}, func(d *apiv1.Decision) error {
		frauds = append(frauds, d)
		return nil
	})
	if err != nil {
		return blame.Payers{}, err
	}
	from, to := periodOf(frauds, wallclock.Now().UnixMilli())
	seen := payerSet{keys: map[string]bool{}}
	add := func(d *apiv1.Decision) {
		if at := PaidAt(d); from < at && at <= to {
			seen.add(d)
		}
	}
	for _, d := range frauds {
		add(d)
	}
	count := blame.Payers{Defrauded: seen.count, All: seen.count}
	// The search has no end, because a file of past payments can be checked at any later time.
	err = search(ctx, node, &apiv1.ListDecisionsRequest{Subject: payee, FromMs: from - day}, func(d *apiv1.Decision) error {
		add(d)
		count.All = seen.count
		if count.All >= manyPayers && count.AreTooMany() {
			return errCertain
		}
		return nil
	})
	if count.AreMore = errors.Is(err, errCertain); count.AreMore {
		return count, nil
	}
	return count, err
}

// patience is how long a person waits for [CountForPerson].
const patience = 5 * time.Second

// CountForPerson is for a person who reports one payee. The numbers decide nothing there, so ok is
// false if the node has no payers, or cannot show all of them to this person.
func CountForPerson(ctx context.Context, node Node, kind risk.Kind, value string) (count blame.Payers, ok bool) {
	if !blame.HasPayers(kind) {
		return count, false
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	count, err := Count(ctx, node, kind.String(), value)
	if errors.Is(err, ErrUnreachable) {
		return blame.Payers{}, false
	}
	count.AreMore = count.AreMore || err != nil && count.All > 0
	return count, count.All > 0
}

func periodOf(frauds []*apiv1.Decision, now int64) (from, to int64) {
	newestFraud := int64(0)
	for _, d := range frauds {
		newestFraud = max(newestFraud, PaidAt(d))
		now = max(now, d.AtMs) // the node's clock may be ahead
	}
	from, to = blame.Period(cmp.Or(newestFraud, now), now)
	if to == now {
		to += day
	}
	return from, to
}

// search visits the answers about payments that make a payer.
func search(ctx context.Context, node Node, request *apiv1.ListDecisionsRequest, visit func(*apiv1.Decision) error) error {
	_, err := node.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		if len(page.Unreachable) > 0 {
			return ErrUnreachable
		}
		for _, d := range page.Decisions {
			// Stopped payments are kept longer than allowed ones, and would make the share look larger.
			if d.AtMs < page.AllowedFromMs || !makesPayer(d) {
				continue
			}
			if err := visit(d); err != nil {
				return err
			}
		}
		return nil
	})
	return err
}

func makesPayer(d *apiv1.Decision) bool {
	authorization := d.Authorization().GetResult()
	isDenied := d.Answer.GetAdvice() == risk.Deny.String() && !d.Answer.GetUnenforced()
	if authorization == "declined" || authorization == "" && isDenied {
		return false
	}
	if p := d.Payment; p.GetAmount() == 0 && p.GetCurrency() == "" { // the amount is unknown
		return p.GetTransactionId() != ""
	}
	return !blame.IsTiny(d.Payment.GetAmount())
}

// PaidAt returns the time of a payment, or else that of its check.
func PaidAt(d *apiv1.Decision) int64 { return cmp.Or(d.Payment.GetTimeMs(), d.AtMs) }

// Of returns the payer's card, or else another identifier of the payer, or nil.
func Of(d *apiv1.Decision) (payer *apiv1.Subject) {
	for _, s := range d.Subjects {
		if s.Role != risk.RolePayer.String() || len(s.Tokens) == 0 {
			continue
		}
		if payer == nil || s.Kind == risk.KindCard.String() {
			payer = s
		}
	}
	return payer
}
