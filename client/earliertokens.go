package client

import (
	"context"
	"slices"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// maxEarlierSubjects is the maximum number of subjects in a call of FindEarlierTokens.
const maxEarlierSubjects = 1_000

// searchedSubject is an identifier, and the subject by which recorded checks are searched for it.
type searchedSubject struct {
	value  string
	hashed *apiv1.Subject
}

// addEarlierTokens adds the tokens of closed token keys to the subjects. No node hands out such a key, so the
// identifiers are sent to the node that supplies the keyring. Nothing is sent while no key is closed.
//
// If the node does not answer or is too old, the subjects stay as they are. A search then says from when it is
// complete.
func (c *Client) addEarlierTokens(ctx context.Context, subjects ...searchedSubject) {
	for batch := range slices.Chunk(subjects, maxEarlierSubjects) {
		keys, err := c.Keyring(ctx)
		if err != nil || slices.Min(keys.ring.Epochs()) <= 1 {
			return
		}
		request := &apiv1.FindEarlierTokensRequest{}
		for _, s := range batch {
			request.Subjects = append(request.Subjects, &apiv1.Subject{Kind: s.hashed.Kind, Value: s.value})
		}
		var response *apiv1.FindEarlierTokensResponse
		err = c.askNodeOfKeys(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
			response, err = apiv1.NewDecisionsClient(conn).FindEarlierTokens(ctx, request)
			return err
		})
		if err != nil || len(response.Subjects) != len(batch) {
			return
		}
		for i, s := range batch {
			s.hashed.Tokens = append(s.hashed.Tokens, response.Subjects[i].Tokens...)
		}
	}
}
