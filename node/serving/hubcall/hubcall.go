// Package hubcall authenticates calls that are restricted to the hub. The hub is the institution
// that administers the network.
//
// A call is signed with one of the hub's keys. The signature also covers a domain string that is
// specific to the kind of call, so it cannot be replayed as another kind of call or as a ledger
// command.
package hubcall

import (
	"crypto/ed25519"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// Keys provides the hub's ID and the public keys of all institutions. The store implements it.
type Keys interface {
	Network() (*risk.Network, error)
	AuthorKeys() ([]*risk.AuthorKey, error)
}

// Request carries a signed, encoded call.
type Request interface {
	GetCall() []byte
	GetKey() string
	GetSignature() []byte
}

// Call is a decoded call. It is bound to one network and time.
type Call interface {
	UnmarshalVT([]byte) error
	GetNetworkId() []byte
	GetTimeMs() int64
}

// maxSkewMillis is the largest allowed difference between a call's time and the node's clock.
const maxSkewMillis = risk.MaxAheadMillis

// Read verifies request and decodes it into call. The request must be signed with a current key of
// the hub, be for this network, and be recent.
//
// subjectAndVerb begins the sentence in the authentication error. For example, "drafts are" produces
// "drafts are only for holders of a current signing key of the hub".
func Read(keys Keys, now time.Time, domain, subjectAndVerb string, request Request, call Call) error {
	if err := verifyAndDecode(keys, now, domain, subjectAndVerb, request, call); err != nil {
		return err
	}
	return validateTime(call, now)
}

// ReadFromInstitution is like [Read], for a call that must be signed with a current key of the node's
// own institution. A node that does not know its reporting id passes zero, and accepts the key of any
// institution. The caller's certificate then shows alone to whom it belongs.
func ReadFromInstitution(keys Keys, reporter risk.ID, now time.Time, domain string, request Request, call Call) error {
	maySign := func(_ *risk.Network, key *risk.AuthorKey) bool { return reporter.IsZero() || key.Reporter == reporter }
	refusal := problem.Errorf("key: a current signing key of the node's institution is required; set signing_key in your profile to such a key")
	if err := verifySigner(keys, now, domain, maySign, refusal, request, call); err != nil {
		return err
	}
	return validateTime(call, now)
}

func validateTime(call Call, now time.Time) error {
	if skewMillis := call.GetTimeMs() - now.UnixMilli(); skewMillis > maxSkewMillis || skewMillis < -maxSkewMillis {
		return clockError(skewMillis)
	}
	return nil
}

func clockError(skewMillis int64) error {
	return rpcerror.Errorf(problem.Invalid, "time_ms: the call's time differs by %d s from this node's clock; check the clocks on both machines", skewMillis/1000)
}

func verifyAndDecode(keys Keys, now time.Time, domain, subjectAndVerb string, request Request, call Call) error {
	isOfHub := func(network *risk.Network, key *risk.AuthorKey) bool { return key.Reporter == network.Hub }
	refusal := problem.Errorf("key: %s only for holders of a current signing key of the hub; set signing_key in your profile to such a key", subjectAndVerb)
	return verifySigner(keys, now, domain, isOfHub, refusal, request, call)
}

func verifySigner(
	keys Keys, now time.Time, domain string, maySign func(*risk.Network, *risk.AuthorKey) bool, refusal error,
	request Request, call Call,
) error {
	network, err := keys.Network()
	if err != nil {
		return env.InternalError(err)
	}
	if network == nil {
		return serving.ErrNoState
	}
	authorKeys, err := keys.AuthorKeys()
	if err != nil {
		return env.InternalError(err)
	}
	i := slices.IndexFunc(authorKeys, func(k *risk.AuthorKey) bool {
		return maySign(network, k) && k.Public.ID().String() == request.GetKey() && k.InUse(now.UnixMilli())
	})
	if i < 0 || !ed25519.Verify(authorKeys[i].Public.Bytes[:], append([]byte(domain), request.GetCall()...), request.GetSignature()) {
		return rpcerror.WithCode(codes.Unauthenticated, refusal)
	}
	if err := call.UnmarshalVT(request.GetCall()); err != nil {
		return status.Errorf(codes.InvalidArgument, "call: %v", err)
	}
	if string(call.GetNetworkId()) != string(network.ID[:]) {
		return rpcerror.Errorf(problem.Invalid, "network_id: the call is for a different network")
	}
	return nil
}
