package trials

import (
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/node/wire"
)

// isAboutUnknownFields reports whether a node has refused a request because its release lacks a field.
func isAboutUnknownFields(st *status.Status) bool {
	return st.Code() == codes.InvalidArgument && strings.Contains(st.Message(), wire.UnknownFields)
}
