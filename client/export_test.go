package client

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// GiveUpAfter sets for a test how long a query is repeated while no node answers.
func GiveUpAfter(t *testing.T, after time.Duration) {
	before := retryTimeout
	retryTimeout = after
	t.Cleanup(func() { retryTimeout = before })
}

// GoHomeAfter sets for a test how long a node that did not answer is not asked again.
func GoHomeAfter(t *testing.T, after time.Duration) {
	before := failbackDelay
	failbackDelay = after
	t.Cleanup(func() { failbackDelay = before })
}

// Encode returns a question as bytes, as an asker sends it, and as a message.
func Encode(q *Question, k *Keyring) ([]byte, *apiv1.CheckRequest) {
	in, _ := q.request(k, nil)
	data, _ := q.appendCheck(nil, k, nil)
	return data, in
}

// SumMetric is exported for its fuzz test.
var SumMetric = sumMetric

// ToNodes is exported for its test.
var ToNodes = acceptNodes

// CountAnswers counts the answers and the errors in a message, as a load test does.
func CountAnswers(data []byte) (checks, errs int, err error) {
	var a loadResponseCounts
	err = a.read(data)
	return a.checks, a.errs, err
}

// NameRows is like [Client.ReadSubjectRows] with a given keyring, so it needs no node.
func NameRows(k *Keyring, kind risk.Kind, rows *RowReader, reject func(int, error)) (IdentifiersByToken, []*apiv1.AskedToken, error) {
	return k.readIdentifiersAndTokens(kind, rows, false, reject)
}

// PlanOf returns the plan that follows from the answers of a node.
func PlanOf(r UndoRange, parts ...*apiv1.ListChangesResponse) (*UndoPlan, error) {
	found := newChangeCollector(r)
	for _, part := range parts {
		if err := found.add(part); err != nil {
			return nil, err
		}
	}
	return found.makePlan(), nil
}

// LimitWaitingItems sets the number of identifiers after which an import sends its waiting records.
func LimitWaitingItems(t *testing.T, items int) {
	before := maxBufferedItems
	maxBufferedItems = items
	t.Cleanup(func() { maxBufferedItems = before })
}
