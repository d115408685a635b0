package rpcerror

import (
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// withFieldsOfMessage adds the fields that only the message has. An error of status.Error has no
// detail for them. Each line of a message begins with its field.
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

// withoutField removes the field with which a message begins.
func withoutField(message, field string) string { return strings.TrimPrefix(message, field+": ") }
