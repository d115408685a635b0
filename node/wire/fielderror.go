package wire

import (
	"regexp"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/protoadapt"

	"github.com/risknet/risknet/internal/bilingual"
)

// fieldName matches the name of a field at the beginning of an error, such as payment.currency or
// subjects[2].kind.
var fieldName = regexp.MustCompile(`^[a-z][a-z0-9_]*(\[\d+\])?(\.[a-z][a-z0-9_]*(\[\d+\])?)*$`)

// refusal is a gRPC error that keeps its cause.
type refusal struct {
	error
	cause error
}

// Refuse returns an error with a gRPC code and the text of its cause.
func Refuse(code codes.Code, cause error) error {
	return &refusal{status.Error(code, cause.Error()), cause}
}

func (r *refusal) GRPCStatus() *status.Status { return status.Convert(r.error) }

func (r *refusal) Unwrap() error { return r.cause }

// AddErrorDetails attaches gRPC details to err. An InvalidArgument error whose text starts with a
// field name gets a google.rpc.BadRequest. An error with a Chinese text gets a
// google.rpc.LocalizedMessage, as its last detail.
func AddErrorDetails(err error) error {
	if err == nil {
		return nil
	}
	st, details := status.Convert(err), []protoadapt.MessageV1(nil)
	field, description, found := strings.Cut(st.Message(), ": ")
	if st.Code() == codes.InvalidArgument && found && len(st.Proto().GetDetails()) == 0 && fieldName.MatchString(field) {
		details = append(details, &errdetails.BadRequest{FieldViolations: []*errdetails.BadRequest_FieldViolation{{Field: field, Description: description}}})
	}
	if chinese := bilingual.Chinese(err); chinese != "" {
		details = append(details, &errdetails.LocalizedMessage{Locale: "zh-CN", Message: chinese})
	}
	if len(details) == 0 {
		return err
	}
	if detailed, detailsErr := st.WithDetails(details...); detailsErr == nil {
		return detailed.Err()
	}
	return err
}
