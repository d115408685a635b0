package client

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// GiveUpAfter sets how long the client retries a query that no node answers. The old value is
// restored when the test ends.
func GiveUpAfter(t *testing.T, after time.Duration) {
	before := retryTimeout
	retryTimeout = after
	t.Cleanup(func() { retryTimeout = before })
}

// GoHomeAfter sets how long the client waits before it retries a failed node. The old value is
// restored when the test ends.
func GoHomeAfter(t *testing.T, after time.Duration) {
	before := failbackDelay
	failbackDelay = after
	t.Cleanup(func() { failbackDelay = before })
}

// Encode returns the wire encoding of a question and the equivalent protobuf message.
func Encode(q *Question, k *Keyring) ([]byte, *apiv1.CheckRequest) {
	in, _ := q.Request(k, nil)
	data, _ := q.appendCheck(nil, k, nil)
	return data, in
}

// SignDraft adds a signature to a draft without any check.
var SignDraft = (*CommandDraft).sign

// ToNodes returns a TLS config that accepts only nodes of the client's network.
var ToNodes = acceptNodes

// NameRows reads identifiers from rows and computes their tokens, like [Client.ReadSubjectRows].
// It uses the given keyring, so it needs no node.
func NameRows(k *Keyring, kind risk.Kind, rows *RowReader, reject func(int, error)) (IdentifiersByToken, []*apiv1.AskedToken, error) {
	reader := &watchReader{keys: k, kind: kind, listed: func() (map[risk.Token]bool, error) { return nil, nil }}
	return reader.readIdentifiersAndTokens(rows, false, reject)
}

// PlanOf builds the undo plan for a range from the changes that a node has listed.
func PlanOf(r UndoRange, parts ...*apiv1.ListChangesResponse) (*UndoPlan, error) {
	found := newChangeCollector(r)
	for _, part := range parts {
		if err := found.add(part); err != nil {
			return nil, err
		}
	}
	return found.makePlan(), nil
}

// LimitHeldCommands sets how many commands a sync keeps in memory before it uses a temporary file.
func LimitHeldCommands(t *testing.T, commands int) {
	before := maxHeldCommands
	maxHeldCommands = commands
	t.Cleanup(func() { maxHeldCommands = before })
}

// LimitWaitingItems sets how many identifiers an import buffers before it sends them.
func LimitWaitingItems(t *testing.T, items int) {
	before := maxBufferedItems
	maxBufferedItems = items
	t.Cleanup(func() { maxBufferedItems = before })
}
