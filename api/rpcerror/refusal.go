package rpcerror

import (
	"errors"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/risk"
)

// refusalKey is the key of the detail's metadata for the kind of a command's refusal.
const refusalKey = "refusal"

// AsRefusal marks an error of this package as the refusal of a command. [Detail] then sends its kind.
func AsRefusal(kind risk.Refusal, err error) error {
	if marked, ok := errors.AsType[*statusError](err); ok {
		marked.refusal = kind.String()
	}
	return err
}

// refusalOf returns the kind that [AsRefusal] has given to err, or "".
func refusalOf(err error) string {
	if marked, ok := errors.AsType[*statusError](err); ok {
		return marked.refusal
	}
	return ""
}

// IsRefusal reports whether a node has refused the command itself. The status code cannot tell, because a
// node uses the same codes when it refuses the caller's certificate, and does not look at the command.
func IsRefusal(st *status.Status) bool { return RefusalKind(st) != "" }

// RefusalKind returns the name of the [risk.Refusal] that a node has sent with an error, or "".
func RefusalKind(st *status.Status) string {
	for _, detail := range st.Details() {
		info, isInfo := detail.(*errdetails.ErrorInfo)
		if isInfo && info.Domain == domain && info.Metadata[refusalKey] != "" {
			return info.Metadata[refusalKey]
		}
	}
	return ""
}
