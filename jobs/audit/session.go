package audit

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// Session reads the ledger from the node configured in a client profile.
type Session struct {
	Profile *client.Profile
	TLS     *tls.Config
	Log     *Log
	Network risk.Hash // zero if the profile does not specify a network
}

// Open returns a session for a profile. The caller must close its Log.
func Open(profile *client.Profile) (*Session, error) {
	s := &Session{Profile: profile}
	var err error
	if s.TLS, err = profile.TLS(); err != nil {
		return nil, err
	}
	if profile.Network != "" {
		if s.Network, err = risk.ParseHash(profile.Network); err != nil {
			return nil, err
		}
	}
	if s.Log, err = OpenLog(profile.HTTP, profile.LogKey, s.TLS); err == nil {
		s.Log.decrypter = &complaintDecrypter{session: s}
	}
	return s, err
}

// memoryLimit is the default for GOMEMLIMIT in an audit. An audit needs at most 400 MB, whatever
// the size of the ledger. Without a limit, uncollected garbage would grow the process well beyond
// that.
const memoryLimit = 640 << 20

// LimitMemory sets the runtime's soft memory limit. Call it before verifying a ledger.
func LimitMemory() {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(memoryLimit)
	}
}

// Verification holds the options for [Session.Verify].
type Verification struct {
	Options
	// States enables verification of the records that each node stores.
	States bool
	// Evidence enables comparison of the nodes' checkpoints, and collects evidence of
	// contradictions. It also requires the ledger to extend the checkpoint saved by an earlier
	// audit, even if [Options.Anew] discards that audit's state.
	Evidence bool
	// Passed, if not nil, is called after the ledger has been verified and before the nodes' records
	// are read.
	Passed func()
}

// VerificationResult holds the results of a verification. After an error, it may be incomplete.
type VerificationResult struct {
	Signed *SignedCheckpoint // the checkpoint that was verified
	Report *Report           // nil if the ledger did not pass
	Nodes  []NodeReport      // results for the records of each node
	Alarms []Alarm           // see [Verification.Evidence]
}

// Verify verifies the current ledger. On error, it returns the partial results, or nil if it could
// not fetch a checkpoint. Bad records on a node are reported in [VerificationResult.Nodes] rather
// than as an error.
func (s *Session) Verify(ctx context.Context, v Verification) (*VerificationResult, error) {
	signed, err := s.Log.Checkpoint(ctx)
	if err != nil {
		return nil, err
	}
	v.Network = s.Network
	result := &VerificationResult{Signed: signed}
	if v.Evidence && v.Anew {
		err = s.Log.compareWithSavedCheckpoint(ctx, v.Keep, signed) // v.Keep is the audit directory
	}
	var replica *Replica
	var report *Report
	if err == nil {
		replica, report, err = VerifyAt(ctx, s.Log, signed, signed.Size, v.Options)
	}
	if err != nil {
		if changed, ok := errors.AsType[*ChangedError](err); ok && v.Evidence {
			result.Alarms = changed.toAlarms(ctx, s.Log, s.Network)
		}
		return result, err
	}
	result.Report = report
	if v.Passed != nil {
		v.Passed()
	}
	if v.States {
		result.Nodes, err = replica.States(ctx, s.TLS)
		if err == nil {
			if forbidden, ok := errors.AsType[*ForbiddenError](result.Nodes[0].Err); ok {
				result.Nodes, err = nil, problem.Errorf("state: %w; use the profile of the auditor or the hub", forbidden)
			}
		}
	}
	if v.Evidence && err == nil {
		result.Alarms, err = replica.findContradictions(ctx, Network{TLS: s.TLS}, result.Nodes)
	}
	return result, errors.Join(err, replica.Close())
}

// StateAt rebuilds the state at a past ledger size, so that payments can be checked against it; see
// [Replica.StateAt]. Data erased since then is missing. The report describes the applied part of the
// ledger.
func (s *Session) StateAt(ctx context.Context, signed *SignedCheckpoint, size uint64, at time.Time, keys []serving.TokenKey, o Options) (*PastState, *Report, error) {
	o.Network, o.Bodies = s.Network, true
	replica, report, err := VerifyAt(ctx, s.Log, signed, size, o)
	if err != nil {
		return nil, nil, err
	}
	past, err := replica.StateAt(ctx, keys, at)
	if err != nil {
		return nil, nil, errors.Join(err, replica.Close())
	}
	return past, report, nil
}

// Nodes returns the nodes of the network as reported by the session's node, without verification.
func (s *Session) Nodes(ctx context.Context) ([]*apiv1.Node, error) {
	conn, err := client.DialNode(s.Profile.Endpoint, s.TLS)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	response, err := apiv1.NewRegistryClient(conn).Network(ctx, &apiv1.NetworkRequest{})
	return response.GetNodes(), err
}

// TokenKeys returns the keys for hashing identifiers. It fetches the current keys from the
// session's node, and adds older keys from the given file if it exists.
func (s *Session) TokenKeys(ctx context.Context, file string) ([]serving.TokenKey, error) {
	conn, err := client.DialNode(s.Profile.Endpoint, s.TLS)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	keys, err := TokenKeys(ctx, apiv1.NewTokensClient(conn))
	if err != nil {
		return nil, err
	}
	fileKeys, err := node.LoadTokenKeys(file)
	if errors.Is(err, fs.ErrNotExist) {
		return keys, nil
	}
	for _, key := range fileKeys {
		if !slices.ContainsFunc(keys, func(k serving.TokenKey) bool { return k.Epoch == key.Epoch }) {
			keys = append(keys, key)
		}
	}
	return keys, err
}

// TokenKeys fetches the current keys for hashing identifiers from a node.
func TokenKeys(ctx context.Context, tokensClient apiv1.TokensClient) ([]serving.TokenKey, error) {
	response, err := tokensClient.Keyring(ctx, &apiv1.KeyringRequest{})
	if err != nil {
		return nil, fmt.Errorf("token key: %w", err)
	}
	var keys []serving.TokenKey
	for _, k := range response.Keys {
		if len(k.Secret) == 32 {
			keys = append(keys, serving.TokenKey{Epoch: risk.Epoch(k.Epoch), Secret: [32]byte(k.Secret)})
		}
	}
	return keys, nil
}
