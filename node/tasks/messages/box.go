package messages

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordfile"
)

// MaxBytes is the maximum total size of the stored messages from partners, as counted by
// [Box.Usage]. In memory, the messages take about three times as much space.
const MaxBytes = 128 << 20

// Hash is the SHA-256 of an encoded message. It identifies the message.
type Hash = [sha256.Size]byte

// Box stores the messages between an institution and its partners in a file. It is safe for
// concurrent use.
type Box struct {
	path string
	now  func() time.Time

	mu            sync.Mutex
	file          *recordfile.File
	threads       map[string]*thread
	orders        map[string][]*thread // threads by the purchase orders in their first message
	groups        map[string][]*thread // threads by hold group; see partner.GroupOf
	byHash        map[Hash]*storedMessage
	undelivered   map[Hash]*storedMessage // messages that still need a receipt
	byCursor      []*storedMessage        // ordered by cursor; includes replaced and deleted messages
	bytesBySender map[string]int          // size of messages and receipts, by sender
	cursor        uint64                  // number of the last change
	incarnation   uint64                  // see Open
	isDamaged     bool                    // the file was damaged when it was opened

	hasDeletedAcceptances bool // set by Open if the node's data was old or damaged

	isIncomplete       bool          // a write has failed, so a message may be missing from the file
	hasDeletedMessages bool          // the file still contains deleted messages
	compactedAt        time.Time     // when the file was last rewritten without its deleted messages
	compactedRecords   int           // number of records in the file at that time
	changed            chan struct{} // closed on the next change
}

// thread contains the messages about one hold, warning or acceptance. A hold stops the payout for
// a purchase order, and a warning flags orders that look fraudulent. For acceptances, see [Open].
type thread struct {
	threadID        string
	orders          []string          // the thread's keys in Box.orders
	group           string            // the thread's key in Box.groups
	messages        []*storedMessage  // in the order of partner.Compare
	decodedMessages []partner.Message // the same messages, decoded; replaced on change, never modified
	cursor          uint64
	state           string // the state when the thread's cursor last changed
	endedAt         int64  // end of the hold or warning, Unix ms; 0 if open
	nextChange      int64  // when the state will next change if no message arrives
	stateAt         int64  // the time for which state, endedAt and nextChange are valid
}

type storedMessage struct {
	*apiv1.KeptMessage
	message partner.Message
	hash    Hash
	cursor  uint64
}

// Open reads the file at path, creating it if necessary. incarnation is a number that increases
// each time the node's data is rebuilt. If it differs from the number in the file, the node's data
// was old or damaged, and Open deletes all acceptances.
//
// An acceptance approves a partner's holds automatically. Old or damaged data may contain an
// acceptance that has since been withdrawn.
func Open(path string, incarnation uint64, now func() time.Time) (*Box, error) {
	b := &Box{path: path, now: now, threads: map[string]*thread{}, orders: map[string][]*thread{}, groups: map[string][]*thread{}, byHash: map[Hash]*storedMessage{}, undelivered: map[Hash]*storedMessage{}, bytesBySender: map[string]int{}, changed: make(chan struct{})}
	damage, err := recordfile.Read(path, func(data []byte) error {
		r := &apiv1.MessageRecord{}
		if err := r.UnmarshalVT(data); err != nil {
			return err
		}
		return b.applyRecord(r)
	})
	b.isDamaged = damage == recordfile.DamagedInside
	for threadID, t := range b.threads {
		if b.incarnation != 0 && b.incarnation != incarnation && t.decodedMessages[0].What == partner.AllowInAdvance {
			b.deleteThread(threadID)
			b.hasDeletedAcceptances = true
		}
	}
	b.incarnation = incarnation
	openedAt := now().UnixMilli()
	// Start the cursor at the current time or later, so that cursors keep increasing even if the
	// file or its tail is lost.
	b.cursor = max(b.cursor, uint64(openedAt))
	for _, t := range b.threads {
		t.updateState(openedAt)
		if last := t.decodedMessages[len(t.decodedMessages)-1]; !t.hasChangedSinceLastMessage() {
			// Rewind to the last message, so that the first Tick reports any deadline that has passed since.
			t.updateState(last.AtMs)
		}
	}
	if err == nil {
		err = b.compact()
	}
	if err != nil {
		return nil, fmt.Errorf("messages: %w", err)
	}
	b.compactedAt = time.Time{} // lets the first Tick compact the file after deletions
	return b, nil
}

// applyRecord applies a record read from the file. In the record, the field Life holds the
// incarnation; see [Open]. The field Moved holds the id of a thread that changed at a deadline.
func (b *Box) applyRecord(r *apiv1.MessageRecord) error {
	b.cursor, b.incarnation = max(b.cursor, r.Cursor), max(b.incarnation, r.Life)
	if t := b.threads[r.Moved]; t != nil {
		t.cursor = r.Cursor
	}
	if r.Kept == nil {
		return nil
	}
	stored, err := decodeMessage(r.Kept)
	if err != nil {
		return err
	}
	stored.cursor = r.Cursor
	b.addMessage(stored)
	return nil
}

func (b *Box) deleteThread(threadID string) {
	if t := b.threads[threadID]; t != nil {
		for _, stored := range t.messages {
			delete(b.byHash, stored.hash)
			delete(b.undelivered, stored.hash)
			b.bytesBySender[stored.message.From] -= stored.SizeVT()
		}
		b.indexByOrders(t, nil)
		b.indexByGroup(t, "")
		delete(b.threads, threadID)
	}
}

// indexByOrders indexes a thread under the given orders, replacing its previous index entries.
func (b *Box) indexByOrders(t *thread, orders []string) {
	if slices.Equal(t.orders, orders) {
		return
	}
	for _, order := range t.orders {
		b.orders[order] = slices.DeleteFunc(b.orders[order], func(other *thread) bool { return other == t })
		if len(b.orders[order]) == 0 {
			delete(b.orders, order)
		}
	}
	for _, order := range orders {
		b.orders[order] = append(b.orders[order], t)
	}
	t.orders = orders
}

// indexByGroup indexes a thread under the given group. An empty group id removes the thread from the index.
func (b *Box) indexByGroup(t *thread, group string) {
	if t.group == group {
		return
	}
	if b.groups[t.group] = slices.DeleteFunc(b.groups[t.group], func(other *thread) bool { return other == t }); len(b.groups[t.group]) == 0 {
		delete(b.groups, t.group)
	}
	if t.group = group; group != "" {
		b.groups[group] = append(b.groups[group], t)
	}
}

func decodeMessage(k *apiv1.KeptMessage) (*storedMessage, error) {
	m := &apiv1.PartnerMessage{}
	encoded := k.GetSigned().GetMessage()
	if err := m.UnmarshalVT(encoded); err != nil || len(encoded) == 0 {
		return nil, errors.Join(errors.New("failed to decode a message"), err)
	}
	return &storedMessage{KeptMessage: k, message: partner.NewMessage(m, encoded), hash: sha256.Sum256(encoded)}, nil
}

// addMessage adds a message to its thread, replacing any existing copy.
func (b *Box) addMessage(stored *storedMessage) *thread {
	t := b.threads[stored.message.About]
	if t == nil {
		t = &thread{threadID: stored.message.About}
		b.threads[t.threadID] = t
	}
	if previous := b.byHash[stored.hash]; previous != nil {
		b.bytesBySender[stored.message.From] -= previous.SizeVT()
		t.messages = slices.DeleteFunc(t.messages, func(k *storedMessage) bool { return k == previous })
	}
	t.messages = append(t.messages, stored)
	slices.SortFunc(t.messages, func(a, b *storedMessage) int { return partner.Compare(a.message, b.message) })
	t.decodedMessages = make([]partner.Message, len(t.messages))
	for i, k := range t.messages {
		t.decodedMessages[i] = k.message
	}
	b.indexByOrders(t, t.decodedMessages[0].Orders)
	b.indexByGroup(t, partner.GroupOf(t.decodedMessages[0].PartnerMessage))
	t.cursor = max(t.cursor, stored.cursor)
	b.byHash[stored.hash], b.byCursor = stored, append(b.byCursor, stored)
	b.bytesBySender[stored.message.From] += stored.SizeVT()
	if delete(b.undelivered, stored.hash); stored.Receipt == nil && stored.message.From != stored.message.To {
		b.undelivered[stored.hash] = stored
	}
	return t
}

// hasChangedSinceLastMessage reports whether a thread has changed without a new message, for example
// because a hold has expired.
func (t *thread) hasChangedSinceLastMessage() bool {
	return !slices.ContainsFunc(t.messages, func(k *storedMessage) bool { return k.cursor == t.cursor })
}

// updateState recomputes t.state, t.endedAt and t.nextChange as of now.
func (t *thread) updateState(now int64) {
	t.state, t.endedAt, t.nextChange, t.stateAt = "", 0, 0, now
	if h := partner.HoldOf(t.decodedMessages, now); h != nil {
		t.state, t.endedAt, t.nextChange = h.State, h.EndedAtMs, h.OpenUntil()
	} else if w := partner.WarningOf(t.decodedMessages, now); w != nil {
		if t.state, t.endedAt = w.State, w.EndedAtMs; t.endedAt == 0 {
			t.nextChange = w.OpenUntil()
		}
	} else if t.decodedMessages[0].What != partner.AllowInAdvance {
		// The thread has answers but no request. Let it expire, because the request may never arrive.
		t.endedAt = t.decodedMessages[0].AtMs
	}
	switch {
	case t.nextChange != 0:
	case t.endedAt != 0:
		t.nextChange = t.endedAt + partner.Retention.Milliseconds() + 1
	default:
		t.nextChange = math.MaxInt64
	}
}

// isExpired reports whether a thread ended so long ago that it is due for deletion.
func (t *thread) isExpired(now int64) bool {
	return t.endedAt != 0 && t.endedAt+partner.Retention.Milliseconds() < now
}

// Put stores messages and receipts, and returns once they are on disk. It skips a message that is
// already stored, unless the new copy adds a receipt. changed contains the ids of the holds and
// warnings that have changed.
func (b *Box) Put(messages ...*apiv1.KeptMessage) (changed []string, err error) {
	decoded := make([]*storedMessage, len(messages))
	for i, k := range messages {
		if decoded[i], err = decodeMessage(k); err != nil {
			return nil, fmt.Errorf("messages: %w", err)
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.isIncomplete {
		if err := b.compact(); err != nil {
			return nil, fmt.Errorf("messages: %w", err)
		}
	}
	for _, stored := range decoded {
		if previous := b.byHash[stored.hash]; previous != nil && (previous.Receipt != nil || stored.Receipt == nil) {
			continue
		}
		stored.cursor = b.cursor + 1
		if err = b.appendRecord(&apiv1.MessageRecord{Cursor: stored.cursor, Kept: stored.KeptMessage}); err != nil {
			break
		}
		b.cursor = stored.cursor
		t := b.addMessage(stored)
		t.updateState(b.now().UnixMilli())
		if !slices.Contains(changed, t.threadID) {
			changed = append(changed, t.threadID)
		}
	}
	if len(changed) == 0 && err == nil {
		return nil, nil
	}
	// If the sync fails, the messages are in memory but may not be on disk. A partner that resent
	// such a message would then get a receipt without anything being written. To prevent that, the
	// next Put rewrites the whole file.
	if err = errors.Join(err, b.file.Sync()); err != nil {
		b.isIncomplete = true
		return changed, fmt.Errorf("messages: %w", err)
	}
	b.notifyReaders()
	return changed, nil
}

// appendRecord appends a record to the file, without syncing it.
func (b *Box) appendRecord(r *apiv1.MessageRecord) error {
	data, err := r.MarshalVT()
	if err == nil {
		err = b.file.Append(data)
	}
	return err
}

func (b *Box) notifyReaders() {
	close(b.changed)
	b.changed = make(chan struct{})
}

// compactInterval is the longest time for which deleted messages stay in the file.
const compactInterval = time.Hour

// Tick applies deadlines that have passed, such as the end of a hold. If isClockTrusted is true, it
// also deletes threads that ended long ago. It returns the ids of the holds and warnings that have
// changed.
func (b *Box) Tick(isClockTrusted bool) (changed []string, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now()
	for threadID, t := range b.threads {
		if previous := t.state; t.stateAt > now.UnixMilli() { // the clock has been set back
			if t.updateState(now.UnixMilli()); t.state != previous {
				t.nextChange = now.UnixMilli()
			}
		}
		if t.nextChange > now.UnixMilli() {
			continue
		}
		if t.isExpired(now.UnixMilli()) {
			if isClockTrusted {
				b.deleteThread(threadID)
				b.hasDeletedMessages = true
			}
			continue
		}
		if err := b.appendRecord(&apiv1.MessageRecord{Cursor: b.cursor + 1, Moved: threadID}); err != nil {
			return changed, fmt.Errorf("messages: %w", err)
		}
		t.updateState(now.UnixMilli())
		b.cursor++
		t.cursor = b.cursor
		changed = append(changed, threadID)
	}
	if len(changed) > 0 {
		b.notifyReaders()
	}
	if (b.hasDeletedMessages || b.file.RecordCount > 2*b.compactedRecords+1_000) && now.Sub(b.compactedAt) > compactInterval {
		b.compactedAt = now // set first, so that a failure on a full disk is not retried at once
		if err := b.compact(); err != nil {
			return changed, fmt.Errorf("messages: %w", err)
		}
	}
	return changed, nil
}

// compact rewrites the file without the deleted messages.
func (b *Box) compact() error {
	newFile, err := recordfile.Create(b.path, b.records())
	if newFile == nil {
		return err
	}
	oldFile := b.file
	b.file, b.compactedAt, b.compactedRecords, b.isIncomplete, b.hasDeletedMessages = newFile, b.now(), newFile.RecordCount, err != nil, false
	b.byCursor = slices.SortedFunc(maps.Values(b.byHash), func(a, b *storedMessage) int { return cmp.Compare(a.cursor, b.cursor) })
	_ = oldFile.Close() // the new file contains all remaining messages
	return err
}

func (b *Box) records() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		yieldRecord := func(r *apiv1.MessageRecord) bool {
			data, _ := r.MarshalVT() // it never fails
			return yield(data)
		}
		if !yieldRecord(&apiv1.MessageRecord{Cursor: b.cursor, Life: b.incarnation}) {
			return
		}
		for _, t := range b.threads {
			for _, stored := range t.messages {
				if !yieldRecord(&apiv1.MessageRecord{Cursor: stored.cursor, Kept: stored.KeptMessage}) {
					return
				}
			}
			if t.hasChangedSinceLastMessage() && !yieldRecord(&apiv1.MessageRecord{Cursor: t.cursor, Moved: t.threadID}) {
				return
			}
		}
	}
}

// Close closes the file. The box may be nil.
func (b *Box) Close() error {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.file.Close()
}
