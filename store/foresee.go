package store

import (
	"errors"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/envelope"
	"github.com/risknet/risknet/store/lthash"
)

// errPreviewTooLarge is returned if the entries do not fit in one transaction.
var errPreviewTooLarge = errors.New("this node's state is too far behind the log to predict the result; try again when it has caught up")

// preview calls use with a write transaction that is never committed. Unlike a plain reader, a
// transaction can search the index for all listings with a given [risk.ListingKey]. It also
// prefetches listings, which speeds up reading them in storage order.
func (s *Store) preview(use func(*stateTxn, *meta) error) error {
	return s.queryNewest(func(m *meta, _ *badger.Txn) error {
		scratch := &Store{opts: s.opts, hasher: lthash.NewHasher()} // shares no mutable state with Apply
		scratch.committed.Store(m)
		txn := scratch.begin()
		defer txn.end()
		return use(txn, m)
	})
}

// PreviewNodes returns the node records as they would be after applying entries. It does not change
// the state, and may run concurrently with Apply. Entries that were already applied are skipped.
func (s *Store) PreviewNodes(entries []Entry) (nodes []*risk.NodeRecord, err error) {
	err = s.preview(func(c *stateTxn, _ *meta) error {
		applied := 0
		for i := range entries {
			if !touchesNodes(&entries[i]) {
				continue // leave room in the transaction for relevant entries
			}
			if applied++; applied > 1 && !c.hasRoom(entries[i].uncompressedBytes()) {
				return errPreviewTooLarge
			}
			if err := c.apply(&entries[i], new(Applied)); err != nil {
				return err
			}
		}
		nodes, err = c.meta.nodes()
		return err
	})
	return nodes, err
}

// PreviewUndo adds one command to a preview, and returns its outcomes. It does not change the state,
// and may run concurrently with Apply.
func (s *Store) PreviewUndo(p *risk.UndoPreview, author risk.ID, undo *risk.Undo, now int64) (outcomes []risk.Outcome, err error) {
	err = s.preview(func(c *stateTxn, m *meta) error {
		outcomes, err = p.Apply(c, author, undo, m.head.Size, now)
		return err
	})
	return outcomes, err
}

// PreviewCorrection is like [Store.PreviewUndo], for lifts and complaint answers.
func (s *Store) PreviewCorrection(p *risk.UndoPreview, correction *risk.Correction, now int64) error {
	return s.preview(func(c *stateTxn, _ *meta) error { return p.ApplyCorrection(c, correction, now) })
}

// touchesNodes reports whether an entry can change node records. Bulky commands, such as those that
// publish listings or rules, cannot.
func touchesNodes(e *Entry) bool {
	if e.Kind != Command {
		return true
	}
	entry, err := envelope.DecodeEntry(e.Data)
	if err != nil {
		return true // let apply handle the malformed entry
	}
	command, err := risk.DecodeCommand(entry.Signed.Header)
	if err != nil {
		return true
	}
	switch command.Params.Kind() {
	case risk.KindListings, risk.KindPublishRules, risk.KindFeedback, risk.KindProtect, risk.KindUndo, risk.KindExtend, risk.KindEndImport, risk.KindTestimony:
		return false
	}
	return true
}

// nodes returns the node records, sorted by name.
func (m *meta) nodes() (nodes []*risk.NodeRecord, err error) {
	for _, value := range m.smallTables[risk.TableNodes] {
		node, err := risk.ReadNode(value)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, node)
	}
	slices.SortFunc(nodes, func(a, b *risk.NodeRecord) int { return compareNames(a.Name, b.Name) })
	return nodes, nil
}
