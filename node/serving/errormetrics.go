package serving

import (
	"strings"

	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// countError counts a failed check by error code and request field, and returns err.
func (m *Metrics) countError(err error) error {
	m.failedChecks.Inc()
	m.failedChecksByCause.WithLabelValues(status.Code(err).String(), fieldInError(err)).Inc()
	return err
}

// fieldInError returns the request field at the start of an error message, such as payment.currency
// or subjects.kind. It returns "" if the message starts with anything else, so that clients cannot
// create an unbounded number of metric label values.
func fieldInError(err error) string {
	name := rpcerror.Field(err)
	if parts := strings.Split(name, "["); len(parts) > 1 { // such as subjects[12].kind
		for i, part := range parts[1:] {
			parts[i+1] = strings.TrimPrefix(strings.TrimLeft(part, "0123456789"), "]")
		}
		name = strings.Join(parts, "")
	}
	if requestFields[name] {
		return name
	}
	return ""
}

// requestFields is the set of field paths that are allowed as labels.
var requestFields = func() map[string]bool {
	fields := map[string]bool{"request": true, "checks": true}
	var add func(prefix string, message protoreflect.MessageDescriptor)
	add = func(prefix string, message protoreflect.MessageDescriptor) {
		for i := range message.Fields().Len() {
			field := message.Fields().Get(i)
			name := prefix + string(field.Name())
			fields[name] = true
			if field.Message() != nil && !field.IsMap() {
				add(name+".", field.Message())
			}
		}
	}
	add("", (&apiv1.CheckRequest{}).ProtoReflect().Descriptor())
	return fields
}()
