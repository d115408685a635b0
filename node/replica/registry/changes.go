package registry

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// ListChanges streams the changes that one institution, the reporter, made to its blacklist
// listings in a range of the ledger. It reads one ledger entry (leaf) at a time, so even a large
// import needs little memory.
func (s *Service) ListChanges(req *apiv1.ListChangesRequest, stream grpc.ServerStreamingServer[apiv1.ListChangesResponse]) error {
	if err := s.authorizeExport(stream.Context()); err != nil {
		return err
	}
	if err := wire.KnownFieldsOnly(req); err != nil { // callers undo the returned changes, so no filter may be ignored
		return rpcerror.From(err, problem.Invalid)
	}
	reporter, err := env.ParseReporter(req.Reporter)
	if err != nil {
		return rpcerror.From(err, problem.Invalid)
	}
	reader := &changeReader{Service: s, req: req, reporter: reporter, authorByLeaf: map[uint64]risk.ID{}, undoHints: undoHints{olderListings: map[risk.ListingID]bool{}}}
	from, to, err := reader.findRange(stream)
	if err != nil {
		return err
	}
	reader.from, reader.to = from, to
	if reader.reputation, err = s.store.Reputation(reporter); err != nil {
		return env.InternalError(err)
	}
	reader.reputation = reader.reputation.At(s.networkTime())
	reader.reputationAfterUndo = reader.reputation
	// If req.Again is set, the caller also wants to know which of these listings were reported again
	// later. That requires reading to the end of the ledger.
	if req.Again {
		to = max(to, s.store.Head().Size)
	}
	for leaf := from; leaf < to; leaf++ {
		if err := stream.Context().Err(); err != nil {
			return err
		}
		msg, err := reader.readCommand(leaf)
		if err != nil {
			return env.InternalError(err)
		}
		if msg == nil {
			continue
		}
		if err := stream.Send(msg); err != nil {
			return err
		}
	}
	summaryMsg, err := reader.summary()
	if err != nil {
		return env.InternalError(err)
	}
	return stream.Send(summaryMsg)
}

// changeReader holds the state of one ListChanges call.
type changeReader struct {
	*Service
	req          *apiv1.ListChangesRequest
	reporter     risk.ID
	hub          risk.ID
	sources      []risk.Origin // where the listings in the reporter's first command came from
	openImport   risk.ID       // the import of the first command, until the ledger marks its end
	protocol     uint32
	skippedCount uint64             // changes skipped because of req.OneSource
	authorByLeaf map[uint64]risk.ID // cache for endCause
	undoHints
}

// findRange returns the range of leaves to read. If the node is behind, it waits for them.
func (reader *changeReader) findRange(stream grpc.ServerStream) (from, to uint64, err error) {
	network, err := reader.store.Network()
	if err != nil {
		return 0, 0, env.InternalError(err)
	}
	if network == nil {
		return 0, 0, rpcerror.Errorf(problem.NotNow, "this node has not created or joined a network yet")
	}
	reader.hub, reader.protocol = network.Hub, network.Protocol
	if err := reader.awaitSize(stream.Context(), reader.req.To); err != nil {
		return 0, 0, rpcerror.WithCode(codes.OutOfRange, problem.Errorf("to: this node's ledger has only %d entries, but the range ends at %d; use the range printed by the import", reader.store.Head().Size, reader.req.To))
	}
	if from, to = reader.req.From, cmp.Or(reader.req.To, reader.store.Head().Size); reader.req.SinceMs != 0 {
		if from, err = reader.firstLeafSince(to); err != nil {
			return 0, 0, env.InternalError(err)
		}
	}
	if firstStoredLeaf := reader.store.LedgerFrom(); from < firstStoredLeaf {
		return 0, 0, rpcerror.Errorf(problem.NotNow, "from: this node is still fetching the ledger entries before entry %d; retry later or use another node", firstStoredLeaf)
	}
	return from, to, nil
}

// firstLeafSince returns the first leaf written at or after req.SinceMs.
func (reader *changeReader) firstLeafSince(to uint64) (uint64, error) {
	firstStoredLeaf := reader.store.LedgerFrom()
	var readErr error
	isInPeriod := func(leaf uint64) bool {
		decoded, err := reader.readLeaf(leaf)
		readErr = cmp.Or(readErr, err)
		return err != nil || decoded.At >= reader.req.SinceMs
	}
	from := firstStoredLeaf + uint64(sort.Search(int(to-firstStoredLeaf), func(i int) bool { return isInPeriod(firstStoredLeaf + uint64(i)) }))
	return from, readErr
}

func (reader *changeReader) readLeaf(index uint64) (*risk.Leaf, error) {
	raw, err := reader.store.Leaf(index)
	if err != nil || raw == nil {
		return nil, fmt.Errorf("leaf %d: %w", index, cmp.Or(err, store.ErrNotHeld))
	}
	return risk.DecodeLeaf(raw)
}

// readCommand returns the response for the command at a leaf, or nil if there is nothing to report
// about it.
func (reader *changeReader) readCommand(index uint64) (*apiv1.ListChangesResponse, error) {
	leaf, err := reader.readLeaf(index)
	if err != nil || leaf.Refusal != risk.Accepted {
		return nil, err
	}
	command, err := risk.DecodeCommand(leaf.Header)
	if err != nil {
		return nil, err
	}
	if command.Author == reader.reporter && index < reader.to {
		reader.countLastingExtensions(leaf, command)
	}
	if extend, isExtend := command.Params.(*risk.Extend); isExtend && command.Author == reader.reporter && reader.req.Again {
		return reader.readExtension(index, leaf, extend)
	}
	if end, isEnd := command.Params.(*risk.EndImport); isEnd && command.Author == reader.reporter && end.Import == reader.openImport {
		reader.openImport = risk.ID{}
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
	msg := &apiv1.ListChangesResponse{Leaf: index, AtMs: leaf.At, Source: sourceLabel(command)}
	if index >= reader.to {
		msg.Changes = reader.repeatedListings(leaf.Outcomes)
		return msg, nil
	}
	if msg.Changes, err = reader.findChanges(index, leaf, command); err != nil {
		return nil, err
	}
	if reader.req.Again {
		msg.Changes = append(msg.Changes, reader.repeatedListings(leaf.Outcomes)...)
	}
	if len(msg.Changes) == 0 {
		return nil, nil
	}
	return msg, nil
}

// findChanges returns the listing changes made by a command within the range.
func (reader *changeReader) findChanges(index uint64, leaf *risk.Leaf, command *risk.Command) ([]*apiv1.ListingChange, error) {
	var ids []risk.ListingID
	var statuses []risk.Status
	for i, outcome := range leaf.Outcomes {
		switch outcome.Status {
		case risk.Created, risk.CreatedAdditional:
			ids, statuses = append(ids, risk.ItemID{Leaf: index, Item: uint16(i)}), append(statuses, risk.Created)
		case risk.Revised, risk.WasRenewed:
			ids, statuses = append(ids, outcome.Target), append(statuses, risk.Revised)
		case risk.Extended:
			if command.Params.(*risk.Listings).SavesDates {
				ids, statuses = append(ids, outcome.Target), append(statuses, risk.Extended)
			}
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

// describeListings returns the details of changed listings. It skips other reporters' listings,
// which can appear because the hub may lift anyone's listings. If req.OneSource is set, it also
// skips listings from other sources.
func (reader *changeReader) describeListings(command *risk.Command, ids []risk.ListingID, statuses []risk.Status, listings []*risk.Listing) (changes []*apiv1.ListingChange, err error) {
	isFirstCommand, importID := reader.sources == nil, command.Params.(*risk.Listings).Import
	if isFirstCommand {
		reader.openImport = importID
	}
	for i, listing := range listings {
		if listing != nil && listing.Reporter != reader.reporter {
			continue
		}
		source, code := sourceAndCode(command, ids[i], statuses[i], listing)
		if isFirstCommand && !slices.Contains(reader.sources, source) {
			reader.sources = append(reader.sources, source)
		}
		if reader.req.OneSource && !reader.isOfFirstList(importID, source) {
			reader.skippedCount++
			continue
		}
		change := &apiv1.ListingChange{Listing: ids[i].String(), Change: statuses[i].String(), Code: uint32(code)}
		if listing != nil {
			if err := reader.describeState(change, listing); err != nil {
				return nil, err
			}
			if statuses[i] == risk.Extended && listing.ID.Leaf < reader.from { // the dates count as its content
				change.WordsLeaf = max(change.WordsLeaf, listing.VersionHistory.Leaf)
			}
			reader.addToUndoHints(change, listing)
		}
		changes = append(changes, change)
	}
	return changes, nil
}

// isOfFirstList reports whether a change belongs to the same list as the first change in the range. Hours
// can pass between the runs of an interrupted import, so only that import's own commands count until it ends.
func (reader *changeReader) isOfFirstList(importID risk.ID, source risk.Origin) bool {
	if !reader.openImport.IsZero() {
		return importID == reader.openImport
	}
	return slices.Contains(reader.sources, source)
}

// sourceAndCode returns the source and the risk code of a listing. If the listing's record has been
// removed, they are taken from the command that created it.
func sourceAndCode(command *risk.Command, id risk.ListingID, change risk.Status, listing *risk.Listing) (risk.Origin, uint16) {
	if listing != nil {
		return listing.Item.Origin, listing.Item.Code
	}
	if change != risk.Created {
		return risk.Origin{}, 0
	}
	i := int(id.Item)
	for i > 0 && command.Items[i].Op == risk.ItemAddIdentifier {
		i--
	}
	return command.Items[i].Origin, command.Items[i].Code
}

// describeState fills in a listing's current state, its case and WordsLeaf. A case is a group of
// listings created by one report. WordsLeaf is the leaf that holds the listing's current content.
func (reader *changeReader) describeState(change *apiv1.ListingChange, listing *risk.Listing) error {
	state, contentItem := listing.StateAt(reader.networkTime()), listing.Rev
	if item := listing.ContentItem(); item != (risk.ItemID{}) {
		contentItem = item
	}
	change.State, change.WordsLeaf = state.String(), contentItem.Leaf
	change.SuspendedFrom, change.SuspendedTo = listing.SuspendedImport.From, listing.SuspendedImport.To
	if listing.Case != nil && len(listing.Case.Members) > 0 {
		change.CaseId = listing.Case.ID().String()
	}
	if !state.Terminal() {
		change.Disputed = listing.Disputed()
		return nil
	}
	cause, err := reader.endCause(listing, state)
	change.EndedBy = cause
	return err
}

// endCause returns who or what ended a listing. For a lifted listing, that is the author of the
// command that lifted it. listing.Cause points to that command.
func (reader *changeReader) endCause(listing *risk.Listing, state risk.ListingState) (string, error) {
	switch {
	// Freed means that a complaint ended the listing. Ends is the time at which the listing expires
	// if its reporter does not answer a complaint.
	case listing.Dispute.Freed || listing.Dispute.Ends != 0 && listing.Item.Expiry == listing.Dispute.Ends:
		return "complaint", nil
	case state == risk.Undone, state == risk.LiftedError && listing.Cause == risk.ItemID{}: // an ordinary lift would have set Cause
		return "undo", nil
	case state == risk.Expired:
		return "time", nil
	case listing.Cause == risk.ItemID{}:
		return "reporter", nil
	}
	author, cached := reader.authorByLeaf[listing.Cause.Leaf]
	if !cached {
		leaf, err := reader.readLeaf(listing.Cause.Leaf)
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
		reader.authorByLeaf[listing.Cause.Leaf] = author
	}
	if author == reader.hub && listing.Reporter != reader.hub {
		return "hub", nil
	}
	return "reporter", nil
}
