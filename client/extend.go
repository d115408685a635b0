package client

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// An extension is a group of listings that get the same new dates and no other changes. Listings
// whose expiry changes are grouped apart from those whose expiry stays the same. This gives all
// listings in a command the same outcome, which the ledger stores most compactly.
type extension struct {
	expiry, sourceDate int64

	listings []matchedListing // not sent yet
	examined int              // how many of them sendDenseExtensions has examined
}

// matchedListing is an existing listing that matches an imported record. It is packed into 16
// bytes.
type matchedListing struct {
	leaf   uint64
	item   uint16
	size   uint8  // number of listings made from the same record
	record uint32 // index among the buffered records
}

func (l matchedListing) id() risk.ListingID { return risk.ListingID{Leaf: l.leaf, Item: l.item} }

// flushBufferedRecords sends the buffered records. It extends the listings of unchanged records first.
// It then sends the remaining records as reports, including any whose extension was refused. isLast
// marks the end of the file.
func (run *importRun) flushBufferedRecords(isLast bool) error {
	if err := run.finishComparisons(0); err != nil || run.recordBuffer == nil {
		return err
	}
	buffer := run.recordBuffer
	if err := buffer.records.finish(); err != nil {
		return temporaryFileError(err)
	}
	if err := run.sendExtensions(buffer, isLast); err != nil {
		return err
	}
	if err := run.setExceptionsForExtended(buffer); err != nil {
		return err
	}
	if slices.Contains(buffer.needsReport, true) {
		if err := buffer.visitCommands(true, func(command *pendingCommand) error {
			run.send(command)
			return run.ctx.Err()
		}); err != nil {
			return err
		}
	}
	run.waitForCommands() // later comparisons must see these commands
	run.stopComparing()
	run.comparedLedgerSize = 0
	return run.ctx.Err()
}

// waitForCommands waits until no command is in flight.
func (run *importRun) waitForCommands() {
	run.mu.Lock()
	keys := slices.Collect(maps.Keys(run.inFlight))
	run.mu.Unlock()
	for _, key := range keys {
		run.waitForCommandAbout(key)
	}
}

// An Extend command is dense if it is full and refers to few ledger entries (leaves).
const (
	// denseCheckInterval is how many listings must be added to a group before sendDenseExtensions
	// examines it again.
	denseCheckInterval = 4 * risk.MaxItems
	// maxDenseLeaves is the most leaves that a dense command may refer to. Each leaf adds at most
	// 74 bytes to the command.
	maxDenseLeaves = 4
)

// sendDenseExtensions sends dense Extend commands early, so that the nodes can work while the file
// is still being read. Such commands occur when the records are in the same order as in the
// previous import.
func (run *importRun) sendDenseExtensions(buffer *importBuffer) {
	for i := range buffer.extensions {
		e := &buffer.extensions[i]
		if len(e.listings)-e.examined < denseCheckInterval {
			continue
		}
		rest := sortListings(slices.Clone(e.listings[e.examined:]))
		e.listings = e.listings[:e.examined]
		for len(rest) > 0 {
			ids, n, isFull := nextExtendBatch(rest)
			if isFull && countLeaves(ids) <= maxDenseLeaves {
				run.startExtension(buffer, e, ids, rest[:n])
			} else {
				e.listings = append(e.listings, rest[:n]...)
			}
			rest = rest[n:]
		}
		e.examined = len(e.listings)
	}
}

// sendExtensions sends the remaining [risk.Extend] commands and waits for all of them to finish.
func (run *importRun) sendExtensions(buffer *importBuffer, showProgress bool) error {
	var total int
	reportProgress := func(int) {}
	for _, e := range buffer.extensions {
		total += len(e.listings)
	}
	if showProgress && total > 0 {
		reportProgress = run.beginStage("extend", total)
	}
	for i := range buffer.extensions {
		e := &buffer.extensions[i]
		if len(e.listings) < minListingsPerExtend {
			run.recordNotExtended(buffer, e.listings)
			reportProgress(len(e.listings))
			continue
		}
		for rest := sortListings(e.listings); len(rest) > 0 && run.ctx.Err() == nil; {
			ids, n, _ := nextExtendBatch(rest)
			run.startExtension(buffer, e, ids, rest[:n])
			rest = rest[n:]
			reportProgress(n)
		}
	}
	buffer.extending.Wait()
	for _, record := range buffer.notExtended {
		buffer.needsReport[record] = true
	}
	return cmp.Or(buffer.extendErr, run.ctx.Err())
}

func sortListings(listings []matchedListing) []matchedListing {
	slices.SortFunc(listings, func(a, b matchedListing) int {
		return cmp.Or(cmp.Compare(a.leaf, b.leaf), cmp.Compare(a.item, b.item))
	})
	return listings
}

// countLeaves returns the number of distinct ledger entries that the sorted IDs refer to.
func countLeaves(ids []risk.ListingID) (n int) {
	for i := range ids {
		if i == 0 || ids[i].Leaf != ids[i-1].Leaf {
			n++
		}
	}
	return n
}

// startExtension sends one command in the background. It blocks while too many are in flight.
func (run *importRun) startExtension(
	buffer *importBuffer, e *extension, ids []risk.ListingID, listings []matchedListing,
) {
	command := &risk.Extend{
		Size:       run.comparedLedgerSize,
		Time:       run.comparedTime,
		Expiry:     e.expiry,
		SourceDate: e.sourceDate,
		Listings:   ids,
	}
	buffer.extending.Add(1)
	run.group.Go(func() error {
		defer buffer.extending.Done()
		err := run.sendExtension(buffer, command, listings)
		run.mu.Lock()
		defer run.mu.Unlock()
		buffer.extendErr = cmp.Or(buffer.extendErr, err)
		return err
	})
}

// nextExtendBatch takes the IDs for one command from sorted listings. n is the number of elements of
// listings that it consumed, including duplicates. A command may affect at most [risk.MaxItems]
// listings. Extending one listing affects all listings made from the same record.
func nextExtendBatch(listings []matchedListing) (ids []risk.ListingID, n int, isFull bool) {
	affected := 0
	for ; n < len(listings); n++ {
		l := listings[n]
		if n > 0 && l.id() == listings[n-1].id() {
			continue
		}
		// The command would name len(ids)+1 listings. It would change the others indirectly.
		affected += int(l.size)
		if affected > risk.MaxItems || affected-len(ids)-1 > risk.MaxIndirectChanges {
			return ids, n, true
		}
		ids = append(ids, l.id())
	}
	return ids, n, affected == risk.MaxItems
}

// sendExtension sends one command and counts the outcomes. Refused records are resent later as
// ordinary reports, which gives them a proper outcome or error.
func (run *importRun) sendExtension(buffer *importBuffer, command *risk.Extend, listings []matchedListing) error {
	receipt, err := run.To.Do(run.ctx, command, nil, nil)
	if _, isRefused := errors.AsType[*RefusedError](err); isRefused {
		run.recordNotExtended(buffer, listings)
		return nil
	}
	if err != nil {
		return err
	}
	if len(receipt.Outcomes) != len(command.Listings) {
		return problem.Errorf("import: the node returned %d outcomes for %d listings; run the import again",
			len(receipt.Outcomes), len(command.Listings))
	}
	run.mu.Lock()
	defer run.mu.Unlock()
	outcomeIndex := -1
	for i, l := range listings {
		isRepeated := i > 0 && l.id() == listings[i-1].id()
		if !isRepeated {
			outcomeIndex++
		}
		outcome := receipt.Outcomes[outcomeIndex]
		switch {
		case outcome.Status == risk.Refused.String():
			buffer.notExtended = append(buffer.notExtended, l.record)
		case outcome.Status == risk.Extended.String() && !isRepeated:
			run.result.Extended++
			run.changes.Extended++
		default:
			run.result.Unchanged++
		}
		if outcome.Suspended {
			run.result.Suspended++
		}
	}
	return nil
}

// recordNotExtended marks the listings' records to be sent as reports.
func (run *importRun) recordNotExtended(buffer *importBuffer, listings []matchedListing) {
	run.mu.Lock()
	defer run.mu.Unlock()
	for _, l := range listings {
		buffer.notExtended = append(buffer.notExtended, l.record)
	}
}

// visitCommands groups buffered records into commands and calls visit for each command. If
// needsReport is true, it selects the records that must be reported; otherwise, the extended ones.
func (buffer *importBuffer) visitCommands(needsReport bool, visit func(*pendingCommand) error) error {
	command := newPendingCommand()
	isWanted := func(number int) bool { return buffer.needsReport[number] == needsReport }
	err := buffer.records.visit(isWanted, func(row Row, parts []casePart) error {
		if !command.hasSpaceFor(parts) {
			if err := visit(command); err != nil {
				return err
			}
			command = newPendingCommand()
		}
		command.add(row, parts)
		return nil
	})
	if err != nil || len(command.items) == 0 {
		return err
	}
	return visit(command)
}

// itemAndBody reconstructs the command item and body that would publish the listing.
func itemAndBody(listing *apiv1.Listing) (risk.Item, risk.ListingBody, error) {
	item := risk.Item{Op: risk.ItemPublish, Code: uint16(listing.Code), Level: risk.Level(listing.Level),
		Scope: risk.Scope{Family: risk.Family(listing.Scope.GetFamily()), Length: uint8(listing.Scope.GetLength())}}
	body := risk.ListingBody{
		Epoch:        risk.Epoch(listing.Epoch),
		Category:     listing.Category,
		LegalBasis:   listing.LegalBasis,
		OccurredFrom: listing.OccurredFromMs,
		OccurredTo:   listing.OccurredToMs,
		Found:        listing.FoundMs,
		Effective:    listing.EffectiveMs,
		Review:       listing.ReviewMs,
		Channel:      listing.Channel,
		Reference:    listing.Reference,
		Tier:         risk.Tier(listing.Tier),
		Handling:     uint16(listing.Handling),
		Exit: risk.AppealInstructions{
			How:    listing.Exit.GetHow(),
			Papers: listing.Exit.GetPapers(),
			Whom:   listing.Exit.GetWhom(),
			Days:   uint16(listing.Exit.GetDays()),
		},
		Note:   listing.Note,
		NoteZH: listing.NoteZh,
	}
	errs := []error{
		parseInto(&item.Kind, listing.Kind, risk.ParseKind),
		parseInto(&item.List, listing.List, risk.ParseList),
		parseInto(&item.Origin.Kind, listing.Origin, risk.ParseOriginKind),
		parseInto(&body.Action, listing.Advice, risk.ParseAdvice),
		parseInto(&body.Part, listing.Role, risk.ParseCaseRole),
		parseInto(&body.Purposes, listing.Purposes, parsePurposes),
	}
	if listing.OriginRef != "" {
		errs = append(errs, parseInto(&item.Origin.Ref, listing.OriginRef, risk.ParseID))
	}
	for _, name := range listing.Phases {
		phase, err := risk.ParsePhase(name)
		body.Phases |= 1 << phase
		errs = append(errs, err)
	}
	if copy(body.Token[:], listing.Token) != len(body.Token) {
		errs = append(errs, fmt.Errorf("token: %s is not a valid token", hex.EncodeToString(listing.Token)))
	}
	copy(body.PlainToken[:], listing.PlainToken)
	body.FormerTokens = make([]risk.Token, len(listing.FormerTokens))
	for i, token := range listing.FormerTokens {
		copy(body.FormerTokens[i][:], token)
	}
	for _, e := range listing.Evidence {
		evidence := risk.Evidence{Type: e.Type}
		copy(evidence.Hash[:], e.Hash)
		errs = append(errs, parseInto(&evidence.Holder, e.Holder, risk.ParseID))
		body.Evidence = append(body.Evidence, evidence)
	}
	return item, body, errors.Join(errs...)
}

// ListingsOf returns all listings for the given tokens (keyed hashes of identifiers), including
// ended ones. Each listing includes the note on its latest lift, suspension or resumption.
func (c *Client) ListingsOf(ctx context.Context, kind string, tokens []*apiv1.AskedToken) ([]*apiv1.Listing, error) {
	var all []*apiv1.Listing
	for batch := range slices.Chunk(tokens, risk.MaxLiveEpochs) {
		in := &apiv1.ListingsRequest{Kind: kind}
		for _, t := range batch {
			in.Tokens = append(in.Tokens, &apiv1.AskedListing{Epoch: t.Epoch, Token: t.Token})
		}
		list, err := c.listings(ctx, in)
		if err != nil {
			return nil, err
		}
		all = appendNewListings(all, list)
	}
	return all, nil
}

// ListedSubject returns a subject with the tokens that match an identifier exactly, for use with
// [Client.ListingsOf].
func (c *Client) ListedSubject(ctx context.Context, kind risk.Kind, raw string) (*apiv1.Subject, error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	tokens, err := keys.exactTokens(kind, raw)
	if err != nil {
		return nil, err
	}
	s := &apiv1.Subject{Kind: kind.String()}
	for _, t := range tokens {
		s.Tokens = append(s.Tokens, &apiv1.AskedToken{Epoch: t.Epoch, Token: t.Token})
	}
	return s, nil
}
