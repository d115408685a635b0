package consensus

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/internal/problem"
)

// faultLog logs failed calls to other servers without flooding the log. Raft retries a failed call
// several times a second and logs every attempt. Instead, faultLog logs one line when a fault
// begins, reminders at growing intervals, and one line when the fault ends.
type faultLog struct {
	mu    sync.Mutex
	byKey map[faultKey]*callFault
}

// faultKey identifies a server and the kind of call that fails.
type faultKey struct {
	server string
	kind   callKind
}

// callKind is a kind of Raft RPC. Faults are tracked per kind, because one kind can fail while
// others succeed. For example, a server with a full disk answers heartbeats but refuses entries.
type callKind string

const (
	anyCall       callKind = "" // affects every kind: no connection, or a bad certificate
	heartbeatCall callKind = "heartbeats"
	entriesCall   callKind = "entries"
	voteCall      callKind = "votes"
	snapshotCall  callKind = "snapshots"
)

// callFault is the state of one fault at one server.
type callFault struct {
	since         time.Time // time of the first failure
	count         int       // failures since the last log line
	lastUntrusted time.Time // time of the last certificate error
	lastMessage   string    // empty if the fault has not been logged
	limiter       logRateLimiter
}

// quietError marks an error that needs no further log line, usually because faultLog has handled
// it. Raft's log line for a quietError is demoted to debug level.
type quietError struct{ error }

// Unwrap returns the underlying error.
func (e quietError) Unwrap() error { return e.error }

const (
	msgUnreachable = "another node cannot be reached: check that it is running and its address is right"
	msgUntrusted   = "the certificate of a node was refused: see docs/operate/certificates.md"
	msgRefused     = "another node refuses this node's messages: see the error for the cause"
)

// These limits keep a log line within 300 bytes, even as JSON. The error text is truncated so that
// the message, address and error together fit in maxFaultLogTextBytes. However, at least
// minLoggedErrorBytes bytes of the error are kept. Raft logs the full error at debug level.
const (
	maxFaultLogTextBytes = 165
	minLoggedErrorBytes  = 40
)

// record tracks the result of a call. It wraps a non-nil err in a quietError, unless err only says
// that the transport was shut down or does not support pipelining.
func (f *faultLog) record(log *raftLogger, kind callKind, id raft.ServerID, address raft.ServerAddress, err error) error {
	if err == nil {
		f.recordSuccess(log, faultKey{string(id), anyCall}, address)
		f.recordSuccess(log, faultKey{string(id), kind}, address)
		return nil
	}
	if errors.Is(err, raft.ErrTransportShutdown) || errors.Is(err, raft.ErrPipelineReplicationNotSupported) {
		return err
	}
	message := messageFor(err)
	if message != msgRefused {
		kind = anyCall
	} else {
		f.recordSuccess(log, faultKey{string(id), anyCall}, address) // the server is reachable
	}
	f.recordFailure(log, faultKey{string(id), kind}, address, message, err)
	return quietError{err}
}

// messageFor returns the log message for a failed call. A server that is down can cause a different
// error on each attempt. These errors all map to one message, so that they count as a single fault.
func messageFor(err error) string {
	var netErr net.Error
	var certErr *tls.CertificateVerificationError
	text := err.Error()
	switch {
	case errors.As(err, &certErr), strings.Contains(text, "tls: "), strings.Contains(text, "x509: "), problem.FieldOf(err) == "certificate":
		return msgUntrusted
	case errors.As(err, &netErr), errors.Is(err, errGateDisconnected), hasClosedConnError([]any{err}), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return msgUnreachable
	}
	return msgRefused
}

// recordFailure counts a failed call. It logs the failure if the message is new or a reminder is
// due.
func (f *faultLog) recordFailure(log *raftLogger, key faultKey, address raft.ServerAddress, message string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	fault := f.byKey[key]
	if fault == nil {
		fault = &callFault{}
		if f.byKey == nil {
			f.byKey = map[faultKey]*callFault{}
		}
		f.byKey[key] = fault
	}
	now := time.Now()
	if fault.since.IsZero() {
		fault.since = now
	}
	fault.count++
	switch {
	case message == msgUntrusted:
		fault.lastUntrusted = now
	case now.Sub(fault.lastUntrusted) < time.Minute:
		message = msgUntrusted // a certificate error often shows up as a connection reset
	}
	if !fault.limiter.allow(now, fault.lastMessage != message) {
		return
	}
	attrs := []any{"peer", string(address), "error", truncateErrorText(err.Error(), maxFaultLogTextBytes-len(message)-len(address))}
	if fault.lastMessage == message {
		attrs = append(attrs, "failures", fault.count, "for", now.Sub(fault.since).Round(time.Second).String())
	}
	log.output.Error(message, attrs...)
	fault.lastMessage, fault.count = message, 0
}

// recordSuccess ends the fault for key, if any. It logs the recovery only if the fault was logged.
func (f *faultLog) recordSuccess(log *raftLogger, key faultKey, address raft.ServerAddress) {
	f.mu.Lock()
	defer f.mu.Unlock()
	fault := f.byKey[key]
	if fault == nil {
		return
	}
	if fault.lastMessage == "" {
		fault.since, fault.count = time.Time{}, 0
		return
	}
	now := time.Now()
	if !fault.limiter.allow(now, true) {
		return // rate limited; a later success logs the recovery
	}
	message := "another node can be reached again"
	if key.kind != anyCall {
		message = "another node accepts this node's messages again"
	}
	log.output.Info(message, "peer", string(address), "after", now.Sub(fault.since).Round(time.Second).String())
	*fault = callFault{limiter: fault.limiter}
}

func truncateErrorText(text string, limit int) string {
	limit = max(limit, minLoggedErrorBytes)
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "…"
}
