package inbox

import (
	"errors"
	"strings"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordfile"
	"github.com/risknet/risknet/node/base/shared"
)

// storedEntry is the in-memory form of an inbox entry.
type storedEntry struct {
	entry      *apiv1.InboxEntry // immutable; replaced on change
	ledgerSize uint64            // ledger position that the entry reflects
	// paymentsBeforeReset is the total payment count at the time entry.Payments was last reset to zero.
	paymentsBeforeReset uint32
	expiresAt           int64
	version             int64 // the record's ChangedAt
}

// Some entries count the payments that they concern. Each node stores its own count in a separate
// record. The record's id joins the entry id and the node id with nodeSeparator.
//
// Every node finds all payments, so the highest count holds. Up to v0.10.0, each found only its own. Those counts
// lack the mark ofAllNodes, and add up.
const nodeSeparator, ofAllNodes = "@", "+"

// paymentCountRecord returns the record that holds a node's payment count for an entry.
func paymentCountRecord(id, node string, payments uint32, endsAt int64) shared.Record {
	return shared.Record{ID: id + nodeSeparator + node, Value: encode(&apiv1.InboxRecord{Payments: payments}), EndsAt: endsAt}
}

func (b *Box) applyRecord(r *shared.Record) {
	b.lastPosition = max(b.lastPosition, r.Cursor)
	content := &apiv1.InboxRecord{}
	if err := content.UnmarshalVT([]byte(r.Value)); err != nil {
		return // written by a newer version
	}
	id, node, isCount := strings.Cut(r.ID, nodeSeparator)
	if isCount && content.Entry == nil && !r.IsRemoved {
		if b.paymentsByNode[id] == nil {
			b.paymentsByNode[id] = map[string]uint32{}
		}
		b.paymentsByNode[id][node] = content.Payments
		if stored := b.entries[id]; stored != nil {
			b.replaceEntry(*stored, r.Cursor)
		}
		return
	}
	if r.IsRemoved || content.Entry == nil {
		delete(b.entries, r.ID)
		return
	}
	stored, cursor := storedEntry{content.Entry, content.Size, content.Payments, r.EndsAt, r.ChangedAt}, r.Cursor
	if previous := b.entries[r.ID]; previous != nil && previous.differsOnlyInTime(&stored) {
		cursor = previous.entry.Cursor // a reader has seen this entry already
	}
	b.replaceEntry(stored, cursor)
}

// differsOnlyInTime reports whether two nodes have derived the same entry, each at its own time.
func (s *storedEntry) differsOnlyInTime(other *storedEntry) bool {
	if s.version != other.version || s.paymentsBeforeReset != other.paymentsBeforeReset {
		return false
	}
	e := proto.CloneOf(other.entry)
	e.AtMs, e.Cursor, e.Payments = s.entry.AtMs, s.entry.Cursor, s.entry.Payments
	return proto.Equal(s.entry, e)
}

// replaceEntry stores an entry and recomputes its payment count across all nodes.
func (b *Box) replaceEntry(stored storedEntry, cursor uint64) {
	stored.entry = proto.CloneOf(stored.entry)
	earlier, highest := b.countPayments(stored.entry.Id)
	total := earlier + highest // other nodes' counts may not have arrived yet
	stored.entry.Cursor, stored.entry.Payments = max(stored.entry.Cursor, cursor), total-min(total, stored.paymentsBeforeReset)
	b.entries[stored.entry.Id] = &stored
}

// countPayments returns the two parts of an entry's payment count.
func (b *Box) countPayments(id string) (earlier, highest uint32) {
	for node, n := range b.paymentsByNode[id] {
		if strings.HasSuffix(node, ofAllNodes) {
			highest = max(highest, n)
		} else {
			earlier += n
		}
	}
	return earlier, highest
}

// foundHere returns how many of an entry's payments this node has found.
func (b *Box) foundHere(id string) uint32 { return b.paymentsByNode[id][b.node+ofAllNodes] }

// isLevelWithSiblings reports whether siblings have found payments of an entry, and this node has as many.
func (b *Box) isLevelWithSiblings(id string, added uint32) bool {
	var highest uint32
	for node, n := range b.paymentsByNode[id] {
		if node != b.node+ofAllNodes && strings.HasSuffix(node, ofAllNodes) {
			highest = max(highest, n)
		}
	}
	return highest > 0 && b.foundHere(id)+added >= highest
}

func (b *Box) entryRecord(stored *storedEntry) shared.Record {
	return shared.Record{ID: stored.entry.Id, Value: encode(&apiv1.InboxRecord{Entry: stored.entry, Size: stored.ledgerSize, Payments: stored.paymentsBeforeReset}), EndsAt: b.now().UnixMilli() + retentionMillis(stored.entry)}
}

func retentionMillis(e *apiv1.InboxEntry) int64 {
	if e.State == StateDone {
		return DoneRetention.Milliseconds()
	}
	return Retention.Milliseconds()
}

// readFile loads this node's read positions in the ledger and in the alerts. It also returns any
// entries that an older version stored in the file.
func (b *Box) readFile() (records []shared.Record, err error) {
	entries := map[string]*apiv1.InboxEntry{}
	if _, err = recordfile.Read(b.path, func(data []byte) error {
		r := &apiv1.InboxRecord{}
		if err := r.UnmarshalVT(data); err != nil {
			return err
		}
		b.ledgerSize, b.alertCursor = max(b.ledgerSize, r.Size), max(b.alertCursor, r.Alert)
		delete(entries, r.Gone)
		if r.Entry != nil {
			entries[r.Entry.Id] = r.Entry
		}
		return nil
	}); err != nil {
		return nil, err
	}
	for id, e := range entries {
		r := shared.Record{ID: id, Cursor: e.Cursor, EndsAt: e.AtMs + retentionMillis(e)}
		if r.EndsAt <= b.deletionTime() {
			continue
		}
		if e.State == StateNew {
			// Nobody has handled the entry here, but a person may have done so at another node.
			// With IsDerived set, this record cannot overwrite that person's change.
			r.IsDerived = true
		} else {
			r.ChangedAt = e.AtMs
		}
		if e.Payments > 0 {
			count := paymentCountRecord(id, b.node, e.Payments, r.EndsAt)
			count.Cursor = e.Cursor
			records = append(records, count)
		}
		r.Value = encode(&apiv1.InboxRecord{Entry: e, Size: b.ledgerSize})
		records = append(records, r)
	}
	return records, nil
}

// writeFile rewrites the file with only the current read positions.
func (b *Box) writeFile() error {
	newFile, err := recordfile.Create(b.path, func(yield func([]byte) bool) {
		yield([]byte(encode(&apiv1.InboxRecord{Size: b.ledgerSize, Alert: b.alertCursor})))
	})
	if newFile == nil {
		return err
	}
	oldFile := b.file
	b.file = newFile
	return errors.Join(err, oldFile.Close())
}

// encode serializes a record, omitting the fields that differ between nodes.
func encode(r *apiv1.InboxRecord) string {
	if r.Entry != nil {
		r.Entry = proto.CloneOf(r.Entry)
		r.Entry.Cursor, r.Entry.Payments = 0, 0
	}
	data, err := r.MarshalVT()
	if err != nil {
		panic(err) // cannot happen for strings and numbers
	}
	return string(data)
}

// countedHere returns an entry's payments, without those that this node has yet to find.
func (b *Box) countedHere(e *apiv1.InboxEntry) uint32 {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, highest := b.countPayments(e.Id)
	return e.Payments - min(e.Payments, highest-b.foundHere(e.Id))
}
