// Package rpcerror carries the errors of package problem across gRPC and JSON.
package rpcerror

import (
	"errors"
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

// WithCode returns an error with a status code that no kind has, and with the text of its cause.
func WithCode(code codes.Code, cause error) error {
	return &statusError{status.Error(code, cause.Error()), cause}
}

type statusError struct {
	error
	cause error
}

func (e *statusError) GRPCStatus() *status.Status { return status.Convert(e.error) }

func (e *statusError) Unwrap() error { return e.cause }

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
// without a kind.
func Detail(err error) *errdetails.ErrorInfo {
	parts := problem.PartsOf(err)
	if parts.Kind == problem.Other {
		return nil
	}
	detail := &errdetails.ErrorInfo{Domain: domain, Reason: string(parts.Kind), Metadata: map[string]string{}}
	if field := Field(err); field != "" {
		detail.Metadata["field"] = field
	}
	for i := range parts.Remedies {
		for key, wording := range wordingsByKey(i, &parts.Remedies[i]) {
			detail.Metadata[key] = *wording
		}
	}
	return detail
}

// Parts reads the detail of [Detail]. Nodes of earlier releases send none.
func Parts(st *status.Status) (parts problem.Parts) {
	for _, detail := range st.Details() {
		info, isInfo := detail.(*errdetails.ErrorInfo)
		if !isInfo || info.Domain != domain {
			continue
		}
		parts = problem.Parts{Kind: problem.Kind(info.Reason), Field: info.Metadata["field"]}
		for i := 0; ; i++ {
			var remedy problem.Wordings
			for key, wording := range wordingsByKey(i, &remedy) {
				*wording = info.Metadata[key]
			}
			if remedy.CommandLine == "" || remedy.CommandLineChinese == "" {
				break
			}
			parts.Remedies = append(parts.Remedies, remedy)
		}
	}
	return parts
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

// Field returns the field that the message of a status error is about, or "".
func Field(err error) string { return problem.FieldOf(errors.New(status.Convert(err).Message())) }
