package wire

import (
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/protoadapt"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/internal/problem"
)

// Refuse returns an error with a gRPC code and the text of its cause.
func Refuse(code codes.Code, cause error) error { return rpcerror.WithCode(code, cause) }

// AddErrorDetails attaches gRPC details to err. An InvalidArgument error about a field gets a
// google.rpc.BadRequest. An error with a kind or other fields gets a google.rpc.ErrorInfo. An error with a
// Chinese text gets a google.rpc.LocalizedMessage, as its last detail. Input that the texts quote is shortened
// and masked.
func AddErrorDetails(err error) error {
	if err == nil {
		return nil
	}
	st, details := status.Convert(err), []protoadapt.MessageV1(nil)
	field := rpcerror.Field(err)
	message := rpcerror.Redact(st.Message())
	isRedacted := message != st.Message()
	if isRedacted {
		redacted := st.Proto()
		redacted.Message = message
		st = status.FromProto(redacted)
	}
	if st.Code() == codes.InvalidArgument && field != "" && len(st.Proto().GetDetails()) == 0 {
		violation := &errdetails.BadRequest_FieldViolation{Field: field, Description: rpcerror.Redact(rpcerror.Fault(err))}
		details = append(details, &errdetails.BadRequest{FieldViolations: []*errdetails.BadRequest_FieldViolation{violation}})
	}
	if info := rpcerror.Detail(err); info != nil {
		details = append(details, info)
	}
	if chinese := problem.Chinese(err); chinese != "" {
		details = append(details, &errdetails.LocalizedMessage{Locale: "zh-CN", Message: rpcerror.Redact(chinese)})
	}
	if isRedacted {
		err = st.Err()
	}
	if len(details) == 0 {
		return err
	}
	if detailed, detailsErr := st.WithDetails(details...); detailsErr == nil {
		return detailed.Err()
	}
	return err
}
