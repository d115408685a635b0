package messages

import apiv1 "github.com/risknet/risknet/api/v1"

// This file keeps the names of earlier releases working.

// Deprecated: Use [MaxBytes].
const MostBytes = MaxBytes

// Deprecated: Use [Box.ThreadsAfter].
func (b *Box) Behind(cursor uint64, institution string, isWanted func(first *apiv1.PartnerMessage) bool) []Thread {
	return b.ThreadsAfter(cursor, institution, isWanted)
}

// Deprecated: Use [Box.HasDroppedAcceptances].
func (b *Box) Distrusted() bool { return b.HasDroppedAcceptances() }

// Deprecated: Use [Box.WasDamaged].
func (b *Box) Hurt() bool { return b.WasDamaged() }

// Deprecated: Use [Box.IsStored].
func (b *Box) Knows(k *apiv1.KeptMessage) bool { return b.IsStored(k) }

// Deprecated: Use [Box.LastCursor].
func (b *Box) Last() uint64 { return b.LastCursor() }

// Deprecated: Use [Box.Usage].
func (b *Box) Load(from, institution string) (holds, warnings, bytes, total int) {
	return b.Usage(from, institution)
}

// Deprecated: Use [Box.WaitingSince].
func (b *Box) Waiting(institution string) (asked, undelivered int64) {
	return b.WaitingSince(institution)
}

// Deprecated: Use [Box.MessagesAfter].
func (b *Box) Copy(after uint64, limit int, partner, threadID string) (list []*apiv1.KeptMessage, next uint64, hasMore bool) {
	return b.MessagesAfter(after, limit, partner, threadID)
}
