package client

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/rpcerror"
)

// CallError reports a failed call or connection to a node. It carries the gRPC status code, and its
// message is written for the user.
type CallError struct {
	Address string
	Status  *status.Status
	Alone   bool // only this node can serve the call, so the message suggests no other
}

func (e *CallError) Error() string {
	if text := certificateErrorText(e.Status.Message()); text != "" && e.Status.Code() == codes.Unavailable {
		return text
	}
	if err := e.explainSilence(); err != nil {
		return err.Error()
	}
	return e.Status.Message()
}

// explainSilence returns the error for a node that did not answer or could not, and nil for other failures.
func (e *CallError) explainSilence() error {
	message := e.Status.Message()
	switch {
	case e.Status.Code() == codes.DeadlineExceeded:
		return problem.Errorf("endpoint: %s did not answer in time; %s", e.Address, tryAgainOrElsewhere)
	case e.Status.Code() != codes.Unavailable:
		return nil
	case !isConnectionFailure(message):
		return problem.Errorf("endpoint: %s cannot answer: %s", e.Address, message)
	case e.Alone:
		return problem.Errorf("endpoint: no answer from %s (%s); check that the node is running", e.Address, connectionCause(message))
	}
	return problem.Errorf("endpoint: no answer from %s (%s); %s", e.Address, connectionCause(message), checkNodeOrAskAnother)
}

// Remedies for failed calls.
var (
	checkNodeOrAskAnother = problem.Remedy("check that the node is running, or ask another with --endpoint", "{console}check that the node is running")
	tryAgainOrElsewhere   = problem.Remedy("{flag}try again, or use another node", "{console}try again, or use another node")
	useAnotherProfile     = problem.Remedy("use another profile (--profile)", "open the console with a profile that may do this")
)

// Chinese returns the Chinese text of the error, or "" if there is none. The text either comes from
// the node, or says why the node could not be reached.
func (e *CallError) Chinese() string {
	if text := certificateErrorText(e.Status.Message()); text != "" {
		return problem.Chinese(findHandshakeError(text))
	}
	for _, detail := range e.Status.Details() {
		if text, ok := detail.(*errdetails.LocalizedMessage); ok && strings.HasPrefix(text.Locale, "zh") {
			return text.Message
		}
	}
	return problem.Chinese(e.explainSilence())
}

// ProblemParts returns the kind, field and remedies that the node sent, and the remedies that this
// package adds. It is for this module's use.
func (e *CallError) ProblemParts() problem.Parts {
	parts := rpcerror.Parts(e.Status)
	handshakeErr := findHandshakeError(certificateErrorText(e.Status.Message()))
	own := problem.PartsOf(errors.Join(handshakeErr, e.explainSilence(), explainCode(e.Status.Code())))
	parts.Remedies = append(parts.Remedies, own.Remedies...)
	return parts
}

// Temporary reports whether the same call may succeed later, or at another node.
func (e *CallError) Temporary() bool { return retryable(e) }

// GRPCStatus lets [status.Code] see the code.
func (e *CallError) GRPCStatus() *status.Status { return e.Status }

// wrapCallError wraps a gRPC error in an error with a readable text, usually a [CallError]. It
// returns other errors unchanged.
func wrapCallError(address string, err error) error {
	if err == nil {
		return nil
	}
	s, ok := status.FromError(err)
	switch {
	case !ok:
		return err
	case s.Code() == codes.Canceled:
		return problem.Errorf("the call to %s was canceled: %w", address, context.Canceled)
	}
	return &CallError{Address: address, Status: s}
}
