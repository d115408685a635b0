package client

import (
	"context"

	"google.golang.org/grpc/metadata"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// withShortAnswers returns a context that asks the node for short answers on a stream of checks;
// see [apiv1.ShortAnswersHeader].
func withShortAnswers(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, apiv1.ShortAnswersHeader, "1")
}
