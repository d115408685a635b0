package inbox

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// watchedSubject is one of the institution's merchants or other customers. The node knows it only
// by its token, a keyed hash of the identifier. The epoch identifies the hash key.
type watchedSubject struct{ epoch risk.Epoch }

// maxWatched is the maximum number of watched subjects. That many use about 145 MB of memory,
// without their related tokens.
const maxWatched = 2_000_000

// Nodes share watched subjects as records. A record stores the epoch (4 bytes) and the token (16
// bytes) of each subject. The record's id has the form KIND/TIME/NODE/NUMBER, where NODE is the
// node that added the subjects, and TIME is when the list for KIND was last replaced. Records with
// an earlier TIME are obsolete.
//
// A record whose id starts with relatedPrefix stores pairs of a subject's token and a related token; see
// [apiv1.RelatedToken].
const (
	subjectBytes  = 4 + 16
	relatedBytes  = 16 + 16
	relatedPrefix = "related:"
	// A record holds at most maxRecordSubjects subjects. New subjects are appended to the last
	// record until it holds minRecordSubjects, so that adding subjects one at a time does not
	// create thousands of records.
	maxRecordSubjects, minRecordSubjects = 20_000, 200
)

// watchList describes the current list of watched subjects of one kind.
type watchList struct {
	createdAt        int64 // Unix milliseconds; 1 if migrated from an older version
	subjectCount     int
	oldestEpoch      uint32 // 0 if it is empty
	localRecordCount int    // records added by this node
}

// watchRecordID is the parsed form of KIND/TIME/NODE/NUMBER.
type watchRecordID struct {
	kind     risk.Kind
	listTime int64
	node     string
	number   int
}

func (id watchRecordID) String() string {
	return fmt.Sprintf("%s/%d/%s/%d", id.kind, id.listTime, id.node, id.number)
}

func parseRecordID(text string) (parsed watchRecordID, err error) {
	var kind string
	text = strings.TrimPrefix(text, relatedPrefix)
	if _, err = fmt.Sscanf(strings.ReplaceAll(text, "/", " "), "%s %d %s %d", &kind, &parsed.listTime, &parsed.node, &parsed.number); err == nil {
		parsed.kind, err = risk.ParseKind(kind)
	}
	return parsed, err
}

func (k *Keeper) openWatched(records *shared.Store) error {
	var err error
	if k.watchedSet, err = records.Open(shared.Kind{Name: "watched", MaxRecords: maxWatched / minRecordSubjects * 2, MaxBytes: 2 * maxWatched * (subjectBytes + relatedBytes), TombstoneRetention: 30 * 24 * time.Hour,
		Count: k.countWatchedTokens,
		OnChange: func(records []shared.Record) {
			k.mu.Lock()
			defer k.mu.Unlock()
			for i := range records {
				k.applyWatched(&records[i], true)
			}
		}}); err != nil {
		return err
	}
	for r := range k.watchedSet.All() {
		k.applyWatched(&r, false)
	}
	return k.migrateWatchedFile(filepath.Join(k.Config.Data, "watched"))
}

// migrateWatchedFile converts a file written by an older release to records. For each subject, the
// file stores the kind (1 byte), the epoch (4 bytes) and the token (16 bytes).
func (k *Keeper) migrateWatchedFile(path string) error {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("inbox: %w", err)
	}
	subjectsByKind := map[risk.Kind][]byte{}
	for ; len(data) > subjectBytes; data = data[1+subjectBytes:] {
		subjectsByKind[risk.Kind(data[0])] = append(subjectsByKind[risk.Kind(data[0])], data[1:1+subjectBytes]...)
	}
	var records []shared.Record
	for kind, subjects := range subjectsByKind {
		records = append(records, k.splitSubjects(watchRecordID{kind, 1, k.ID.String(), 0}, subjects)...)
	}
	if err := k.watchedSet.Put(records...); err != nil {
		return err
	}
	// After a crash here, the next start recreates the same records.
	return os.Remove(path)
}

// splitSubjects splits encoded subjects into records. id is the id of the first record.
func (k *Keeper) splitSubjects(id watchRecordID, subjects []byte) (records []shared.Record) {
	for part := range slices.Chunk(subjects, maxRecordSubjects*subjectBytes) {
		records = append(records, shared.Record{ID: id.String(), Value: string(part)})
		id.number++
	}
	return records
}

// applyWatched adds the subjects in a record to k.watched. If needsLookup is true, the next update
// of the inbox looks up their listings. The caller must hold k.mu.
func (k *Keeper) applyWatched(r *shared.Record, needsLookup bool) {
	id, err := parseRecordID(r.ID)
	if err != nil || r.IsRemoved || id.listTime < k.watchLists[id.kind].createdAt {
		return
	}
	list := k.watchLists[id.kind]
	if id.listTime > list.createdAt {
		maps.DeleteFunc(k.watched, func(key store.Key, _ watchedSubject) bool { return key.Kind == id.kind })
		k.related.removeKind(id.kind)
		list = watchList{createdAt: id.listTime}
	}
	if id.node == k.ID.String() {
		list.localRecordCount = max(list.localRecordCount, id.number+1)
	}
	previousCount := len(k.watched)
	isRelated, size := strings.HasPrefix(r.ID, relatedPrefix), subjectBytes
	if isRelated {
		size = relatedBytes
	}
	for data := []byte(r.Value); len(data) >= size; data = data[size:] {
		key := store.Key{Kind: id.kind}
		if isRelated {
			key.Token = risk.Token(data)
			k.related.add(key, risk.Token(data[len(key.Token):]))
		} else {
			key.Token = risk.Token(data[4:])
			epoch := binary.BigEndian.Uint32(data)
			k.watched[key], list.oldestEpoch = watchedSubject{risk.Epoch(epoch)}, min(cmp.Or(list.oldestEpoch, epoch), epoch)
		}
		if needsLookup {
			k.changedSubjects[key] = struct{}{}
		}
	}
	list.subjectCount += len(k.watched) - previousCount
	k.watchLists[id.kind] = list
	k.wakeUp()
}

// watch adds the subjects in req to the watch list for kind. If req.Anew is set, they replace the
// list. It returns the new size of the list.
func (k *Keeper) watch(req *apiv1.WatchSubjectsRequest, kind risk.Kind) (int, error) {
	subjects := make([]byte, 0, len(req.Tokens)*subjectBytes)
	for _, t := range req.Tokens {
		subjects = append(binary.BigEndian.AppendUint32(subjects, t.Epoch), t.Token...)
	}
	err := k.watchedSet.Change(func() ([]shared.Record, error) {
		k.mu.Lock()
		defer k.mu.Unlock()
		if req.Anew {
			return k.replaceWatched(kind, subjects, req.Related, max(req.Total, uint64(len(req.Tokens))))
		}
		if len(k.watched)+len(req.Tokens) > maxWatched {
			return nil, errTooManyWatched
		}
		nextID := watchRecordID{kind, max(1, k.watchLists[kind].createdAt), k.ID.String(), k.watchLists[kind].localRecordCount}
		lastID := nextID
		lastID.number--
		related := splitRelated(nextID, req.Related)
		if r, ok := k.watchedSet.Get(lastID.String()); ok && len(r.Value) < minRecordSubjects*subjectBytes {
			nextID, subjects = lastID, append([]byte(r.Value), subjects...)
		}
		return append(k.splitSubjects(nextID, subjects), related...), nil
	})
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.watchLists[kind].subjectCount, err
}

// replaceWatched returns the records that replace all watched subjects of a kind. A zero kind
// removes the subjects of every kind. total is the final size of the new list, including subjects
// that later requests will add.
func (k *Keeper) replaceWatched(kind risk.Kind, subjects []byte, related []*apiv1.RelatedToken, total uint64) ([]shared.Record, error) {
	otherKindsCount := 0
	var changes []shared.Record
	for listKind, list := range k.watchLists {
		switch {
		case kind == 0:
			changes = append(changes, shared.Record{ID: watchRecordID{listKind, k.nextListTime(list), k.ID.String(), 0}.String()})
		case kind != listKind:
			otherKindsCount += list.subjectCount
		}
	}
	if uint64(otherKindsCount)+min(total, maxWatched+1) > maxWatched {
		return nil, errTooManyWatched
	}
	for r := range k.watchedSet.All() {
		if id, err := parseRecordID(r.ID); err != nil || kind == 0 || id.kind == kind {
			changes = append(changes, shared.Record{ID: r.ID, IsRemoved: true})
		}
	}
	if kind != 0 {
		newID := watchRecordID{kind, k.nextListTime(k.watchLists[kind]), k.ID.String(), 0}
		// Write an empty record with the new TIME, so that even an empty list supersedes the old
		// one.
		changes = append(changes, shared.Record{ID: newID.String()})
		newID.number++
		changes = slices.Concat(changes, k.splitSubjects(newID, subjects), splitRelated(newID, related))
	}
	return changes, nil
}

// nextListTime returns the timestamp for a list that replaces old. It is always later than
// old.createdAt.
func (k *Keeper) nextListTime(old watchList) int64 { return max(k.Now().UnixMilli(), old.createdAt+1) }

var errTooManyWatched = rpcerror.Errorf(problem.TooMuch, "tokens: at most %d subjects can be watched; send fewer tokens", maxWatched)

// wakeUp makes Run update the inbox now.
func (k *Keeper) wakeUp() {
	select {
	case k.wakeSignal <- struct{}{}:
	default: // a signal is pending
	}
}

// scheduleSubjectRecheck makes the next update recheck all listed subjects, because listings can
// expire without any command.
func (k *Keeper) scheduleSubjectRecheck() {
	entries, _ := k.After(0, MaxEntries, nil)
	for _, e := range entries {
		kind, err := risk.ParseKind(e.Kind)
		if err != nil || len(e.Token.GetToken()) != len(risk.Token{}) || e.What == "subject_cleared" {
			continue
		}
		shown := &risk.ListingDetail{Listing: risk.Listing{Item: risk.Item{Kind: kind}}, Body: risk.ListingBody{Token: risk.Token(e.Token.Token)}}
		_, key, isWatched := k.findWatchedToken(shown)
		if id, err := risk.ParseItemID(e.Listing); !isWatched && err == nil { // it may be watched under another token
			if detail, _ := k.state.Reader().ByID(k.checker.Load().Version, id); detail != nil {
				_, key, isWatched = k.findWatchedToken(detail)
			}
		}
		if isWatched {
			k.mu.Lock()
			k.changedSubjects[key] = struct{}{}
			k.mu.Unlock()
		}
	}
}

// OldestWatchedEpoch returns the oldest token key of a watched subject, or 0.
func (k *Keeper) OldestWatchedEpoch() (oldest uint32) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, list := range k.watchLists {
		oldest = min(cmp.Or(oldest, list.oldestEpoch), cmp.Or(list.oldestEpoch, oldest))
	}
	return oldest
}

// subjectChanges holds the watched subjects whose listings have changed.
type subjectChanges struct {
	epochs     map[store.Key]risk.Epoch // the token epoch of each subject
	ledgerSize uint64                   // changes by later commands are not included
}

// takeChangedSubjects returns the watched subjects whose listings have changed, and resets
// k.changedSubjects.
func (k *Keeper) takeChangedSubjects() subjectChanges {
	k.mu.Lock()
	defer k.mu.Unlock()
	epochs := make(map[store.Key]risk.Epoch, len(k.changedSubjects))
	for key := range k.changedSubjects {
		if subject, ok := k.watched[key]; ok {
			epochs[key] = subject.epoch
		}
	}
	k.changedSubjects = map[store.Key]struct{}{}
	return subjectChanges{epochs, k.notifiedLedgerSize}
}

// updateWatched updates the entries of watched subjects whose listings have changed. It must be
// called after readLedger, which finds the reports that an undo command has reverted.
func (k *Keeper) updateWatched(view *check.View, changes subjectChanges) error {
	now := max(k.DeletionTime(), view.Time) // a change that is dropped here is not looked at again
	reader, changedSubjects := k.state.Reader(), changes.epochs
	retryLater := func(err error) error { // the next update retries all these subjects
		k.mu.Lock()
		defer k.mu.Unlock()
		for key := range changedSubjects {
			k.changedSubjects[key] = struct{}{}
		}
		return err
	}
	mergedSubjects, err := k.mergeIntoImportEntries(view, changedSubjects, now)
	if err != nil {
		return retryLater(err)
	}
	var events []event
	for key, epoch := range changedSubjects {
		if mergedSubjects[key] {
			continue
		}
		listings, err := k.watchedListings(reader, view, key, now)
		if err == nil {
			var subjectEvents []event
			subjectEvents, err = k.subjectEvents(view, key, epoch, listings, now)
			events = append(events, subjectEvents...)
		}
		if len(events) >= eventsPerWrite && err == nil {
			err, events = k.putEvents(events...), nil
		}
		if err != nil {
			return retryLater(err)
		}
	}
	if err := errors.Join(k.putEvents(events...), k.clearImportEntries(view, now)); err != nil {
		return retryLater(err)
	}
	// readLedger may have read an undo that was applied after takeChangedSubjects ran. The affected
	// subjects are then left for the next call, so keep that undo's reports.
	maps.DeleteFunc(k.undoneReports, func(_ risk.ListingID, undone undoneReport) bool { return undone.undoLeaf < changes.ledgerSize })
	return nil
}

// subjectEvents returns an event that updates a subject's entry. The entry is reopened if the
// subject's state changes, a different listing becomes the most severe, a listing is added, or the
// advice becomes stricter. If an undo cleared the subject, the entry is reopened only if someone
// has acted on it.
func (k *Keeper) subjectEvents(view *check.View, key store.Key, epoch risk.Epoch, listings []risk.ListingDetail, now int64) ([]event, error) {
	entryKind, mostSevere, newest := "", (*risk.ListingDetail)(nil), risk.ListingID{}
	var newestReport risk.ListingID // a listing that has only moved is as old as its predecessor
	listingPtrs := make([]*risk.ListingDetail, len(listings))
	for i := range listings {
		detail := &listings[i]
		listingPtrs[i] = detail
		switch {
		case detail.ActiveAt(now) && detail.Body.Part != risk.CaseRoleVictim:
			if entryKind != "subject_listed" || detail.Listing.Item.Level < mostSevere.Listing.Item.Level {
				entryKind, mostSevere = "subject_listed", detail
			}
			report := detail.Listing.ID
			if detail.Body.SinceLeaf != 0 {
				report = risk.ListingID{Leaf: detail.FirstLeaf()}
			}
			newest, newestReport = laterListing(newest, detail.Listing.ID), laterListing(newestReport, report)
		case detail.Listing.StateAt(now) == risk.Suspended && entryKind == "":
			entryKind, mostSevere = "subject_suspended", detail
		}
	}
	id := k.findEntry(key, listings)
	previous := k.Get(id)
	if entryKind == "" && previous == nil {
		return nil, nil // the subject was never listed
	}
	if entryKind != "subject_listed" && previous != nil {
		if hasMoved, err := k.hasAnyMoved(view, listings, now); err != nil || hasMoved {
			return nil, err // the subject is still listed, under another token
		}
	}
	undone, isUndone, err := k.findUndoneReport(view, previous, listings)
	if err != nil {
		return nil, err
	}
	measure := risk.Advice(0)
	if entryKind == "subject_suspended" {
		if measure, err = k.state.Reader().LatestAction(view.Version, mostSevere.Listing.ID, k.reporterID()); err != nil {
			return nil, err
		}
	}
	key = presentKey(key, epoch, listings)
	shown := key
	for i := range listings {
		if listings[i].Body.Token == key.Token {
			epoch = listings[i].Body.Epoch
		}
	}
	if mostSevere != nil && mostSevere.Listing.Item.Kind != key.Kind { // the entry must lead to the page with the listing
		shown, epoch = store.Key{Kind: mostSevere.Listing.Item.Kind, Token: mostSevere.Body.Token}, mostSevere.Body.Epoch
	}
	// The ledger range is empty, because the event is not tied to a command.
	return []event{ledgerRange{view.Head.Size, view.Head.Size}.newEvent(id, func(e *apiv1.InboxEntry) bool {
		before := subjectState{e.What, e.Listing}
		previousNewest, _ := risk.ParseItemID(cmp.Or(e.NewestListing, e.Listing)) // zero for a new entry
		previousAdvice, _ := risk.ParseAdvice(e.Advice)
		advice := risk.Advice(0)
		if mostSevere == nil {
			e.What = "subject_cleared"
		} else {
			e.What, e.Listing, e.Code = entryKind, mostSevere.Listing.ID.String(), uint32(mostSevere.Listing.Item.Code)
			e.IsLink = mostSevere.Listing.IsMerchantLink()
		}
		e.Kind, e.Token, e.Advice = shown.Kind.String(), &apiv1.AskedToken{Epoch: uint32(epoch), Token: shown.Token[:]}, ""
		if entryKind == "subject_listed" {
			advice = view.StrictestAdvice(key.Kind, key.Token, listingPtrs, now)
			e.Advice, e.NewestListing = advice.String(), laterListing(previousNewest, newest).String()
		}
		hasChanged := before.entryKind != e.What || before.listing != e.Listing && mostSevere.Body.SinceLeaf == 0
		hasChanged = markOnboardingOnly(e, entryKind == "subject_listed" && concernOnlyOnboarding(listings, now)) || hasChanged
		e.IsTermination = len(e.Purposes) > 0 && hasTermination(listings, now)
		isSettlementStricter := subjectSettlement(view, key, listings, now).writeTo(e)
		mustAct := hasChanged || isSettlementStricter || laterListing(previousNewest, newestReport) != previousNewest || advice > previousAdvice
		if !hasChanged && advice == previousAdvice {
			return mustAct
		}
		if clearUndone(e); measure > risk.Observe {
			e.Action = measure.String()
		}
		if before.entryKind == "subject_cleared" {
			// If the entry is still new, nobody has reversed the staff's earlier action.
			e.Acted = e.Acted && e.State == StateNew
		} else if isUndone && previous.Listing == before.listing {
			return updateAfterUndo(e, undone, mustAct)
		}
		return mustAct
	})}, nil
}

func subjectEntryID(key store.Key) string {
	return fmt.Sprintf("subject-%s-%x", key.Kind, key.Token[:])
}

// subjectState holds the What and Listing fields of a subject's entry.
type subjectState struct{ entryKind, listing string }

func laterListing(a, b risk.ListingID) risk.ListingID {
	if cmp.Or(cmp.Compare(a.Leaf, b.Leaf), cmp.Compare(a.Item, b.Item)) < 0 {
		return b
	}
	return a
}
