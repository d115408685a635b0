package exceptions

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/verification"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

// IdentityChecks records which payers passed identity verification in the last 24 hours. Only hashes
// and amounts are stored; see check.IdentityKeys and package verification.
//
// The records are stored and replicated like exceptions (local overrides of the advice), but in a
// separate replicatedSet. They therefore never appear in exception lists, counts or client caches.
type IdentityChecks struct {
	apiv1.UnimplementedAttestationsServer
	*replicatedSet
	payers     Payers
	alarmUntil atomic.Int64
	// Failures, if not nil, learns of each failed identity check that names a transaction id.
	Failures interface {
		RecordFailure(ctx context.Context, named *check.Query) error
	}
	// Payments completes the payment that a successful identity check names. If it is nil, an identity check covers
	// all payments on its device.
	Payments interface {
		Complete(ctx context.Context, caller identity.Identity, subjects []*apiv1.Subject, passed *verification.Passed) error
	}
}

// NewIdentityChecks loads the identity checks from the node's data directory. A damaged file is not
// fatal, since payers merely have to verify their identity again. A read error is fatal, because the
// file may be intact.
func NewIdentityChecks(e *env.Env, checker *check.Checker, payers Payers) (*IdentityChecks, error) {
	checks := &IdentityChecks{replicatedSet: newReplicatedSet(e, checker, "identitychecks.log"), payers: payers}
	checks.publish, checks.errorField = checker.SetIdentityChecks, "subjects"
	checks.copyStep.Run = checks.fetch
	// The extra quarter is for changes that end an identity check, and for other nodes' changes, which may do so.
	checks.maxTokens += checks.maxTokens / 4
	deletionTime := checks.DeletionTime()
	_, _, err := checks.loadFile(deletionTime)
	if durable.IsReadError(err) {
		return nil, fmt.Errorf("identity checks: %w", err)
	}
	if err != nil {
		checks.Log.Warn("cannot read the identity checks; payers will have to verify their identity again", "error", err)
		if err := checks.file.rewrite(checks.snapshotParts(checks.currentSet(), deletionTime)); err != nil {
			return nil, err
		}
	}
	checks.publish(checks.currentSet())
	return checks, nil
}

// maxIdentityValidityMillis is the longest time for which an identity check is valid.
const maxIdentityValidityMillis = verification.MaxValidityMillis

// cancel revokes a payer's identity checks. It also records a failed check under deviceKeys, which
// invalidates all earlier identity checks made on the same device.
func (checks *IdentityChecks) cancel(keys, deviceKeys []check.IdentityKey) (changes []check.ExceptionChange, hadValidCheck bool, err error) {
	set, now := checks.currentSet(), checks.Now().UnixMilli()
	hadValidCheck = slices.ContainsFunc(keys, func(k check.IdentityKey) bool {
		old := set.Lookup(k.Key)
		return old != nil && old.InForce(now)
	})
	// Another node may have a check that this node does not know yet. Without a device, only the
	// revocation cancels that check.
	if hadValidCheck || len(deviceKeys) == 0 {
		if changes, err = checks.add(keys, 0, 0); err != nil {
			return nil, false, err
		}
	}
	deviceChanges, err := checks.add(deviceKeys, 0, checks.Now().UnixMilli()+maxIdentityValidityMillis)
	return append(changes, deviceChanges...), hadValidCheck, err
}

// add records an identity check under keys and returns the changes that took effect. The identity
// check can let a payer pay despite being listed, but only for listings up to ledger index lastLeaf.
//
// If expiresAt is zero, the identity checks stored under keys are revoked instead.
func (checks *IdentityChecks) add(keys []check.IdentityKey, lastLeaf uint64, expiresAt int64) ([]check.ExceptionChange, error) {
	return checks.change(func(set *check.Exceptions, now int64) []check.ExceptionChange {
		entry := check.Exception{Kind: risk.KindDevice, Leaf: lastLeaf, Expires: expiresAt, Changed: now, By: checks.nodeTiebreaker(), Keep: now + maxIdentityValidityMillis}
		if expiresAt != 0 {
			entry.Advice = risk.Allow
		}
		tokens := map[risk.Epoch][]risk.Token{}
		for _, k := range keys {
			if old := set.Lookup(k.Key); old != nil {
				entry.Changed = max(entry.Changed, old.Changed+1) // another node's clock may be ahead
			}
			tokens[k.Epoch] = append(tokens[k.Epoch], k.Token)
		}
		var changes []check.ExceptionChange
		for epoch, epochTokens := range tokens {
			entry.Epoch = epoch
			changes = append(changes, check.ExceptionChange{Exception: entry, Tokens: epochTokens})
		}
		return changes
	})
}

// sendTimeout is the time limit for sendToInstitutionNodes. Nodes that miss a change fetch it later.
const sendTimeout = 200 * time.Millisecond

// sendToInstitutionNodes pushes changes to the institution's other nodes without waiting for the periodic
// exchange. A payer typically retries right after verification, and the retry may reach any node.
func (checks *IdentityChecks) sendToInstitutionNodes(ctx context.Context, changes []check.ExceptionChange) {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	var group sync.WaitGroup
	defer group.Wait()
	ownNodes, _ := checks.Siblings() // an unreadable state raises an alarm elsewhere
	for _, sibling := range ownNodes {
		group.Go(func() {
			for part := range encodeParts(changes, nil) {
				if checks.exchange(ctx, sibling, &apiv1.IdentityChecksRequest{News: part}) != nil {
					return // the other node fetches the changes later
				}
			}
		})
	}
}

func (checks *IdentityChecks) exchange(ctx context.Context, peer *risk.NodeRecord, req *apiv1.IdentityChecksRequest) error {
	conn, err := checks.Dial(peer)
	if err != nil {
		return err
	}
	stream, err := apiv1.NewPeersClient(conn).IdentityChecks(ctx, req)
	return siblings.MergeAll(stream, err, checks.merge)
}

// fetch pulls missing identity checks from another node.
func (checks *IdentityChecks) fetch(ctx context.Context, peer *risk.NodeRecord) error {
	_, sums := checks.currentWithSums()
	return checks.exchange(ctx, peer, &apiv1.IdentityChecksRequest{Known: &apiv1.ExceptionsRequest{Sums: sums}})
}

// AnswerPeer serves another node of the institution. If the request carries new identity checks,
// AnswerPeer merges them. Otherwise it sends the identity checks that the peer is missing.
func (checks *IdentityChecks) AnswerPeer(req *apiv1.IdentityChecksRequest, stream grpc.ServerStreamingServer[apiv1.ExceptionsPart]) error {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return rpcerror.From(err, problem.Invalid)
	}
	if newChecks := req.News; newChecks != nil {
		if err := checks.merge(newChecks); err != nil {
			return rpcerror.From(err, problem.Invalid)
		}
		return nil
	}
	if req.Known == nil {
		req.Known = &apiv1.ExceptionsRequest{}
	}
	return checks.replicatedSet.AnswerPeer(req.Known, stream)
}
