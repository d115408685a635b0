package ownlists

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listname"
)

func (k *Keeper) ListOwnLists(ctx context.Context, req *apiv1.ListOwnListsRequest) (*apiv1.OwnListsResponse, error) {
	if len(req.GetTokens()) > maxLookupTokens {
		return nil, rpcerror.Errorf(problem.Invalid, "tokens: the request has %d items; the limit is %d", len(req.Tokens), maxLookupTokens)
	}
	k.records.Refresh(ctx)
	lists := k.inForce()
	if len(req.GetTokens()) > 0 {
		s := k.read()
		lists = slices.DeleteFunc(lists, func(l *apiv1.OwnList) bool { return !s.mayContain(l, req.Tokens) })
	}
	return &apiv1.OwnListsResponse{Lists: lists}, nil
}

// maxLookupTokens leaves room for the tokens of a check and for those of other spellings.
const maxLookupTokens = 2 * risk.MaxTokenLookups

// mayContain searches the encoded parts, so it also finds expired entries. The checker's view cannot tell,
// because it keeps only one import for each token and advice.
func (s stored) mayContain(list *apiv1.OwnList, tokens [][]byte) bool {
	return slices.ContainsFunc(s.parts[list.Id], func(part string) bool {
		return slices.ContainsFunc(tokens, func(token []byte) bool { return strings.Contains(part, string(token)) })
	})
}

func (k *Keeper) ListOwnListEntries(req *apiv1.ListOwnListEntriesRequest, stream grpc.ServerStreamingServer[apiv1.OwnListPart]) error {
	s := k.read()
	if !slices.ContainsFunc(s.lists, func(l *apiv1.OwnList) bool { return l.Id == req.Id }) {
		return notInForceError(req.Id)
	}
	for _, value := range s.parts[req.Id] {
		part := &apiv1.OwnListPart{}
		if err := part.UnmarshalVT([]byte(value)); err != nil {
			return env.InternalError(err)
		}
		if err := stream.Send(part); err != nil {
			return err
		}
	}
	return nil
}

func notInForceError(id string) error {
	return rpcerror.Errorf(problem.NotFound, "import: %.40q is not in force; see your own lists with risknet override list", id)
}

// upload is an import that is being received.
type upload struct {
	list  *apiv1.OwnList
	parts []string
	bytes int

	since           map[risk.Token]int64 // of the entries that the list has already
	hasChosenExpiry bool                 // the entries replace longer ones
}

var errFull = rpcerror.Errorf(problem.TooMuch, "only-here: your own lists would exceed the limit of about four million entries; replace earlier imports with --sync, or undo some (see risknet override list)")

func (u *upload) add(part *apiv1.OwnListPart, k *Keeper, now int64) error {
	if u.list == nil {
		given := part.List
		u.list = &apiv1.OwnList{Id: given.GetId(), Source: given.GetSource(), Advice: given.GetAdvice(), Entries: given.GetEntries(), Epoch: given.GetEpoch(), Sync: given.GetSync()}
		u.hasChosenExpiry = given.GetExpiresAtMs() != 0
	}
	part.List = nil
	value, err := part.MarshalVT()
	if err == nil {
		_, err = decodePart(u.list, value)
	}
	if err = cmp.Or(err, wire.KnownFieldsOnly(part)); err != nil {
		return rpcerror.From(err, problem.Invalid)
	}
	if advice, _ := adviceOf(u.list); advice != 0 {
		if u.since == nil {
			u.since = k.listedSince(u.list, advice, now)
		}
		markRenewals(part, u.since, now)
	}
	if err := u.store(part); err != nil {
		return err
	}
	switch {
	case u.list.Advice == risk.Allow.String() || len(u.list.Source) > risk.MaxNameBytes:
		return rpcerror.Errorf(problem.Invalid, "only-here: the advice must be stricter than allow, and the source must be at most %d bytes", risk.MaxNameBytes)
	case u.list.ExpiresAtMs > now+risk.MaxListingMillis:
		return rpcerror.Errorf(problem.Invalid, "expires: the expiry time is more than five years away; no listing may last that long")
	case u.bytes > maxBytes:
		return errFull
	}
	return nil
}

// store appends a valid part, unless it is empty.
func (u *upload) store(part *apiv1.OwnListPart) error {
	value, err := part.MarshalVT()
	if err != nil {
		return env.InternalError(err)
	}
	for _, group := range part.Groups {
		u.list.ExpiresAtMs = max(u.list.ExpiresAtMs, group.ExpiresAtMs)
	}
	if len(part.Groups) > 0 {
		u.parts, u.bytes = append(u.parts, string(value)), u.bytes+len(value)+tokenBytes
	}
	return nil
}

func (k *Keeper) ImportOwnList(stream grpc.ClientStreamingServer[apiv1.OwnListPart, apiv1.OwnListsResponse]) error {
	ctx, now, u := stream.Context(), k.Now().UnixMilli(), &upload{}
	if err := loop.Receive(stream, func(part *apiv1.OwnListPart) error { return u.add(part, k, now) }); err != nil {
		return err
	}
	k.records.Refresh(ctx)
	if u.list.GetSync() && len(u.parts) == 0 { // an empty list stays visible while it can be undone
		for _, old := range k.read().replacedBy(u.list) {
			u.list.ExpiresAtMs = max(u.list.ExpiresAtMs, old.ExpiresAtMs)
		}
	}
	if u.list.GetExpiresAtMs() <= now {
		return rpcerror.Errorf(problem.Invalid, "only-here: the list has no entry that would be in force; check the file and its dates")
	}
	list := u.list
	list.Id, list.AtMs = k.read().chooseID(list.Id), now
	list.By = k.Caller(ctx).Name
	if isNamed(list) && listname.InSource(list.Source) != nameOf(list) {
		return rpcerror.Errorf(problem.Invalid, "source: must start with the list name, %s", list.Advice)
	}
	err := k.records.Change(func() ([]shared.Record, error) {
		s := k.read()
		deletionTime := k.DeletionTime()
		records, err := s.recordsFor(u, deletionTime)
		return append(records, s.removalsOfEnded(deletionTime)...), err
	})
	if status.Code(err) == codes.ResourceExhausted && k.read().bytes()+u.bytes > maxBytes {
		return errFull
	}
	if err != nil {
		return err
	}
	k.Log.Info("an own list was imported", "import", list.Id, "entries", list.Entries, "advice", list.Advice, "by", list.By)
	return stream.SendAndClose(k.confirm(ctx, list, true))
}

// chooseID returns wanted if that is a valid, unused id. A client that repeats an import at a second node sends
// the first node's id, so that both have one import when they meet again.
func (s stored) chooseID(wanted string) string {
	number, _ := strconv.ParseUint(strings.TrimPrefix(wanted, apiv1.OwnListPrefix), 16, 32)
	if wanted != idOf(uint32(number)) || slices.ContainsFunc(s.lists, func(l *apiv1.OwnList) bool { return l.Id == wanted }) {
		return idOf(rand.Uint32())
	}
	return wanted
}

func (s stored) bytes() (total int) {
	for _, parts := range s.parts {
		for _, part := range parts {
			total += len(part)
		}
	}
	return total
}

// removalsOfEnded frees the space of the imports that have ended. One stays while an import that it has
// replaced would return.
func (s stored) removalsOfEnded(now int64) (records []shared.Record) {
	for _, list := range s.lists {
		if !s.isNeeded(list, now) {
			records = append(records, removalsOf(list)...)
		}
	}
	return records
}

func (s stored) isNeeded(list *apiv1.OwnList, now int64) bool {
	return slices.ContainsFunc(s.lists, func(l *apiv1.OwnList) bool {
		return l.ExpiresAtMs > now && (l == list || slices.Contains(list.Replaces, l.Id))
	})
}

func removalsOf(list *apiv1.OwnList) []shared.Record {
	records := []shared.Record{{ID: list.Id, IsRemoved: true}}
	for i := range list.Parts {
		records = append(records, shared.Record{ID: partID(list.Id, i), IsRemoved: true})
	}
	return records
}

func (k *Keeper) isOpenEpoch(epoch uint32) bool {
	if k.Epochs == nil {
		return true
	}
	epochs, err := k.Epochs()
	return err == nil && slices.ContainsFunc(epochs.Live, func(e risk.OpenEpoch) bool { return uint32(e.Epoch) == epoch })
}

func (k *Keeper) UndoOwnList(ctx context.Context, req *apiv1.UndoOwnListRequest) (*apiv1.OwnListsResponse, error) {
	k.records.Refresh(ctx)
	var list *apiv1.OwnList
	err := k.records.Change(func() ([]shared.Record, error) {
		s := k.read()
		lists := s.unreplaced()
		i := slices.IndexFunc(lists, func(l *apiv1.OwnList) bool { return l.Id == req.Id })
		if i < 0 {
			return nil, notInForceError(req.Id)
		}
		list = lists[i]
		if id := s.findUnrestorable(list, k.Now().UnixMilli(), k.isOpenEpoch); id != "" {
			return nil, rpcerror.From(listname.UnrestorableError(list.Id, id), problem.WrongState)
		}
		return removalsOf(list), nil
	})
	if err != nil {
		return nil, err
	}
	k.Log.Info("the import of an own list was undone", "import", list.Id, "by", k.Caller(ctx).Name)
	return k.confirm(ctx, list, false), nil
}

const siblingTimeout = 10 * time.Second

// confirm waits until the other nodes have a change, and names those that have not confirmed it.
func (k *Keeper) confirm(ctx context.Context, list *apiv1.OwnList, isInForce bool) *apiv1.OwnListsResponse {
	ctx, cancel := context.WithTimeout(ctx, siblingTimeout)
	defer cancel()
	siblings, _ := k.Siblings() // the change is made in any case
	hasIt, _ := env.CallEach(k.Env, siblings, func(conn grpc.ClientConnInterface) (bool, error) {
		for {
			theirs, err := apiv1.NewOwnListsClient(conn).ListOwnLists(ctx, &apiv1.ListOwnListsRequest{})
			if err != nil || slices.ContainsFunc(theirs.Lists, func(l *apiv1.OwnList) bool { return l.Id == list.Id }) == isInForce {
				return err == nil, err
			}
			env.Pause(ctx, siblingTimeout/50)
		}
	})
	response := &apiv1.OwnListsResponse{Lists: k.inForce(), Changed: list}
	for i, sibling := range siblings {
		if !hasIt[i] {
			response.LaggingNodes = append(response.LaggingNodes, sibling.Name)
		}
	}
	return response
}
