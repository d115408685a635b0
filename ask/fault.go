package ask

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
)

// nodeError is a failure of one node. Another node may still be able to answer.
type nodeError struct {
	error
	state int32 // the node's state, as implied by the failure
	// retryAfter is how long to wait before retrying this node, or noRetry.
	retryAfter time.Duration
}

const noRetry = time.Duration(-1)

func (e *nodeError) Unwrap() error { return e.error }

// noAnswerError collects the error from each node after all of them have failed.
type noAnswerError struct{ nodeErrors []error }

func (e *noAnswerError) Error() string {
	texts := make([]string, len(e.nodeErrors))
	for i, err := range e.nodeErrors {
		texts[i] = err.Error()
	}
	return ErrNoAnswer.Error() + ": " + strings.Join(texts, "; ")
}

// Chinese returns the Chinese message, including those node errors that have a translation.
func (e *noAnswerError) Chinese() string {
	return strings.TrimSuffix(problem.Chinese(ErrNoAnswer)+"："+problem.Chinese(errors.Join(e.nodeErrors...)), "：")
}

func (e *noAnswerError) Unwrap() []error { return append([]error{ErrNoAnswer}, e.nodeErrors...) }

// retryAfter returns the shortest delay after which some node can be retried, or noRetry if none
// can.
func (e *noAnswerError) retryAfter() time.Duration {
	shortest := noRetry
	for _, err := range e.nodeErrors {
		if nodeErr, ok := errors.AsType[*nodeError](err); ok && nodeErr.retryAfter != noRetry && (shortest == noRetry || nodeErr.retryAfter < shortest) {
			shortest = nodeErr.retryAfter
		}
	}
	return shortest
}

// transportError converts a connection error or timeout to a *nodeError with a helpful message.
func (n *node) transportError(err error) error {
	if nodeErr, ok := errors.AsType[*nodeError](err); ok {
		return nodeErr
	}
	if errors.Is(err, context.DeadlineExceeded) || n.client.loaded.Load() == nil {
		return &nodeError{state: unreachable, error: problem.Errorf("%s did not answer in time", n.address)}
	}
	explainedErr := identity.ExplainHandshake(n.tlsConfig(), n.client.config.Certificate, n.address, err)
	if !errors.Is(err, explainedErr) { // only certificate problems are reworded
		return &nodeError{error: explainedErr, state: unreachable, retryAfter: noRetry}
	}
	return &nodeError{state: unreachable, error: problem.Errorf("no answer from %s (%w); check that the node is running and that you are using its listen.http address, not listen.api", n.address, err)}
}

// protocolError is an error response in the Connect RPC protocol.
type protocolError struct {
	Code    string
	Message string
	Details []struct {
		Debug struct{ Locale, Message, RetryDelay string }
	}
}

func (e *protocolError) Error() string { return e.Message }

// Chinese returns the node's Chinese message, or "" if it sent none.
func (e *protocolError) Chinese() string {
	for _, detail := range e.Details {
		if strings.HasPrefix(detail.Debug.Locale, "zh") {
			return detail.Debug.Message
		}
	}
	return ""
}

// retryAfter returns the delay that the node requested.
func (e *protocolError) retryAfter() (delay time.Duration) {
	for _, detail := range e.Details {
		if detail.Debug.RetryDelay != "" {
			delay, _ = time.ParseDuration(detail.Debug.RetryDelay) // zero if malformed
		}
	}
	return max(0, delay)
}

// responseError converts a non-200 response to an error. It returns a *nodeError if another node
// might succeed.
func (n *node) responseError(status int, body []byte) error {
	protoErr := &protocolError{}
	if err := json.Unmarshal(body, protoErr); err != nil || protoErr.Code == "" {
		if status == http.StatusServiceUnavailable { // /readyz responds in plain text
			return &nodeError{state: unready, error: fmt.Errorf("%s: %s", n.address, strings.TrimSpace(string(body)))}
		}
		return &nodeError{state: unready, retryAfter: noRetry, error: problem.Errorf("%s responded with HTTP %d; check that this is a node's listen.http address, and upgrade the node if it is older than this program", n.address, status)}
	}
	switch protoErr.Code {
	case "resource_exhausted":
		return &nodeError{error: problem.Errorf("%s is busy: %w", n.address, protoErr), state: ready, retryAfter: protoErr.retryAfter()}
	case "unavailable", "deadline_exceeded", "aborted":
		return &nodeError{error: problem.Errorf("%s cannot answer: %w", n.address, protoErr), state: unready}
	}
	return protoErr
}
