package client

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// extensionDates are the values that all listings of a [risk.Extend] command share. Listings that the dates do not
// extend get commands of their own, because the ledger is shortest if all outcomes of a command are the same.
type extensionDates struct {
	expiry, sourceDate int64
	extends            bool
}

// extension has the listings whose records have not changed, and have the same dates.
type extension struct {
	extensionDates
	listings []matchedListing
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
	run.waitForCommands()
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

// sendExtensions sends the [risk.Extend] commands, and waits for their outcomes.
func (run *importRun) sendExtensions(w *waitingImport, showsProgress bool) error {
	done := func(int) {}
	if showsProgress {
		total := 0
		for _, e := range w.extensions {
			total += len(e.listings)
		}
		done = run.beginStage("extend", total)
	}
	group, ctx := errgroup.WithContext(run.ctx)
	group.SetLimit(cmp.Or(run.InFlight, defaultInFlight))
	for _, e := range w.extensions {
		if len(e.listings) < minExtended {
			w.markAsSent(e.listings)
			done(len(e.listings))
			continue
		}
		slices.SortFunc(e.listings, func(a, b matchedListing) int {
			return cmp.Or(cmp.Compare(a.leaf, b.leaf), cmp.Compare(a.item, b.item), cmp.Compare(a.record, b.record))
		})
		for rest := e.listings; len(rest) > 0 && ctx.Err() == nil; {
			ids, n := nextExtended(rest)
			command := &risk.Extend{Size: run.comparedSize, Time: run.comparedTime, Expiry: e.expiry, SourceDate: e.sourceDate, Listings: ids}
			listings := rest[:n]
			group.Go(func() error { return run.sendExtension(ctx, w, command, listings) })
			rest = rest[n:]
			done(n)
		}
	}
	return cmp.Or(group.Wait(), run.ctx.Err())
}

// nextExtended returns the ids for one command from sorted listings, and the number n of listings that they cover.
// Several records can have the same listing. The command changes at most [risk.MaxItems] listings, including the
// other listings of their cases.
func nextExtended(listings []matchedListing) (ids []risk.ListingID, n int) {
	for changed := 0; n < len(listings); n++ {
		l := listings[n]
		if n > 0 && l.id() == listings[n-1].id() {
			continue
		}
		if changed += int(l.size); changed > risk.MaxItems || changed-len(ids)-1 > risk.MaxFollowers {
			break
		}
		ids = append(ids, l.id())
	}
	return ids, n
}

// sendExtension sends one command, and counts the records of its listings. If the network refuses a listing or
// the command, the records are sent as reports later. They then get the same outcome or reason as any other record.
func (run *importRun) sendExtension(ctx context.Context, w *waitingImport, command *risk.Extend, listings []matchedListing) error {
	receipt, err := run.To.Do(ctx, command, nil, nil)
	if _, isRefused := errors.AsType[*RefusedError](err); isRefused {
		w.markAsSent(listings)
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
			w.isSent[l.record] = true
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

// markAsSent records that the records of some listings have to be sent as reports. Several goroutines may call it
// for different listings.
func (w *waitingImport) markAsSent(listings []matchedListing) {
	for _, l := range listings {
		w.isSent[l.record] = true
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
