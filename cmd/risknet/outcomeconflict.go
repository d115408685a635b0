package main

import (
	"crypto/sha256"
	"fmt"
	"io"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
)

// An outcome says how a payment ended, such as approved or charged_back. There are two kinds:
// authorization outcomes and fraud outcomes. A later outcome replaces an earlier one of the same
// kind. A file may be sorted in either direction, so only timestamps determine the order. If two
// lines about a payment conflict and their timestamps are equal or both missing, neither is recorded.

// outcomeConflictIndex indexes the outcomes in a file. The key covers the payment, the time, and whether
// the outcome concerns authorization or fraud. It is hashed to save memory, because a file may have
// millions of lines.
type outcomeConflictIndex map[[16]byte]indexedOutcome

type indexedOutcome struct {
	result                  string
	line, contradictingLine int32 // contradictingLine is 0 if there is no conflict
}

// indexOutcomes indexes the whole file before any outcome is sent.
func (o *outcomeOptions) indexOutcomes(file io.ReadSeeker) (outcomeConflictIndex, error) {
	outcomes := outcomeConflictIndex{}
	rows, err := o.table.OpenQuietly(file, o.openRows)
	if err != nil {
		return nil, err
	}
	rows.Peek() // look ahead to detect the order of day and month
	for {
		row, err := rows.Next()
		if err != nil {
			break // the second pass reports the error
		}
		if outcome, err := o.readRow(rows.Columns, &row); err == nil {
			outcomes.add(outcome, row.Line)
		}
	}
	_, err = file.Seek(0, io.SeekStart)
	return outcomes, err
}

// add indexes the outcome on a line and returns the entry for its key. Outcomes with different
// times have different keys, so they never conflict.
func (outcomes outcomeConflictIndex) add(o *apiv1.PaymentOutcome, line int) (entry indexedOutcome) {
	key := fmt.Append(nil, o.DecisionId, "/", o.TransactionId, apiv1.IsAuthorizationResult(o.Result), o.PaidFromMs, "/", o.AtMs)
	for _, s := range o.Subjects {
		key = fmt.Append(key, "/", s.Role, s.Kind, s.Value)
	}
	hash := sha256.Sum256(key)
	id := [16]byte(hash[:])
	entry, exists := outcomes[id]
	switch {
	case !exists:
		entry = indexedOutcome{result: o.Result, line: int32(line)}
	case entry.result != o.Result && entry.contradictingLine == 0:
		entry.contradictingLine = int32(line)
	default:
		return entry
	}
	outcomes[id] = entry
	return entry
}

// findConflict returns an error if the outcome conflicts with another line.
func (outcomes outcomeConflictIndex) findConflict(o *apiv1.PaymentOutcome, line int) error {
	if entry := outcomes.add(o, line); entry.contradictingLine != 0 {
		return problem.Errorf("result: lines %d and %d have conflicting results for the same payment; use different times, or remove one of the lines", entry.line, entry.contradictingLine)
	}
	return nil
}
