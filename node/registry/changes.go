package registry

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// ListChanges streams the changes that one reporter has made to its listings in a part of the ledger. It reads the
// part leaf by leaf, so the node keeps little of a large import in memory.
func (s *Service) ListChanges(req *apiv1.ListChangesRequest, stream grpc.ServerStreamingServer[apiv1.ListChangesResponse]) error {
	if err := s.validateExport(stream.Context()); err != nil {
		return err
	}
	if err := wire.KnownFieldsOnly(req); err != nil { // a field that this node does not know may leave out listings, and an undo would end them
		return wire.Refuse(codes.InvalidArgument, err)
	}
	reporter, err := env.ParseReporter(req.Reporter)
	if err != nil {
		return wire.Refuse(codes.InvalidArgument, err)
	}
	reader := &changeReader{Service: s, req: req, reporter: reporter, endAuthors: map[uint64]risk.ID{}, undoFacts: undoFacts{olderListings: map[risk.ListingID]bool{}}}
	from, to, err := reader.findRange(stream)
	if err != nil {
		return err
	}
	reader.from, reader.to = from, to
	if reader.reputation, err = s.store.Reputation(reporter); err != nil {
		return env.InternalError(err)
	}
	reader.reputationAfterUndo = reader.reputation
	if req.Again {
		to = max(to, s.store.Head().Size)
	}
	for leaf := from; leaf < to; leaf++ {
		if err := stream.Context().Err(); err != nil {
			return err
		}
		part, err := reader.readCommand(leaf)
		if err != nil {
			return env.InternalError(err)
		}
		if part == nil {
			continue
		}
		if err := stream.Send(part); err != nil {
			return err
		}
	}
	last, err := reader.summary()
	if err != nil {
		return env.InternalError(err)
	}
	return stream.Send(last)
}

// changeReader has the state of one call of ListChanges.
type changeReader struct {
	*Service
	req        *apiv1.ListChangesRequest
	reporter   risk.ID
	hub        risk.ID
	sources    []risk.Origin      // of the first command that has changed a listing
	leftOut    uint64             // number of changes that were left out, because they are from other sources
	endAuthors map[uint64]risk.ID // authors of commands that have ended listings, by the command's leaf
	undoFacts
}

// findRange returns the leaves to read. A node that is behind waits until it has them.
func (reader *changeReader) findRange(stream grpc.ServerStream) (from, to uint64, err error) {
	net, err := reader.store.Network()
	if err != nil {
		return 0, 0, env.InternalError(err)
	}
	if net == nil {
		return 0, 0, status.Error(codes.Unavailable, "no network has been founded or joined here yet")
	}
	reader.hub = net.Hub
	if err := reader.awaitSize(stream.Context(), reader.req.To); err != nil {
		return 0, 0, status.Errorf(codes.OutOfRange, "to: the ledger of this node has %d entries, and the range ends at %d; check that the range is the one that the import has printed", reader.store.Head().Size, reader.req.To)
	}
	if from, to = reader.req.From, cmp.Or(reader.req.To, reader.store.Head().Size); reader.req.SinceMs != 0 {
		if from, err = reader.firstLeafSince(to); err != nil {
			return 0, 0, env.InternalError(err)
		}
	}
	if firstLeaf := reader.store.LedgerFrom(); from < firstLeaf {
		return 0, 0, status.Errorf(codes.Unavailable, "from: this node has the ledger from entry %d on and still fetches the rest; ask again later, or ask another node", firstLeaf)
	}
	return from, to, nil
}

// firstLeafSince returns the first leaf that is not older than the requested time.
func (reader *changeReader) firstLeafSince(to uint64) (uint64, error) {
	firstLeaf := reader.store.LedgerFrom()
	var readErr error
	isInPeriod := func(leaf uint64) bool {
		l, err := reader.readLeaf(leaf)
		readErr = cmp.Or(readErr, err)
		return err != nil || l.At >= reader.req.SinceMs
	}
	from := firstLeaf + uint64(sort.Search(int(to-firstLeaf), func(i int) bool { return isInPeriod(firstLeaf + uint64(i)) }))
	return from, readErr
}

func (reader *changeReader) readLeaf(index uint64) (*risk.Leaf, error) {
	raw, err := reader.store.Leaf(index)
	if err != nil || raw == nil {
		return nil, fmt.Errorf("leaf %d: %w", index, cmp.Or(err, store.ErrNotHeld))
	}
	return risk.DecodeLeaf(raw)
}

// readCommand returns the changes of one command.
func (reader *changeReader) readCommand(index uint64) (*apiv1.ListChangesResponse, error) {
	leaf, err := reader.readLeaf(index)
	if err != nil || leaf.Refusal != risk.Accepted {
		return nil, err
	}
	command, err := risk.DecodeCommand(leaf.Header)
	if err != nil {
		return nil, err
	}
	if p, isExtend := command.Params.(*risk.Extend); isExtend && command.Author == reader.reporter && reader.req.Again {
		return reader.readExtension(index, leaf, p)
	}
	if command.Params.Kind() != risk.KindListings {
		return nil, nil
	}
	if command.Author != reader.reporter {
		if index < reader.to && slices.ContainsFunc(leaf.Outcomes, func(o risk.Outcome) bool { return o.Status == risk.Created || o.Status == risk.Revised }) {
			reader.otherReporter = cmp.Or(reader.otherReporter, command.Author)
		}
		return nil, nil
	}
	part := &apiv1.ListChangesResponse{Leaf: index, AtMs: leaf.At, Source: sourceMark(command)}
	if index >= reader.to {
		part.Changes = reader.repeatedListings(leaf.Outcomes)
		return part, nil
	}
	if part.Changes, err = reader.findChanges(index, leaf, command); err != nil {
		return nil, err
	}
	if reader.req.Again {
		part.Changes = append(part.Changes, reader.repeatedListings(leaf.Outcomes)...)
	}
	if len(part.Changes) == 0 {
		return nil, nil
	}
	return part, nil
}

// findChanges returns the changes that a command in the range has made to listings.
func (reader *changeReader) findChanges(index uint64, leaf *risk.Leaf, command *risk.Command) ([]*apiv1.ListingChange, error) {
	var ids []risk.ListingID
	var statuses []risk.Status
	for i, outcome := range leaf.Outcomes {
		switch outcome.Status {
		case risk.Created, risk.CreatedBeside:
			ids, statuses = append(ids, risk.ItemID{Leaf: index, Item: uint16(i)}), append(statuses, risk.Created)
		case risk.Revised, risk.WasRenewed:
			ids, statuses = append(ids, outcome.Target), append(statuses, risk.Revised)
		case risk.Lifted, risk.Erased:
			ids, statuses = append(ids, outcome.Target), append(statuses, risk.Lifted)
		}
	}
	if len(ids) == 0 {
		return nil, nil
	}
	listings, err := reader.store.ListingRecords(ids)
	if err != nil {
		return nil, err
	}
	return reader.describeListings(command, ids, statuses, listings)
}

// describeListings returns the details of changed listings. It leaves out listings of other reporters, which the hub has
// lifted. If the request is for one source, it also leaves out listings from other sources.
func (reader *changeReader) describeListings(command *risk.Command, ids []risk.ListingID, statuses []risk.Status, listings []*risk.Listing) (changes []*apiv1.ListingChange, err error) {
	first := reader.sources == nil
	for i, l := range listings {
		if l != nil && l.Reporter != reader.reporter {
			continue
		}
		source, code := sourceOf(command, ids[i], statuses[i], l)
		if first && !slices.Contains(reader.sources, source) {
			reader.sources = append(reader.sources, source)
		}
		if reader.req.OneSource && !slices.Contains(reader.sources, source) {
			reader.leftOut++
			continue
		}
		change := &apiv1.ListingChange{Listing: ids[i].String(), Change: statuses[i].String(), Code: uint32(code)}
		if l != nil {
			if err := reader.describeState(change, l); err != nil {
				return nil, err
			}
			reader.recordForUndo(change, l)
		}
		changes = append(changes, change)
	}
	return changes, nil
}

// sourceOf returns the source and the code of a listing. If the state has no record of the listing
// any more, they come from the report that has made the listing.
func sourceOf(command *risk.Command, id risk.ListingID, change risk.Status, l *risk.Listing) (risk.Origin, uint16) {
	if l != nil {
		return l.Item.Origin, l.Item.Code
	}
	if change != risk.Created {
		return risk.Origin{}, 0
	}
	i := int(id.Item)
	for i > 0 && command.Items[i].Op == risk.ItemAlso {
		i--
	}
	return command.Items[i].Origin, command.Items[i].Code
}

// describeState adds the present state of a listing, the leaf with its present content, and its case: the
// group of listings that one report has made.
func (reader *changeReader) describeState(change *apiv1.ListingChange, listing *risk.Listing) error {
	now := max(reader.Now().UnixMilli(), reader.checker.Load().Time)
	state, contentItem := listing.StateAt(now), listing.Rev
	if speaker := listing.Speaker(); speaker != (risk.ItemID{}) {
		contentItem = speaker
	}
	change.State, change.WordsLeaf = state.String(), contentItem.Leaf
	if listing.Case != nil && len(listing.Case.Members) > 0 {
		change.CaseId = listing.Case.ID().String()
	}
	if !state.Terminal() {
		return nil
	}
	cause, err := reader.endedBy(listing, state)
	change.EndedBy = cause
	return err
}

// endedBy returns the cause of a listing's end. The record of a lifted listing refers to an item of the command that
// has lifted it. The author of this command is the hub or the reporter.
func (reader *changeReader) endedBy(l *risk.Listing, state risk.ListingState) (string, error) {
	switch {
	case l.Dispute.Freed || l.Dispute.Ends != 0 && l.Item.Expiry == l.Dispute.Ends:
		return "complaint", nil
	case state == risk.Undone, state == risk.LiftedError && l.Cause == risk.ItemID{}: // a lift has a cause
		return "undo", nil
	case state == risk.Expired:
		return "time", nil
	case l.Cause == risk.ItemID{}:
		return "reporter", nil
	}
	author, isKnown := reader.endAuthors[l.Cause.Leaf]
	if !isKnown {
		leaf, err := reader.readLeaf(l.Cause.Leaf)
		if errors.Is(err, store.ErrNotHeld) {
			return "reporter", nil
		}
		if err != nil {
			return "", err
		}
		command, err := risk.DecodeCommand(leaf.Header)
		if err != nil {
			return "", err
		}
		author = command.Author
		reader.endAuthors[l.Cause.Leaf] = author
	}
	if author == reader.hub && l.Reporter != reader.hub {
		return "hub", nil
	}
	return "reporter", nil
}
