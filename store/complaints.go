package store

import (
	"context"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// Complaint returns a complaint from the newest state, along with the encrypted text of each step.
// A text that has been deleted is empty. If no complaint has this id, c is nil.
func (s *Store) Complaint(id risk.ID) (c *risk.Complaint, texts [][]byte, err error) {
	err = s.queryNewest(func(m *meta, txn *badger.Txn) error {
		c, err = risk.LoadComplaint(&reader{meta: m, txn: txn}, id)
		if err != nil || c == nil {
			return err
		}
		texts = make([][]byte, len(c.Steps))
		for i, step := range c.Steps {
			body, err := readBody(txn, step.Words) // Words is the id of the text
			if err != nil {
				return err
			}
			texts[i] = body.Data
		}
		return nil
	})
	return c, texts, err
}

// Complaints calls visit for each complaint in the newest state, in no particular order.
func (s *Store) Complaints(ctx context.Context, visit func(*risk.Complaint)) error {
	return s.scanNewest(func(_ *meta, txn *badger.Txn) error {
		return walk(txn, []byte{risk.TableComplaints}, func(item *badger.Item) error {
			return item.Value(func(raw []byte) error {
				c, err := risk.ReadComplaint(item.Key(), raw)
				if err != nil {
					return damageErrorf("read a complaint: %w", err)
				}
				visit(c)
				return ctx.Err()
			})
		})
	})
}

// MayComplain returns nil if author's complaint about the listing would be accepted now. Otherwise
// it returns the reason for the refusal. See [risk.MayComplain].
func (s *Store) MayComplain(author risk.ID, listing risk.ListingID, now int64) error {
	return s.queryNewest(func(m *meta, txn *badger.Txn) error {
		return risk.MayComplain(&reader{meta: m, txn: txn}, author, listing, now)
	})
}

// ReporterOf returns the id of the institution that reported a listing, or "" if the listing does
// not exist.
func (s *Store) ReporterOf(id risk.ListingID) (reporter string, err error) {
	err = s.queryNewest(func(m *meta, txn *badger.Txn) error {
		l, err := risk.LoadListing(&reader{meta: m, txn: txn}, id)
		if l != nil {
			reporter = l.Reporter.String()
		}
		return err
	})
	return reporter, err
}

// SealingKeys returns the institutions' public keys for encrypting texts.
func (s *Store) SealingKeys() (keys []*risk.SealingKey, err error) {
	m := s.committed.Load()
	for key, raw := range m.smallTables[risk.TableSealingKeys] {
		sealingKey, err := risk.ReadSealingKey([]byte(key), raw)
		if err != nil {
			return nil, damageErrorf("read a sealing key: %w", err)
		}
		keys = append(keys, sealingKey)
	}
	return keys, nil
}

// Holidays returns the periods during which the deadlines of complaints are paused.
func (s *Store) Holidays() (risk.Holidays, error) { return risk.LoadHolidays(s.state()) }
