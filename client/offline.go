package client

import (
	"context"
	"errors"

	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
)

// RunOffline checks every record in a file without contacting a node. It calls ask for one record at a time,
// in file order, and returns the number of records answered. c.Client is not used.
func (c *Checker) RunOffline(ctx context.Context, rows *RowReader, keys *Keyring, ask func(context.Context, *apiv1.CheckRequest) (*apiv1.CheckResponse, error)) (int, error) {
	c, err := c.withAmountUnit(rows)
	if err != nil {
		return 0, err
	}
	run := &checkRun{Checker: c, columns: rows.Columns, sameFieldPairs: columnsSharingField(rows.Columns)}
	for answered := 0; ; answered++ {
		row, err := rows.Next()
		if isEOF(err) {
			return answered, nil
		}
		if err != nil {
			return answered, problem.Errorf("read line %d: %w", rows.LineOf(Row{}), err)
		}
		answer := Answer{Line: row.Line, Error: row.Fault}
		if row.Fault == "" {
			q, err := run.makeQuestion(&row)
			if errors.Is(err, errNoUnit) {
				return answered, ambiguousUnitAfterRowsError(row.Line, err)
			}
			if err == nil {
				request, _ := q.request(keys, nil)
				answer.Response, err = ask(ctx, request)
			}
			if err != nil {
				answer.Error = status.Convert(asFieldError(err)).Message()
			}
		}
		if err := c.Answer(answer); err != nil {
			return answered, err
		}
	}
}

// AskOffline is like [Client.Check], but calls ask instead of a node. keys is the keyring for
// hashing identifiers. To query old data, pass the keyring that was in use at the time.
func (q *Question) AskOffline(ctx context.Context, keys *Keyring, ask func(context.Context, *apiv1.CheckRequest) (*apiv1.CheckResponse, error)) (*apiv1.CheckResponse, error) {
	if err := q.Validate(); err != nil {
		return nil, err
	}
	request, _ := q.request(keys, nil)
	answer, err := ask(ctx, request)
	if err != nil {
		return nil, asFieldError(q.explainRefusal(err))
	}
	q.addReasonsForDummyValues(answer)
	q.addReasonsForUnknownCodes(keys, answer)
	return answer, nil
}
