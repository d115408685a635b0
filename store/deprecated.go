package store

import (
	"context"

	"github.com/risknet/risknet/risk"
)

// This file keeps the names of earlier releases working.

// Deprecated: Use [TransactionChanges].
type Cut = TransactionChanges

// Deprecated: Use [ListingCursor].
type Place = ListingCursor

// Deprecated: Use [NotifiedListing].
type Told = NotifiedListing

// Deprecated: Use [TokenChange].
type Touched = TokenChange

// Deprecated: Use [PaymentNote].
type Note = PaymentNote

// Deprecated: Use [Escalated].
const Risen = Escalated

// Deprecated: Use [ErrDamagedImage].
var ErrImage = ErrDamagedImage

// Deprecated: Use [Reader.ListingsAfter].
func (r *Reader) Behind(version uint64, after risk.ListingKey, kind risk.Kind, visit func(*ListingCursor) (more bool, err error)) (end bool, err error) {
	return r.ListingsAfter(version, after, kind, visit)
}

// Deprecated: Use [Reader.ChangeReason].
func (r *Reader) Why(version uint64, l *risk.Listing) (text string, err error) {
	return r.ChangeReason(version, l)
}

// Deprecated: Use [Store.CloseAndDiscardEmpty].
func (s *Store) CloseUnfounded() error { return s.CloseAndDiscardEmpty() }

// Deprecated: Use [Store.PreviewNodes].
func (s *Store) ForeseeNodes(entries []Entry) (nodes []*risk.NodeRecord, err error) {
	return s.PreviewNodes(entries)
}

// Deprecated: Use [Store.CountInForce].
func (s *Store) InForce(ctx context.Context, at int64) (n uint64, known bool) {
	return s.CountInForce(ctx, at)
}

// Deprecated: Use [Store.LookupOutcome].
func (s *Store) Known(id risk.Hash, notAfter int64) (found *risk.CommandOutcome, head risk.Head, err error) {
	return s.LookupOutcome(id, notAfter)
}

// Deprecated: Use [Store.MaxLifetimes].
func (s *Store) Lives() (risk.MaxLifetimes, error) { return s.MaxLifetimes() }

// Deprecated: Use [Store.RulesActivation].
func (s *Store) RulesForce() (risk.RulesActivation, error) { return s.RulesActivation() }

// Deprecated: Use [Store.Fingerprint].
func (s *Store) Seal() (risk.Hash, error) { return s.Fingerprint() }

// Deprecated: Use [Store.WaitForChecksums].
func (s *Store) Sound(ctx context.Context) error { return s.WaitForChecksums(ctx) }

// Deprecated: Use [Store.IgnoredAllCommands].
func (s *Store) Unfounded() bool { return s.IgnoredAllCommands() }

// Deprecated: Use [ListingCursor.SubjectListings].
func (c *ListingCursor) Subject(detail *risk.ListingDetail, now int64) (list []risk.ListingDetail, err error) {
	return c.SubjectListings(detail, now)
}
