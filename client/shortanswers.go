package client

import (
	"context"

	"google.golang.org/grpc/metadata"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// withShortAnswers returns a context that asks the node to omit unchanged hashes from the answers
// on a CheckStream call; see [apiv1.ShortAnswersHeader].
func withShortAnswers(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, apiv1.ShortAnswersHeader, "1")
}
