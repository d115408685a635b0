// Package payers finds the confirmed frauds in an institution's stored decisions. It counts the payers of a
// terminal, store or merchant, and those among them who had a fraud.
package payers

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
)

// Node is the part of a client that searches stored answers.
type Node interface {
	DecisionSubject(ctx context.Context, field, value string) (*apiv1.Subject, error)
	Decisions(context.Context, *apiv1.ListDecisionsRequest, func(*apiv1.ListDecisionsResponse) error) (string, error)
}

// day is also how far a payment's own clock may be ahead of the node's.
const day = int64(24 * time.Hour / time.Millisecond)

// ErrUnreachable means that some answers are on a node that does not respond, so any share could be wrong.
var ErrUnreachable = errors.New("a node of the institution cannot be reached")

// Count counts the payers of one payee in [blame.Period]. The field is KIND or ROLE.KIND. For knownFrauds,
// see [Search.NewPayee]. After an error, the result covers the checks that were read.
func Count(ctx context.Context, node Node, field, value string, knownFrauds ...*stored.Payment) (blame.Payers, error) {
	subject, err := node.DecisionSubject(ctx, field, value)
	if err != nil {
		return blame.Payers{}, err
	}
	search := &Search{Node: node}
	frauds, err := search.FraudChecks(ctx, &apiv1.ListDecisionsRequest{Subject: subject})
	if err != nil {
		return blame.Payers{}, err
	}
	payee := search.NewPayee(subject, append(stored.GroupAll(frauds), knownFrauds...), 0)
	err = search.ReadPayers(ctx, []*Payee{payee})
	return payee.Count(&History{FromMs: math.MaxInt64}), err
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
