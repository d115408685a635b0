package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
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
		return problem.Errorf("endpoint: %s did not respond in time; %s", e.Address, tryAgainOrElsewhere)
	case e.Status.Code() != codes.Unavailable:
		return nil
	case !isConnectionFailure(message):
		return problem.Errorf("endpoint: %s cannot serve the request: %s", e.Address, message)
	case e.Alone:
		return problem.Errorf("endpoint: no response from %s (%s); check that the node is running",
			e.Address, connectionCause(message))
	}
	return problem.Errorf("endpoint: no response from %s (%s); %s",
		e.Address, connectionCause(message), checkNodeOrAskAnother)
}

// Remedies for failed calls.
var (
	checkNodeOrAskAnother = problem.Remedy("check that the node is running, or try another with --endpoint",
		"{console}check that the node is running")
	tryAgainOrElsewhere = problem.Remedy("{flag}try again, or use another node",
		"{console}try again, or use another node")
	useAnotherProfile = problem.Remedy("use another profile (--profile)",
		"open the console with a profile that has this permission")
)

// Chinese returns the Chinese text of the error, or "" if there is none. The text either comes from
// the node, or says why the node could not be reached.
func (e *CallError) Chinese() string {
	if text := certificateErrorText(e.Status.Message()); text != "" {
		return problem.Chinese(findHandshakeError(text))
	}
	return cmp.Or(rpcerror.Chinese(e.Status), problem.Chinese(e.explainSilence()))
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

// ProblemField returns the field that the error is about. It is for this module's use.
func (e *CallError) ProblemField() string {
	if text := certificateErrorText(e.Status.Message()); text != "" && e.Status.Code() == codes.Unavailable {
		return problem.FieldOf(findHandshakeError(text))
	}
	if err := e.explainSilence(); err != nil {
		return problem.FieldOf(err)
	}
	return rpcerror.Parts(e.Status).Field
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

// RefusedError means that the network has refused a command. The refused command may or may not be
// recorded in the ledger; see Receipt.Recorded.
type RefusedError struct{ Receipt *apiv1.Receipt }

func (e *RefusedError) Error() string {
	r := e.Receipt
	if r.Field == "" && r.Text == "" {
		return refusal(r.Result).Error()
	}
	return fmt.Sprintf("%s: %s: %s", r.Result, r.Field, r.Text)
}

// Chinese returns the Chinese text of the refusal, or "" if the receipt has none.
// [RefusalInChinese] then explains the kind of refusal.
func (e *RefusedError) Chinese() string {
	if e.Receipt.TextZh == "" {
		return ""
	}
	return i18n.Textf("the network has refused the command (%s). %s", e.Receipt.Result, e.Receipt.TextZh).Chinese()
}

// ProblemParts returns the remedies of the refusal. It is for this module's use.
func (e *RefusedError) ProblemParts() problem.Parts {
	return problem.PartsOf(refusalHint(e.Receipt.Result))
}

// ProblemField returns the field that the error is about. It is for this module's use.
func (e *LifetimeError) ProblemField() string { return problem.FieldOf(e.message()) }

// ProblemField returns the field that the error is about. It is for this module's use.
func (e *UnreadableLinesError) ProblemField() string { return problem.FieldOf(e.message()) }

// refusalHints has an explanation for each kind of refusal. It is used when the node sends no
// explanation of its own.
var refusalHints = map[risk.Refusal]error{
	risk.Malformed:    problem.Errorf("{refusal}the item is not valid in the network's protocol; use the same risknet version as the network"),
	risk.UnknownKey:   problem.Errorf("{refusal}the network does not know the signing key; add it by signing with a known key, or ask the hub to add it"),
	risk.BadSignature: problem.Errorf("{bad signature}the signature is missing or invalid; check the signing key in the profile"),
	risk.WrongNetwork: problem.Errorf("{wrong network}the command was signed for another network; check the profile"),
	risk.KeyRetired:   problem.Errorf("{refusal}the signing key was retired; sign with a key that is in use, or ask the hub to add a new key"),
	risk.TooNew:       problem.Errorf("{refusal}this machine's clock is ahead of the network's; correct the clock"),
	risk.TooOld:       problem.Errorf("{refusal}the command arrived too late; send it again"),
	risk.BadLifetime:  problem.Errorf("{bad lifetime}the command's validity period is not allowed; correct this machine's clock and try again"),
	risk.NotPermitted: problem.Errorf("{refusal}this institution is not authorized: its role or stage does not allow this (risknet institution list), or the listing belongs to another institution"),
	risk.NeedsCosigner: problem.Errorf("a prefix or domain this broad needs two hub keys; %s",
		problem.Remedy("add more cosigning_keys to the profile, or import with --draft so that another person can sign",
			"ask the hub's operator to cosign with a second key")),
	risk.AlreadyExists: problem.Errorf("{refusal}the item already exists"),
	risk.NotFound:      problem.Errorf("{refusal}there is no such listing"),
	risk.Ended:         problem.Errorf("{refusal}the listing is no longer current; report it again, or undo the lift with list undo"),
	risk.BadField:      problem.Errorf("{refusal}a field has a value that the network does not allow"),
	risk.BadExpiry:     problem.Errorf("the expiry is missing, in the past, or later than the risk code allows; see risknet list lives"),
	risk.EpochClosed:   problem.Errorf("{refusal}the command's token key is no longer in use; run the import again"),
	risk.TooMany:       problem.Errorf("{refusal}a network limit has been reached"),
	risk.BodyMismatch:  problem.Errorf("{body mismatch}the content differs from what was signed; try again"),
	risk.Unsupported:   problem.Errorf("{unsupported}the command specifies a protocol version that the node does not support; choose a supported version"),
	risk.NothingToDo:   problem.Errorf("{refusal}there is nothing to do"),
	risk.Cleared: problem.Errorf("the listing was lifted as an error; to list the subject again, %s; otherwise remove it from the file",
		problem.Remedy("import this record alone with the reference or date of the new evidence (--reference, --occurred-to)",
			"import this record alone with the reference or date of the new evidence (“Case number”, “Incident end date”)")),
}

func refusalHint(name string) error {
	kind, err := risk.ParseRefusal(name)
	if err == nil && refusalHints[kind] != nil {
		return refusalHints[kind]
	}
	return problem.Errorf("{refusal}the network rejected it")
}

// refusal returns the error for a record that the network refused. Its message has the reason and the remedy.
func refusal(name string) error { return &refusedRecord{name} }

type refusedRecord struct{ name string }

func (r *refusedRecord) Error() string   { return r.name + ": " + refusalHint(r.name).Error() }
func (r *refusedRecord) Chinese() string { return RefusalInChinese(r.name) }
func (r *refusedRecord) Unwrap() error   { return refusalHint(r.name) }

// ExitInChinese translates an "exit", the instructions for appealing against a listing. It replaces
// the English fields with Chinese. If the node sent no Chinese, it translates the texts of
// [risk.DefaultAppealInstructions]. Custom text is left unchanged.
func ExitInChinese(exit apiv1.AnswerExit) apiv1.AnswerExit {
	chinese := risk.AppealInstructions{How: exit.How, Papers: exit.Papers, Whom: exit.Whom}.Chinese()
	exit.How = cmp.Or(exit.HowZH, chinese.How)
	exit.Papers = cmp.Or(exit.PapersZH, chinese.Papers)
	exit.Whom = cmp.Or(exit.WhomZH, chinese.Whom)
	return exit
}

// RefusalInChinese explains a refusal in Chinese and suggests what to do.
func RefusalInChinese(name string) string {
	kind, err := risk.ParseRefusal(name)
	if err != nil {
		return name
	}
	return problem.Chinese(refusalHints[kind])
}

// CallInChinese explains a failed call in Chinese and suggests what to do.
func CallInChinese(err *CallError) string {
	if explanation := err.Chinese(); explanation != "" {
		return explanation
	}
	return problem.Chinese(explainCode(err.Status.Code()))
}

// explainCode returns the meaning of a status code, for an error that has no Chinese text of its own.
func explainCode(code codes.Code) error {
	switch code {
	case codes.Unavailable:
		return problem.Errorf("the node cannot answer now; %s", checkNodeOrAskAnother)
	case codes.PermissionDenied, codes.Unauthenticated:
		return problem.Errorf("this institution or certificate may not do this; %s", useAnotherProfile)
	case codes.InvalidArgument, codes.OutOfRange:
		return problem.Errorf("a field of the request is wrong; correct the field that is named")
	case codes.NotFound:
		return problem.Errorf("what you asked for was not found")
	case codes.AlreadyExists:
		return problem.Errorf("a colleague is handling this or has done so; ask them first")
	case codes.ResourceExhausted:
		return problem.Errorf("a limit of the node is reached; try again later")
	case codes.FailedPrecondition:
		return problem.Errorf("this cannot be done in the current state")
	}
	return problem.Errorf("the node returned an error")
}

// IsInvalidRequest reports whether the node rejected the request as invalid, so that retrying is pointless.
func (e *CallError) IsInvalidRequest() bool { return e.Status.Code() == codes.InvalidArgument }

// IsNotFound reports whether the node does not have the requested record.
func (e *CallError) IsNotFound() bool { return e.Status.Code() == codes.NotFound }

// gRPC keeps only the text of a connection's error, so the functions in this file search that text.

// isConnectionFailure reports whether the message of a status comes from gRPC's transport, not from a node.
func isConnectionFailure(message string) bool {
	return strings.HasPrefix(message, "connection error") || strings.HasPrefix(message, "error reading")
}

// connectionCause returns the cause of a failed connection, without the text that gRPC adds.
func connectionCause(message string) i18n.Text {
	message = strings.TrimSuffix(strings.TrimPrefix(message, `connection error: desc = "`), `"`)
	message = strings.TrimPrefix(message, "transport: ")
	for _, other := range []string{"missing selected ALPN property", "first record does not look like a TLS handshake"} {
		if strings.Contains(message, other) {
			return i18n.Textf("the service at that address is not a node's API; `risknet cluster status` shows the addresses")
		}
	}
	if _, cause, ok := strings.Cut(message, ": connect: "); ok { // the text before it repeats the address
		return i18n.Pair("%s", "%s", cause)
	}
	message = strings.TrimPrefix(message, "Error while dialing: ")
	return i18n.Pair("%s", "%s", message)
}

const handshakeFailed = "authentication handshake failed: "

// certificateErrorText extracts one of our certificate errors from a gRPC error message. It returns ""
// for any other error. Certificate errors need an operator, so they are not worth retrying.
func certificateErrorText(message string) string {
	_, desc, _ := strings.Cut(message, "desc = ")
	if unquoted, err := strconv.Unquote(desc); err == nil {
		message = unquoted
	}
	_, text, _ := strings.Cut(message, handshakeFailed)
	if strings.HasPrefix(text, "endpoint: ") || strings.HasPrefix(text, "profile: ") {
		return text
	}
	return ""
}

// hasStaleScopes reports whether a node refused tokens that were made with outdated scopes. Nodes say so only
// with these words.
func hasStaleScopes(err error) bool {
	return status.Code(err) == codes.FailedPrecondition && strings.Contains(err.Error(), "scopes_version: ")
}
