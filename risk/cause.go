package risk

// A listing is an entry in a shared [List]. A command that ends, suspends or resumes listings
// explains why in free text. This explanation is called the cause. A command stores only one cause,
// even if several of its items have one. It takes the cause from the first such item that is
// accepted. All listings changed by the command refer to that cause.
//
// The network's operator can protect a subject, so that reports alone do not stop its payments. A
// command that ends this protection also includes a cause.

// firstProtocolWithCauses is the first protocol that stores causes.
const firstProtocolWithCauses = 3

// TextRecord holds the hash and the retention time of a text that is stored separately. The text is
// either a cause or an encrypted complaint about a listing. A cause is kept at least as long as the
// listings that refer to it, unless [Erase] destroys it.
//
// The record's key consists of:
//
//   - the letter C (1 byte)
//   - the index of the command in the ledger (8 bytes)
//   - the index of the item in the command (2 bytes)
//
// The record's value consists of:
//
//   - Commitment (32 bytes)
//   - Until (8 bytes, signed)
type TextRecord struct {
	ID         ItemID // the item whose body contains the text
	Commitment Hash   // hash of the text
	Until      int64  // when the record and the text can be removed
}

func causeKey(id ItemID) []byte { return keyOf(tableTextRecord, id.AppendTo(nil)) }

func (c *TextRecord) key() []byte { return causeKey(c.ID) }

func (c *TextRecord) appendTo(dst []byte) []byte {
	return putI64(append(dst, c.Commitment[:]...), c.Until)
}

func (c *TextRecord) read(r *reader) { c.Commitment, c.Until = r.hash(), r.i64() }

// ReadTextRecord decodes a [TextRecord].
func ReadTextRecord(key, value []byte) (*TextRecord, error) {
	c := &TextRecord{ID: ReadItemID(key[1:])}
	return c, readRecord(value, c.read)
}

// applyWithCause calls apply for an item whose body contains a cause. The apply function must call
// [stateMachine.keepCauseUntil] if it changes a listing.
func (s *stateMachine) applyWithCause(id ItemID, item *Item, body Body, apply func(*Item, Body) (Outcome, error)) (Outcome, error) {
	if s.net.Protocol < firstProtocolWithCauses {
		return apply(item, body)
	}
	if s.commandCause.Until == 0 { // no earlier item was accepted, so this one provides the cause
		s.commandCause = TextRecord{ID: id, Commitment: item.Commitment}
	}
	s.itemHasCause = true
	out, err := apply(item, body)
	s.itemHasCause = false
	return out, err
}

// keepCauseUntil retains the command's cause at least until the given time, and returns the cause's
// id. It returns zero if the change has no cause, for example if a complaint ends a listing.
//
// Call it only after the item has passed all validation. The first call makes the command's cause
// final, and the cause must not come from a refused item.
func (s *stateMachine) keepCauseUntil(until int64) ItemID {
	if !s.itemHasCause {
		return ItemID{}
	}
	s.commandCause.Until = max(s.commandCause.Until, until)
	return s.commandCause.ID
}

func (s *stateMachine) saveCause() error {
	c := &s.commandCause
	if c.Until == 0 {
		return nil
	}
	body := s.entry.Signed.Bodies[c.ID.Item]
	if err := s.Put(Change{Key: c.key(), New: c.appendTo(nil), NewDue: c.Until}); err != nil || body.Erased() {
		return err
	}
	return s.KeepBody(c.ID, body)
}

// extendCauseRetention ensures that a listing's cause is kept as long as the listing. It is needed
// after the listing's expiry changes.
func (s *stateMachine) extendCauseRetention(l *Listing) error {
	if l.Cause == (ItemID{}) || l.Cause.Leaf == s.leaf { // no cause, or saveCause has not saved it yet
		return nil
	}
	c := &TextRecord{ID: l.Cause}
	raw, err := s.load(c.key(), c.read)
	oldUntil := c.Until
	if err != nil || raw == nil || oldUntil >= l.purgeAt() {
		return err
	}
	c.Until = l.purgeAt()
	return s.Put(Change{Key: c.key(), Old: raw, New: c.appendTo(nil), OldDue: oldUntil, NewDue: c.Until})
}

// sweepCauses removes expired causes and destroys their texts.
func (s *stateMachine) sweepCauses(now int64) error {
	keys, err := s.Due(tableTextRecord, now, MaxRemovals)
	if err != nil {
		return err
	}
	for _, key := range keys {
		c := &TextRecord{ID: ReadItemID(key[1:])}
		raw, err := s.load(key, c.read)
		if err != nil {
			return err
		}
		if err := s.DropBody(c.ID); err != nil {
			return err
		}
		if err := s.Put(Change{Key: key, Old: raw, OldDue: c.Until}); err != nil {
			return err
		}
	}
	return nil
}
