package decision

import (
	"cmp"
	"crypto/sha256"
	"fmt"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	paymentoutcome "github.com/risknet/risknet/risk/outcome"
)

// A later outcome replaces an earlier one of the same kind: an authorization result or a finding. A file may be sorted
// in either direction, so only timestamps determine the order. If two lines about a payment conflict and their
// timestamps are equal or both missing, neither is recorded. But a dispute is always won after its first chargeback.

// outcomeConflictIndex indexes the outcomes in a file. The key covers the payment, the time, and the kind
// of the outcome. It is hashed to save memory, because a file may have millions of lines.
type outcomeConflictIndex map[[16]byte]indexedOutcome

type indexedOutcome struct {
	line, contradictingLine int32 // contradictingLine is 0 if there is no conflict
	wonLine                 int32 // the first line with dispute_won, or 0
	result                  paymentoutcome.Result
	hasLaterRound           bool
}

func isLaterRound(columns []client.Column, row *client.Row) bool {
	return listfile.IsLaterRound(listfile.CellByField(columns, row, "result"))
}

// add indexes the outcome of a row and returns the entry for its key.
func (outcomes outcomeConflictIndex) add(o *apiv1.PaymentOutcome, columns []client.Column, row *client.Row) indexedOutcome {
	result := paymentoutcome.Parse(o.Result)
	key := fmt.Append(nil, o.DecisionId, "/", o.TransactionId, result.IsAuthorization(), o.PaidFromMs, "/", o.AtMs)
	for _, s := range o.Subjects {
		key = fmt.Append(key, "/", s.Role, s.Kind, s.Value)
	}
	hash := sha256.Sum256(key)
	id := [16]byte(hash[:])
	entry, exists := outcomes[id]
	entry.hasLaterRound = entry.hasLaterRound || isLaterRound(columns, row)
	if result == paymentoutcome.DisputeWon {
		entry.wonLine = cmp.Or(entry.wonLine, int32(row.Line))
	}
	switch {
	case !exists:
		entry.result, entry.line = result, int32(row.Line)
	case entry.contradictingLine != 0:
	case entry.result.IsDisputeStep() && result.IsDisputeStep() && !entry.hasLaterRound:
	case entry.result == result && (entry.wonLine == 0 || result == paymentoutcome.DisputeWon):
	default:
		entry.contradictingLine = int32(row.Line)
	}
	outcomes[id] = entry
	return entry
}

// resolve returns an error if the outcome conflicts with another line. A chargeback below its win becomes that
// win, because the node would take it for a second one.
func (outcomes outcomeConflictIndex) resolve(o *apiv1.PaymentOutcome, columns []client.Column, row *client.Row) error {
	entry := outcomes.add(o, columns, row)
	if entry.contradictingLine != 0 {
		return problem.Errorf("result: lines %d and %d have conflicting results for the same payment; use different times, or remove one of the lines",
			entry.line, entry.contradictingLine)
	}
	if entry.wonLine != 0 && int(entry.wonLine) < row.Line {
		o.Result = paymentoutcome.DisputeWon.String()
	}
	return nil
}
