package client

import (
	"context"

	"google.golang.org/grpc/metadata"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// withShortAnswers returns the context for a stream of checks whose answers leave out repeated hashes.
func withShortAnswers(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, apiv1.ShortAnswersHeader, "1")
}
