package connect

import (
	"context"
	"encoding/base64"
	"net/http"
	"strings"

	"google.golang.org/grpc/metadata"

	apiv1 "github.com/risknet/risknet/api/v1"
)

var personHeader = http.CanonicalHeaderKey(apiv1.PersonHeader)

// withPerson passes on the person whom a caller names. As in gRPC, a binary header is in base64.
func withPerson(ctx context.Context, header http.Header) (context.Context, error) {
	encoded := firstValue(header, personHeader)
	if encoded == "" {
		return ctx, nil
	}
	name, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "="))
	if err != nil {
		return nil, newFieldError(personHeader, "is not base64; encode the name's UTF-8 bytes")
	}
	return metadata.NewIncomingContext(ctx, metadata.Pairs(apiv1.PersonHeader, string(name))), nil
}
