package messages

import (
	"cmp"
	"crypto/sha256"
	"iter"
	"maps"
	"slices"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// Thread contains the messages about one hold, warning or acceptance. A hold stops the payout for a
// purchase order. An acceptance approves a partner's hold requests in advance, up to a limit.
type Thread struct {
	About    string // id of the thread
	Cursor   uint64 // sequence number of the thread's last change
	Messages []partner.Message
	// Waiting is true while this institution's last message awaits the partner's receipt.
	Waiting bool
}

func (t *thread) viewFor(institution string) Thread {
	result := Thread{About: t.threadID, Cursor: t.cursor, Messages: t.decodedMessages}
	for _, stored := range t.messages {
		if stored.message.From == institution && stored.message.To != institution {
			result.Waiting = stored.Receipt == nil
		}
	}
	return result
}

// Thread returns the thread about a hold, warning or acceptance. If there is no such thread, the
// result has no messages.
func (b *Box) Thread(threadID, institution string) Thread {
	b.mu.Lock()
	defer b.mu.Unlock()
	if t := b.threads[threadID]; t != nil {
		return t.viewFor(institution)
	}
	return Thread{About: threadID}
}

// ThreadsAfter returns the threads that changed after cursor and satisfy isWanted, in cursor order.
// isWanted is called with a thread's first message. It must be fast, because it runs with the box
// locked.
func (b *Box) ThreadsAfter(cursor uint64, institution string, isWanted func(first *apiv1.PartnerMessage) bool) []Thread {
	b.mu.Lock()
	defer b.mu.Unlock()
	return selectThreads(maps.Values(b.threads), institution, func(t *thread) bool { return t.cursor > cursor && isWanted(t.decodedMessages[0].PartnerMessage) })
}

// ThreadsOfOrder returns the threads whose first message mentions order and satisfies isWanted, in
// cursor order. It uses an index, so it does not read the threads of other orders.
func (b *Box) ThreadsOfOrder(order, institution string, isWanted func(first *apiv1.PartnerMessage) bool) []Thread {
	b.mu.Lock()
	defer b.mu.Unlock()
	return selectThreads(slices.Values(b.orders[order]), institution, func(t *thread) bool { return isWanted(t.decodedMessages[0].PartnerMessage) })
}

// ThreadsOfGroup returns the threads whose requests belong to a group, ordered by cursor; see [partner.GroupOf].
func (b *Box) ThreadsOfGroup(group, institution string) []Thread {
	b.mu.Lock()
	defer b.mu.Unlock()
	return selectThreads(slices.Values(b.groups[group]), institution, func(*thread) bool { return true })
}

// selectThreads returns the wanted threads, ordered by cursor.
func selectThreads(threads iter.Seq[*thread], institution string, isWanted func(*thread) bool) []Thread {
	var found []*thread
	for t := range threads {
		if isWanted(t) {
			found = append(found, t)
		}
	}
	slices.SortFunc(found, func(a, b *thread) int { return cmp.Compare(a.cursor, b.cursor) })
	list := make([]Thread, len(found))
	for i, t := range found {
		list[i] = t.viewFor(institution)
	}
	return list
}

// LastCursor returns the cursor of the last change.
func (b *Box) LastCursor() uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.cursor
}

// Changed returns a channel that is closed on the next change.
func (b *Box) Changed() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.changed
}

// Has reports whether the message with the given hash is stored, with or without a receipt.
func (b *Box) Has(hash Hash) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.byHash[hash] != nil
}

// IsStored is like [Box.Has], but if k has a receipt, the stored copy must also have one.
func (b *Box) IsStored(k *apiv1.KeptMessage) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	stored := b.byHash[sha256.Sum256(k.GetSigned().GetMessage())]
	return stored != nil && (stored.Receipt != nil || k.Receipt == nil)
}

// Receipt returns the receipt of a message, or nil if there is none.
func (b *Box) Receipt(hash Hash) *apiv1.MessageReceipt {
	b.mu.Lock()
	defer b.mu.Unlock()
	if stored := b.byHash[hash]; stored != nil {
		return stored.Receipt
	}
	return nil
}

// Undelivered returns the messages that institution has sent to others and that have no receipt
// yet. They are grouped by receiver, oldest first.
func (b *Box) Undelivered(institution string) map[string][]partner.Message {
	b.mu.Lock()
	defer b.mu.Unlock()
	return byReceiver(maps.Values(b.undelivered), institution)
}

// UndeliveredSince is like [Box.Undelivered], but returns only messages after a cursor. last is the
// cursor of the last change.
func (b *Box) UndeliveredSince(institution string, cursor uint64) (undelivered map[string][]partner.Message, last uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	first, _ := slices.BinarySearchFunc(b.byCursor, cursor+1, func(k *storedMessage, cursor uint64) int { return cmp.Compare(k.cursor, cursor) })
	return byReceiver(func(yield func(*storedMessage) bool) {
		for _, stored := range b.byCursor[first:] {
			if b.undelivered[stored.hash] == stored && !yield(stored) {
				return
			}
		}
	}, institution), b.cursor
}

func byReceiver(list iter.Seq[*storedMessage], institution string) map[string][]partner.Message {
	result := map[string][]partner.Message{}
	for stored := range list {
		if m := stored.message; m.From == institution {
			result[m.To] = append(result[m.To], m)
		}
	}
	for _, list := range result {
		// Sort by time, so that the withdrawal of a request is delivered before a later request.
		// Otherwise the withdrawn request could block the later one.
		slices.SortFunc(list, func(a, b partner.Message) int { return cmp.Or(cmp.Compare(a.AtMs, b.AtMs), partner.Compare(a, b)) })
	}
	return result
}

// Signed returns a message with its signature, or nil if it is not stored.
func (b *Box) Signed(hash Hash) *apiv1.SignedMessage {
	b.mu.Lock()
	defer b.mu.Unlock()
	if stored := b.byHash[hash]; stored != nil {
		return stored.Signed
	}
	return nil
}

// MessagesAfter returns up to limit messages that were stored or got their receipt after the given cursor,
// in cursor order. next is the cursor from which to continue. If threadID is not empty, MessagesAfter
// returns only the messages of that thread. If partner is not empty, it returns only the messages
// exchanged with that partner. Threads that are due for deletion are left out, so that a node that
// has already deleted them does not get them back.
func (b *Box) MessagesAfter(after uint64, limit int, partner, threadID string) (list []*apiv1.KeptMessage, next uint64, hasMore bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if after >= b.cursor {
		return nil, b.cursor, false
	}
	now := b.now().UnixMilli()
	first, _ := slices.BinarySearchFunc(b.byCursor, after+1, func(k *storedMessage, cursor uint64) int { return cmp.Compare(k.cursor, cursor) })
	for _, stored := range b.byCursor[first:] {
		m := stored.message
		matchesPartner := partner == "" || m.From != m.To && (m.From == partner || m.To == partner)
		if b.byHash[stored.hash] != stored || !matchesPartner || threadID != "" && m.About != threadID || b.threads[m.About].isExpired(now) {
			continue
		}
		if len(list) == limit {
			return list, next, true
		}
		list, next = append(list, stored.KeptMessage), stored.cursor
	}
	return list, b.cursor, false
}

// Usage returns the number of unanswered holds and warnings from one partner, the size of that partner's messages in
// bytes, and the total size of all partners' messages.
func (b *Box) Usage(from, institution string) (holds, warnings, bytes, total int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, t := range b.threads {
		switch {
		case t.decodedMessages[0].From != from:
		case t.state == partner.Asked:
			holds++
		case t.state == partner.Delivered && t.endedAt == 0:
			warnings++
		}
	}
	for sender, n := range b.bytesBySender {
		if sender != institution {
			total += n
		}
	}
	return holds, warnings, b.bytesBySender[from], total
}

// WaitingSince returns the time of the oldest unanswered hold request to the institution, and the time of the
// institution's oldest undelivered message. Each is in Unix milliseconds, or zero if nothing is waiting.
func (b *Box) WaitingSince(institution string) (oldestRequestMs, oldestUndeliveredMs int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, t := range b.threads {
		if first := t.decodedMessages[0]; t.state == partner.Asked && first.To == institution && (oldestRequestMs == 0 || first.AtMs < oldestRequestMs) {
			oldestRequestMs = first.AtMs
		}
	}
	for _, stored := range b.undelivered {
		if stored.message.From == institution && (oldestUndeliveredMs == 0 || stored.message.AtMs < oldestUndeliveredMs) {
			oldestUndeliveredMs = stored.message.AtMs
		}
	}
	return oldestRequestMs, oldestUndeliveredMs
}

// WasDamaged reports whether the file was damaged when it was opened. If so, messages may have been lost.
func (b *Box) WasDamaged() bool { return b.isDamaged }

// HasDroppedAcceptances reports whether [Open] has dropped the acceptances. Open does so if the node's
// data was old or damaged, because such data may contain acceptances that were later withdrawn.
func (b *Box) HasDroppedAcceptances() bool { return b.hasDeletedAcceptances }
