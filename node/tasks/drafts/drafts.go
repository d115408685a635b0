// Package drafts stores drafts, which are commands that still need more signatures. The hub is the
// institution that administers the network. Its key holders use drafts to pass a command around for
// signing.
//
// Drafts are replicated among the hub's nodes as opaque bytes. Each signer decodes and reviews a
// draft on their own machine.
package drafts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/serving/hubcall"
	"github.com/risknet/risknet/risk"
)

// Keeper stores drafts and serves the Drafts API.
type Keeper struct {
	apiv1.UnimplementedDraftsServer
	*env.Env
	keys    hubcall.Keys
	records *shared.Set
}

// New returns a Keeper. It migrates drafts stored by older releases.
func New(e *env.Env, store *shared.Store, keys hubcall.Keys) (*Keeper, error) {
	records, err := store.Open(shared.Kind{Name: "drafts", MaxRecords: maxDrafts, MaxBytes: maxTotalBytes + maxDrafts*maxDraftOverhead, TombstoneRetention: 48 * time.Hour})
	if err == nil {
		err = records.Import(filepath.Join(e.Config.Data, "drafts"), func(id string, data []byte) (shared.Record, error) {
			draft := &apiv1.KeptDraft{}
			if err := draft.UnmarshalVT(data); err != nil || draft.Id != id {
				return shared.Record{}, errors.New("the file is not a draft")
			}
			return shared.Record{ID: id, Value: string(data), EndsAt: draft.EndsAtMs}, nil
		})
	}
	return &Keeper{Env: e, keys: keys, records: records}, err
}

// Storage limits. They ensure that all drafts fit into one response.
const (
	maxDrafts     = 64
	maxTotalBytes = 8 << 20
	// maxDraftOverhead bounds the size of a draft excluding its text.
	maxDraftOverhead = 1 << 10
)

// signatureDomain prefixes the signed bytes, so that the signature cannot be replayed as a ledger
// command.
const signatureDomain = "risknet/v1 drafts\x00"

// KeepDrafts is the single call with which clients add, remove and list drafts. A request can
// remove one draft and add one draft. The response always lists all drafts.
func (k *Keeper) KeepDrafts(ctx context.Context, req *apiv1.KeepDraftsRequest) (*apiv1.KeepDraftsResponse, error) {
	call := &apiv1.DraftsCall{}
	// Read rejects unauthorized callers with "drafts are only for holders of …". It takes the first
	// words of that message as an argument.
	if err := hubcall.Read(k.keys, k.Now(), signatureDomain, "drafts are", req, call); err != nil {
		return nil, err
	}
	k.records.Refresh(ctx)
	if err := k.records.Change(func() (changes []shared.Record, err error) {
		if _, err := risk.ParseHash(call.Remove); err == nil {
			changes = append(changes, shared.Record{ID: call.Remove, IsRemoved: true})
		}
		if call.Put != nil {
			draft, err := k.newRecord(call.Put, call.Remove)
			return append(changes, draft), err
		}
		return changes, nil
	}); err != nil {
		return nil, err
	}
	resp := &apiv1.KeepDraftsResponse{}
	for r := range k.records.All() {
		draft := &apiv1.KeptDraft{}
		if err := draft.UnmarshalVT([]byte(r.Value)); err != nil {
			return nil, env.InternalError(fmt.Errorf("drafts: %w", err))
		}
		resp.Drafts = append(resp.Drafts, draft)
	}
	slices.SortFunc(resp.Drafts, func(a, b *apiv1.KeptDraft) int {
		return cmp.Or(cmp.Compare(a.EndsAtMs, b.EndsAtMs), cmp.Compare(a.Id, b.Id))
	})
	return resp, nil
}

// newRecord validates a draft and converts it into a record. The draft with removedID does not
// count toward the storage limits.
func (k *Keeper) newRecord(draft *apiv1.KeptDraft, removedID string) (shared.Record, error) {
	now := k.Now().UnixMilli()
	if _, err := risk.ParseHash(draft.Id); err != nil {
		return shared.Record{}, rpcerror.Errorf(problem.Invalid, "put.id: %w", err)
	}
	if draft.EndsAtMs <= now || draft.EndsAtMs > now+risk.MaxCommandValidityMillis+risk.MaxAheadMillis {
		return shared.Record{}, rpcerror.Errorf(problem.Invalid, "put.ends_at_ms: the draft must expire within the next day")
	}
	count, size := 1, len(draft.Text)
	for r := range k.records.All() {
		if r.ID != draft.Id && r.ID != removedID {
			count, size = count+1, size+len(r.Value)
		}
	}
	if count > maxDrafts || size > maxTotalBytes {
		return shared.Record{}, rpcerror.Errorf(problem.TooMuch, "put: adding this draft would bring the total to %d drafts and %d bytes; the limit is %d drafts and %d bytes. Remove other drafts with risknet draft remove, or share this draft as a file", count, size, maxDrafts, maxTotalBytes)
	}
	data, err := draft.MarshalVT()
	if err != nil {
		return shared.Record{}, env.InternalError(fmt.Errorf("drafts: %w", err))
	}
	return shared.Record{ID: draft.Id, Value: string(data), EndsAt: draft.EndsAtMs}, nil
}
