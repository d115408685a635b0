package rpcerror

import (
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// refusalCodes are those with which nodes up to v0.4.0 refuse a command.
var refusalCodes = []codes.Code{codes.InvalidArgument, codes.FailedPrecondition, codes.PermissionDenied, codes.Unauthenticated}

// beginsWithRefusal recognises a refused command of a node up to v0.4.0, which sends the kind of refusal
// only at the beginning of its message.
func beginsWithRefusal(st *status.Status) bool {
	name, _, _ := strings.Cut(st.Message(), ":")
	_, err := risk.ParseRefusal(name)
	return err == nil && slices.Contains(refusalCodes, st.Code())
}

// withFieldsOfMessage adds the fields that only the message has. Nodes of earlier releases send no detail
// for them, and neither does an error of status.Error. Each line of a message begins with its field.
func withFieldsOfMessage(parts problem.Parts, message string) problem.Parts {
	lines := strings.Split(message, "\n")
	if parts.Field == "" {
		parts.Field = fieldOfLine(lines[0])
	}
	if len(parts.MoreFields) > 0 {
		return parts
	}
	for _, line := range lines[1:] {
		if field := fieldOfLine(line); field != "" {
			parts.MoreFields = append(parts.MoreFields, field)
		}
	}
	return parts
}

func fieldOfLine(line string) string {
	name, _, hasColon := strings.Cut(line, ": ")
	if !hasColon || !problem.IsFieldName(name) {
		return ""
	}
	return name
}

// withoutField removes the field with which messages begin for the clients of all releases.
func withoutField(message, field string) string { return strings.TrimPrefix(message, field+": ") }
