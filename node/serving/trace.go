package serving

import (
	"context"
	"strings"

	"google.golang.org/grpc/metadata"
)

// traceID returns the trace id in the W3C header of a call, or "". A malformed header is ignored, as the
// standard demands.
func traceID(ctx context.Context) string {
	const headerBytes, idStart, idEnd = 55, 3, 35
	values := metadata.ValueFromIncomingContext(ctx, "traceparent")
	if len(values) != 1 || len(values[0]) < headerBytes || values[0][idStart-1] != '-' || values[0][idEnd] != '-' {
		return ""
	}
	id := values[0][idStart:idEnd]
	if strings.Trim(id, "0123456789abcdef") != "" || strings.Trim(id, "0") == "" {
		return ""
	}
	return id
}
