package client

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// extension has listings whose records have not changed, and have the same dates. The dates extend all of them or
// none, because the ledger is shortest if all outcomes of a command are the same.
type extension struct {
	expiry, sourceDate int64

	listings []matchedListing // not sent yet
	searched int              // number of them that are in no dense command
}

// matchedListing is a listing that has the content of a record. It takes 16 bytes.
type matchedListing struct {
	leaf   uint64
	item   uint16
	size   uint8  // number of identifiers in its case
	record uint32 // number of the record among the waiting ones
}

func (l matchedListing) id() risk.ListingID { return risk.ListingID{Leaf: l.leaf, Item: l.item} }

// sendWaiting extends the listings of the unchanged records, and then sends the other waiting records as reports.
// These include the records whose extension the network has refused. isLast is true at the end of the list.
func (run *importRun) sendWaiting(isLast bool) error {
	if err := run.finishComparisons(0); err != nil || run.waiting == nil {
		return err
	}
	w := run.waiting
	if err := w.records.finish(); err != nil {
		return temporaryFileError(err)
	}
	if err := run.sendExtensions(w, isLast); err != nil {
		return err
	}
	if err := run.setExceptionsOfExtended(w); err != nil {
		return err
	}
	if slices.Contains(w.isSent, true) {
		if err := w.visitCommands(true, func(command *pendingCommand) error {
			run.send(command)
			return run.ctx.Err()
		}); err != nil {
			return err
		}
	}
	run.waitForCommands() // the next comparisons must see their effect
	run.stopComparing()
	run.comparedSize = 0
	return run.ctx.Err()
}

// waitForCommands waits until no command is in flight.
func (run *importRun) waitForCommands() {
	run.mu.Lock()
	keys := slices.Collect(maps.Keys(run.inFlight))
	run.mu.Unlock()
	for _, key := range keys {
		run.waitForListing(key)
	}
}

const (
	// denseEvery is the number of newly collected listings among which an import looks for dense commands.
	denseEvery = 4 * risk.MaxItems
	// maxDenseLeaves is the largest number of leaves whose listings a dense command names. Each leaf takes up to 74
	// bytes of the command.
	maxDenseLeaves = 4
)

// sendDenseExtensions sends some commands before the list ends, so that the nodes work while the import reads. These
// are full commands whose ids are close to each other. A list has them if its order has not changed.
func (run *importRun) sendDenseExtensions(w *waitingImport) {
	for i := range w.extensions {
		e := &w.extensions[i]
		if len(e.listings)-e.searched < denseEvery {
			continue
		}
		rest := sortListings(slices.Clone(e.listings[e.searched:]))
		e.listings = e.listings[:e.searched]
		for len(rest) > 0 {
			ids, n, isFull := nextExtended(rest)
			if isFull && countLeaves(ids) <= maxDenseLeaves {
				run.startExtension(w, e, ids, rest[:n])
			} else {
				e.listings = append(e.listings, rest[:n]...)
			}
			rest = rest[n:]
		}
		e.searched = len(e.listings)
	}
}

// sendExtensions sends the remaining [risk.Extend] commands, and waits for the outcomes of all.
func (run *importRun) sendExtensions(w *waitingImport, showsProgress bool) error {
	total, done := 0, func(int) {}
	for _, e := range w.extensions {
		total += len(e.listings)
	}
	if showsProgress && total > 0 {
		done = run.beginStage("extend", total)
	}
	for i := range w.extensions {
		e := &w.extensions[i]
		if len(e.listings) < minExtended {
			run.recordNotExtended(w, e.listings)
			done(len(e.listings))
			continue
		}
		for rest := sortListings(e.listings); len(rest) > 0 && run.ctx.Err() == nil; {
			ids, n, _ := nextExtended(rest)
			run.startExtension(w, e, ids, rest[:n])
			rest = rest[n:]
			done(n)
		}
	}
	w.extending.Wait()
	for _, record := range w.notExtended {
		w.isSent[record] = true
	}
	return cmp.Or(w.extendErr, run.ctx.Err())
}

func sortListings(listings []matchedListing) []matchedListing {
	slices.SortFunc(listings, func(a, b matchedListing) int {
		return cmp.Or(cmp.Compare(a.leaf, b.leaf), cmp.Compare(a.item, b.item))
	})
	return listings
}

// countLeaves returns the number of different leaves among sorted ids.
func countLeaves(ids []risk.ListingID) (n int) {
	for i := range ids {
		if i == 0 || ids[i].Leaf != ids[i-1].Leaf {
			n++
		}
	}
	return n
}

// startExtension starts to send one command. If too many commands are in flight, it first waits.
func (run *importRun) startExtension(w *waitingImport, e *extension, ids []risk.ListingID, listings []matchedListing) {
	command := &risk.Extend{Size: run.comparedSize, Time: run.comparedTime, Expiry: e.expiry, SourceDate: e.sourceDate, Listings: ids}
	w.extending.Add(1)
	run.group.Go(func() error {
		defer w.extending.Done()
		err := run.sendExtension(w, command, listings)
		run.mu.Lock()
		defer run.mu.Unlock()
		w.extendErr = cmp.Or(w.extendErr, err)
		return err
	})
}

// nextExtended returns the ids for one command from sorted listings, and the number n of listings that they cover.
// Several records can have the same listing. The command changes at most [risk.MaxItems] listings, including the
// other listings of their cases.
func nextExtended(listings []matchedListing) (ids []risk.ListingID, n int, isFull bool) {
	changed := 0
	for ; n < len(listings); n++ {
		l := listings[n]
		if n > 0 && l.id() == listings[n-1].id() {
			continue
		}
		if changed += int(l.size); changed > risk.MaxItems || changed-len(ids)-1 > risk.MaxFollowers {
			return ids, n, true
		}
		ids = append(ids, l.id())
	}
	return ids, n, changed == risk.MaxItems
}

// sendExtension sends one command, and counts the records of its listings. If the network refuses a listing or
// the command, the records are sent as reports later. They then get the same outcome or reason as any other record.
func (run *importRun) sendExtension(w *waitingImport, command *risk.Extend, listings []matchedListing) error {
	receipt, err := run.To.Do(run.ctx, command, nil, nil)
	if _, isRefused := errors.AsType[*RefusedError](err); isRefused {
		run.recordNotExtended(w, listings)
		return nil
	}
	if err != nil {
		return err
	}
	if len(receipt.Outcomes) != len(command.Listings) {
		return bilingual.Errorf("节点返回了 %d 个结果，而提交了 %d 条名单记录，请重新导入",
			"import: the node has sent %d outcomes for %d listings; run the import again", len(receipt.Outcomes), len(command.Listings))
	}
	run.mu.Lock()
	defer run.mu.Unlock()
	at := -1
	for i, l := range listings {
		isRepeated := i > 0 && l.id() == listings[i-1].id()
		if !isRepeated {
			at++
		}
		outcome := receipt.Outcomes[at]
		switch {
		case outcome.Status == risk.Refused.String():
			w.notExtended = append(w.notExtended, l.record)
		case outcome.Status == risk.Extended.String() && !isRepeated:
			run.result.Extended++
		default:
			run.result.Unchanged++
		}
		if outcome.Suspended {
			run.result.Suspended++
		}
	}
	return nil
}

// recordNotExtended records that the records of some listings have to be sent as reports.
func (run *importRun) recordNotExtended(w *waitingImport, listings []matchedListing) {
	run.mu.Lock()
	defer run.mu.Unlock()
	for _, l := range listings {
		w.notExtended = append(w.notExtended, l.record)
	}
}

// setExceptionsOfExtended sets the institution's own exceptions for the records that were not sent as reports.
func (run *importRun) setExceptionsOfExtended(w *waitingImport) error {
	if run.Own == nil {
		return nil
	}
	accepted := &apiv1.Outcome{Status: risk.Extended.String()}
	return w.visitCommands(false, func(command *pendingCommand) error {
		receipt := &apiv1.Receipt{Leaf: run.extendedSize - 1, Outcomes: slices.Repeat([]*apiv1.Outcome{accepted}, len(command.items))}
		return run.setOwnExceptions(command, receipt)
	})
}

// visitCommands makes commands of the waiting records that have to be sent as reports, or of the other ones.
func (w *waitingImport) visitCommands(isSent bool, each func(*pendingCommand) error) error {
	command := newPendingCommand()
	err := w.records.visit(func(number int) bool { return w.isSent[number] == isSent }, func(row Row, parts []casePart) error {
		if !command.hasSpaceFor(parts) {
			if err := each(command); err != nil {
				return err
			}
			command = newPendingCommand()
		}
		for i := range parts {
			command.add(row, parts[i].key, parts[i].item, parts[i].body)
		}
		return nil
	})
	if err != nil || len(command.items) == 0 {
		return err
	}
	return each(command)
}
