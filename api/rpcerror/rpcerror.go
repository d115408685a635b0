// Package rpcerror carries the errors of package problem across gRPC and JSON.
package rpcerror

import (
	"slices"
	"strconv"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/internal/problem"
)

var codeByKind = map[problem.Kind]codes.Code{
	problem.Usage:      codes.InvalidArgument,
	problem.Invalid:    codes.InvalidArgument,
	problem.WrongState: codes.FailedPrecondition,
	problem.NotFound:   codes.NotFound,
	problem.Exists:     codes.AlreadyExists,
	problem.Forbidden:  codes.PermissionDenied,
	problem.TooMuch:    codes.ResourceExhausted,
	problem.NotNow:     codes.Unavailable,
}

// Errorf is like [problem.Errorf], and returns an error with the status code of its kind.
func Errorf(kind problem.Kind, format string, args ...any) error {
	return From(kind.Errorf(format, args...), kind)
}

// From gives err the status code of its kind. If it has no kind, it gets the fallback.
func From(err error, fallback problem.Kind) error {
	if problem.KindOf(err) == problem.Other {
		err = fallback.Wrap(err)
	}
	code, isKnown := codeByKind[problem.KindOf(err)]
	if !isKnown {
		code = codes.Unknown
	}
	return WithCode(code, err)
}

// WrongCertificate returns the error for a settlement system whose certificate is not accepted for a call. The
// code is Unauthenticated, because the example of v0.9.0 releases the funds after a PermissionDenied.
func WrongCertificate(cause error) error {
	return WithCode(codes.Unauthenticated, problem.Forbidden.Wrap(cause))
}

// WithCode returns an error with a status code that no kind has, and with the text of its cause.
func WithCode(code codes.Code, cause error) error {
	return &statusError{error: status.Error(code, cause.Error()), cause: cause}
}

type statusError struct {
	error
	cause   error
	refusal string // see [AsRefusal]
}

func (e *statusError) GRPCStatus() *status.Status { return status.Convert(e.error) }

func (e *statusError) Unwrap() error { return e.cause }

var _ problem.Fielded = (*statusError)(nil)

func (e *statusError) ProblemField() string { return problem.FieldOf(e.cause) }

const domain = "risknet"

// wordingsByKey maps the keys of the detail's metadata to the wordings of the remedy with an index.
func wordingsByKey(index int, remedy *problem.Wordings) map[string]*string {
	prefix := "remedy_" + strconv.Itoa(index+1)
	return map[string]*string{
		prefix:                 &remedy.CommandLine,
		prefix + "_zh":         &remedy.CommandLineChinese,
		prefix + "_console":    &remedy.Console,
		prefix + "_console_zh": &remedy.ConsoleChinese,
	}
}

// Detail returns the kind, field and remedies of an error as a detail. It returns nil for an error
// without a kind, unless the detail is needed for a field or a refusal. An InvalidArgument has its first
// field in a google.rpc.BadRequest.
func Detail(err error) *errdetails.ErrorInfo {
	parts := problem.PartsOf(err)
	needsField := parts.Field != "" && status.Code(err) != codes.InvalidArgument
	refusal := refusalOf(err)
	if parts.Kind == problem.Other && !needsField && len(parts.MoreFields) == 0 && refusal == "" {
		return nil
	}
	detail := &errdetails.ErrorInfo{Domain: domain, Reason: string(parts.Kind), Metadata: map[string]string{}}
	if field := Field(err); field != "" {
		detail.Metadata["field"] = field
	}
	if refusal != "" {
		detail.Metadata[refusalKey] = refusal
	}
	if len(parts.MoreFields) > 0 {
		detail.Metadata["more_fields"] = strings.Join(parts.MoreFields, " ")
	}
	for i := range parts.Remedies {
		for key, wording := range wordingsByKey(i, &parts.Remedies[i]) {
			detail.Metadata[key] = Redact(*wording)
		}
	}
	return detail
}

// Parts returns the kind, fields and remedies that a node has sent with an error.
func Parts(st *status.Status) (parts problem.Parts) {
	var violations []*errdetails.BadRequest_FieldViolation
	for _, detail := range st.Details() {
		switch detail := detail.(type) {
		case *errdetails.BadRequest:
			violations = detail.FieldViolations
		case *errdetails.ErrorInfo:
			if detail.Domain == domain {
				parts = partsOfDetail(detail)
			}
		}
	}
	if parts.Field == "" && len(violations) > 0 {
		parts.Field = violations[0].Field
	}
	return withFieldsOfMessage(parts, st.Message())
}

// partsOfDetail reads the detail of [Detail].
func partsOfDetail(info *errdetails.ErrorInfo) problem.Parts {
	parts := problem.Parts{Kind: problem.Kind(info.Reason), Field: info.Metadata["field"]}
	parts.MoreFields = slices.Collect(strings.FieldsSeq(info.Metadata["more_fields"]))
	for i := 0; ; i++ {
		var remedy problem.Wordings
		for key, wording := range wordingsByKey(i, &remedy) {
			*wording = info.Metadata[key]
		}
		if remedy.CommandLine == "" || remedy.CommandLineChinese == "" {
			return parts
		}
		parts.Remedies = append(parts.Remedies, remedy)
	}
}

// Chinese returns the Chinese text that a node has sent with an error, or "".
func Chinese(st *status.Status) string {
	for _, detail := range st.Details() {
		if text, ok := detail.(*errdetails.LocalizedMessage); ok && strings.HasPrefix(text.Locale, "zh") {
			return text.Message
		}
	}
	return ""
}

// Field returns the field that a status error is about, or "".
func Field(err error) string {
	if field := problem.FieldOf(err); field != "" {
		return field
	}
	return Parts(status.Convert(err)).Field
}

// Fault returns the message of a status error without its field.
func Fault(err error) string {
	return withoutField(status.Convert(err).Message(), Field(err))
}
