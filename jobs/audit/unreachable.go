package audit

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"syscall"

	"github.com/risknet/risknet/internal/i18n"
)

// unreachableError means that a request to a node failed without an answer.
type unreachableError struct {
	address     string
	fromProfile bool // the address is the profile's http setting
	err         error
}

func (e *unreachableError) Unwrap() error { return e.err }

func (e *unreachableError) Error() string { return e.text().String() }

// Chinese returns the Chinese text of the error.
func (e *unreachableError) Chinese() string { return e.text().Chinese() }

func (e *unreachableError) text() i18n.Text {
	cause := connectionCause(e.err)
	if e.fromProfile {
		return i18n.Textf("the profile's node at %s cannot be reached (%s); check that it is running, and that the profile's \"http\" address is correct", e.address, cause)
	}
	return i18n.Textf("%s cannot be reached (%s)", e.address, cause)
}

// explainConnectionError rewords the error of a failed request. It does not change the error if ctx
// is done, because the node is not the cause then.
func (l *Log) explainConnectionError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return err
	}
	return &unreachableError{l.address, l.keyFromProfile, err}
}

// connectionCause returns the cause of a failed request in a few words. The console's verification
// page recognises "connection refused", "connection reset", "no such host" and "no route to host".
func connectionCause(err error) i18n.Text {
	dnsErr, isDNSError := errors.AsType[*net.DNSError](err)
	netErr, isNetError := errors.AsType[net.Error](err)
	_, isNotTLS := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case isDNSError && dnsErr.IsNotFound:
		return i18n.Textf("{connection}no such host")
	case isDNSError:
		return i18n.Textf("{connection}the host name could not be looked up")
	case errors.Is(err, syscall.ECONNREFUSED):
		return i18n.Textf("{connection}connection refused")
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return i18n.Textf("{connection}no route to host")
	case errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return i18n.Textf("{connection}connection reset or closed")
	case isNetError && netErr.Timeout():
		return i18n.Textf("{connection}no answer in time")
	case isNotTLS, errors.Is(err, http.ErrSchemeMismatch):
		return i18n.Textf("{connection}the service at that address does not use TLS")
	}
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		err = urlErr.Err // without the method and the URL
	}
	return i18n.Textf("%s", err)
}
