package client

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
)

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
