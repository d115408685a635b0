package risk

// A listing is an entry in a shared [List]. A command that ends, suspends or resumes listings
// includes a free-text reason, called the cause. One cause is stored per command, taken from the
// first accepted item that has a reason. All listings changed by the command refer to that cause.
//
// The network's operator can protect a subject, so that reports alone do not stop its payments. A
// command that ends this protection also includes a cause.

// firstProtocolWithCauses is the first protocol that stores causes.
const firstProtocolWithCauses = 3

// StoredText is the record that tracks a stored reason. The text is stored separately, and Commitment is
// its hash. A cause is kept at least as long as the listings that refer to it, unless [Erase]
// destroys it.
//
// A listed subject can object to a listing with a complaint. The encrypted texts of a complaint are
// not causes, but they use the same type of record. The record's key and value are:
//
//	key:   'C' | u64 leaf | u16 item
//	value: commitment 32 | i64 until
type StoredText struct {
	ID         ItemID
	Commitment Hash
	Until      int64 // when the record and the text can be removed
}

func causeKey(id ItemID) []byte { return keyOf(tableCause, id.AppendTo(nil)) }

func (c *StoredText) key() []byte { return causeKey(c.ID) }

func (c *StoredText) appendTo(dst []byte) []byte {
	return putI64(append(dst, c.Commitment[:]...), c.Until)
}

func (c *StoredText) read(r *reader) { c.Commitment, c.Until = r.hash(), r.i64() }

// ReadStoredText decodes the record of a [StoredText].
func ReadStoredText(key, value []byte) (*StoredText, error) {
	c := &StoredText{ID: ReadItemID(key[1:])}
	return c, readRecord(value, c.read)
}

// applyWithCause calls apply for an item whose body contains a reason. The apply function must call
// [stateMachine.keepCauseUntil] if it changes a listing.
func (s *stateMachine) applyWithCause(id ItemID, item *Item, body Body, apply func(*Item, Body) (Outcome, error)) (Outcome, error) {
	if s.net.Protocol < firstProtocolWithCauses {
		return apply(item, body)
	}
	if s.cause.Until == 0 { // no earlier item was accepted, so this one provides the cause
		s.cause = StoredText{ID: id, Commitment: item.Commitment}
	}
	s.itemHasCause = true
	out, err := apply(item, body)
	s.itemHasCause = false
	return out, err
}

// keepCauseUntil retains the command's cause at least until the given time, and returns the cause's
// id. It returns zero if the change has no cause, for example if a complaint ends a listing. Call
// it only once the item is certain to be accepted, because the first accepted item provides the
// cause.
func (s *stateMachine) keepCauseUntil(until int64) ItemID {
	if !s.itemHasCause {
		return ItemID{}
	}
	s.cause.Until = max(s.cause.Until, until)
	return s.cause.ID
}

func (s *stateMachine) saveCause() error {
	c := &s.cause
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
	if l.Cause == (ItemID{}) || l.Cause.Leaf == s.leaf { // no cause, or one that saveCause has yet to save
		return nil
	}
	c := &StoredText{ID: l.Cause}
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
	keys, err := s.Due(tableCause, now, MaxRemovals)
	if err != nil {
		return err
	}
	for _, key := range keys {
		c := &StoredText{ID: ReadItemID(key[1:])}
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
