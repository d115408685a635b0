package client

import (
	"context"
	"fmt"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// CallError reports a failed call or connection to a node. It carries the gRPC status code, and its
// message is written for the user.
type CallError struct {
	Address string
	Status  *status.Status
	Alone   bool // only this node can serve the call, so the message suggests no other
}

func (e *CallError) Error() string {
	switch e.Status.Code() {
	case codes.Unavailable:
		if text := certificateErrorText(e.Status.Message()); text != "" {
			return text
		}
		if !strings.HasPrefix(e.Status.Message(), "connection error") && !strings.HasPrefix(e.Status.Message(), "error reading") {
			return fmt.Sprintf("endpoint: %s cannot answer: %s", e.Address, e.Status.Message())
		}
		other := ", or ask another with --endpoint"
		if e.Alone {
			other = ""
		}
		return fmt.Sprintf("endpoint: no answer from %s (%s); check that the node is running%s", e.Address, connectionCause(e.Status.Message()), other)
	case codes.DeadlineExceeded:
		return fmt.Sprintf("endpoint: %s did not answer in time; try again, or use another node", e.Address)
	default:
		return e.Status.Message()
	}
}

// Chinese returns the Chinese text of the error, or "" if there is none. The text either comes from
// the node or describes a failed TLS handshake.
func (e *CallError) Chinese() string {
	if text := certificateErrorText(e.Status.Message()); text != "" {
		return handshakeInChinese(text)
	}
	for _, detail := range e.Status.Details() {
		if text, ok := detail.(*errdetails.LocalizedMessage); ok && strings.HasPrefix(text.Locale, "zh") {
			return text.Message
		}
	}
	return ""
}

// Temporary reports whether the same call may succeed later, or at another node.
func (e *CallError) Temporary() bool { return retryable(e) }

// connectionCause returns the cause of a failed connection, without the text that gRPC adds.
func connectionCause(message string) string {
	message = strings.TrimSuffix(strings.TrimPrefix(message, `connection error: desc = "`), `"`)
	message = strings.TrimPrefix(message, "transport: ")
	for _, other := range []string{"missing selected ALPN property", "first record does not look like a TLS handshake"} {
		if strings.Contains(message, other) {
			return "the service at that address is not a node's API; `risknet cluster status` shows the addresses"
		}
	}
	if _, cause, ok := strings.Cut(message, ": connect: "); ok { // the text before it repeats the address
		return cause
	}
	return strings.TrimPrefix(message, "Error while dialing: ")
}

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
		return fmt.Errorf("the call to %s was canceled: %w", address, context.Canceled)
	}
	return &CallError{Address: address, Status: s}
}

// RefusedError means that the network has refused a command. The refused command may or may not be
// recorded in the ledger; see Receipt.Recorded.
type RefusedError struct{ Receipt *apiv1.Receipt }

func (e *RefusedError) Error() string {
	r := e.Receipt
	if r.Field == "" && r.Text == "" {
		return r.Result + ": " + refusalHint(r.Result)
	}
	return fmt.Sprintf("%s: %s: %s", r.Result, r.Field, r.Text)
}

// refusalHints has an explanation for each kind of refusal. It is used when the node sends no
// explanation of its own.
var refusalHints = map[risk.Refusal]string{
	risk.Malformed:     "the item is not valid in the network's protocol; use the same risknet version as the network",
	risk.UnknownKey:    "the network does not know the signing key; add it by signing with a known key, or ask the hub to add it",
	risk.KeyRetired:    "the signing key was retired; sign with a key that is in use, or ask the hub to add a new key",
	risk.TooNew:        "this machine's clock is ahead of the network's; correct the clock",
	risk.TooOld:        "the command arrived too late; send it again",
	risk.NotPermitted:  "this institution may not do this: its role or stage does not allow it (risknet institution list), or the listing belongs to another institution",
	risk.NeedsCosigner: "a prefix or domain this broad needs two hub keys; add more cosigning_keys to the profile, or import with --draft so that another person can sign",
	risk.NotFound:      "there is no such listing",
	risk.Ended:         "the listing has ended; report it again, or undo its withdrawal with list undo",
	risk.BadField:      "a field has a value that the network does not allow",
	risk.BadExpiry:     "the expiry is missing, in the past, or later than the risk code allows; see risknet list lives",
	risk.EpochClosed:   "the command's token key is no longer in use; run the import again",
	risk.TooMany:       "a network limit has been reached",
	risk.AlreadyExists: "the item already exists",
	risk.NothingToDo:   "there is nothing to do",
	risk.Cleared:       "the listing was lifted as an error; to list the subject again, import this record alone with the reference or date of the new evidence (--reference, --occurred-to)",
}

func refusalHint(name string) string {
	kind, err := risk.ParseRefusal(name)
	if err == nil && refusalHints[kind] != "" {
		return refusalHints[kind]
	}
	return "the network refused it"
}

// refusal returns the error for a record that the network refused. Its message explains why and what to do.
func refusal(name string) error { return &refusedRecord{name} }

type refusedRecord struct{ name string }

func (r *refusedRecord) Error() string   { return r.name + ": " + refusalHint(r.name) }
func (r *refusedRecord) Chinese() string { return RefusalInChinese(r.name) }
