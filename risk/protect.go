package risk

import (
	"slices"
)

// Protect is the command that begins and ends protections; see [Protection]. Each [Item] of the
// command begins or ends one protection. The command must be signed by the hub, which operates the
// network. It needs [Network.Threshold] hub keys, and never fewer than two.
type Protect struct{}

// Kind returns [KindProtect].
func (*Protect) Kind() CommandKind { return KindProtect }

func (*Protect) appendTo(dst []byte) []byte { return dst }
func (*Protect) read(*reader)               {}

// ProtectionBody is the erasable [Body] of an [ItemProtect]. Token is the hashed identifier of the
// protected subject. The byte layout is:
//
//	u8 version=1 | token 16 | u32 epoch | text covers | text comment
//
// A PlainToken is encoded as in a [ListingBody].
type ProtectionBody struct {
	Token   Token
	Epoch   Epoch
	Covers  string // the payments or the business that the protection is for
	Comment string // the reason for the protection, and its approver

	PlainToken Token // see [ListingBody.PlainToken]
}

// Encode returns the canonical encoding of the body, or an error if a field is invalid.
func (b *ProtectionBody) Encode() ([]byte, error) {
	dst := appendBodyTokens(nil, b.Token, b.PlainToken)
	dst = putText(putText(putU32(dst, uint32(b.Epoch)), b.Covers), b.Comment)
	if _, err := DecodeProtectionBody(dst); err != nil {
		return nil, err
	}
	return dst, nil
}

// DecodeProtectionBody decodes and validates a body. It accepts only the canonical encoding.
func DecodeProtectionBody(data []byte) (*ProtectionBody, error) {
	r := readerOf("body", data)
	b := &ProtectionBody{}
	b.Token, b.PlainToken = r.bodyTokens()
	b.Epoch, b.Covers, b.Comment = Epoch(r.u32()), r.text(MaxTextBytes), r.text(MaxTextBytes)
	if err := r.done(); err != nil {
		return nil, err
	}
	switch {
	case b.Covers == "":
		return nil, refuse(BadField, "covers", "is empty; describe the payments or the business to protect")
	case b.Comment == "":
		return nil, refuse(BadField, "comment", "is empty; state the reason for the protection and who approved it")
	}
	return b, nil
}

// Protection is the record of a safeguard for an important subject, such as a hospital's salary
// account. Members' reports about a protected subject cannot lead to advice that is stricter than
// [StepUp]. A protection ends at its expiry, unless the hub ends it earlier.
//
// The subject's token is in the [ProtectionBody]. The record holds only Commitment, the salted hash
// of that body. The byte layout is:
//
//	key:   'p' | u64 leaf | u16 item
//	value: u8 kind | u8 family | u8 length | i64 expiry | commitment 32 | i64 since | i64 ended
type Protection struct {
	ID         ItemID
	Kind       Kind
	Scope      Scope
	Expiry     int64
	Commitment Hash
	Since      int64
	EndedAt    int64 // when the hub ended it early; otherwise zero
}

// ProtectionDetail is a protection with its body.
type ProtectionDetail struct {
	Protection
	Body ProtectionBody
}

// ActiveAt reports whether the protection is in force at time t, in Unix milliseconds.
func (p *Protection) ActiveAt(t int64) bool {
	return t >= p.Since && t < p.Expiry && (p.EndedAt == 0 || t < p.EndedAt)
}

// hasEnded reports whether the hub has ended the protection, or it has expired by time t.
func (p *Protection) hasEnded(t int64) bool { return p.EndedAt != 0 || t >= p.Expiry }

// purgeAt returns the time from which the record may be removed.
func (p *Protection) purgeAt() int64 {
	end := p.Expiry
	if p.EndedAt != 0 {
		end = min(end, p.EndedAt)
	}
	return end + RetentionMillis
}

func (p *Protection) key() []byte { return keyOf(tableProtection, p.ID.AppendTo(nil)) }

func (p *Protection) appendTo(dst []byte) []byte {
	dst = putI64(append(dst, uint8(p.Kind), uint8(p.Scope.Family), p.Scope.Length), p.Expiry)
	return putI64(putI64(append(dst, p.Commitment[:]...), p.Since), p.EndedAt)
}

func (p *Protection) read(r *reader) {
	p.Kind, p.Scope, p.Expiry, p.Commitment = Kind(r.u8()), r.scope(), r.i64(), r.hash()
	p.Since, p.EndedAt = r.i64(), r.i64()
}

// ReadProtection decodes the record of a protection.
func ReadProtection(key, value []byte) (*Protection, error) {
	p := &Protection{ID: ReadItemID(key[1:])}
	return p, readRecord(value, p.read)
}

// CheckProtect returns an error if the kind, the scope or the expiry of an [ItemProtect] is
// invalid. It does not validate the item's body.
func CheckProtect(item *Item, now int64) error {
	switch {
	case !item.Kind.Valid():
		return refuse(BadField, "kind", "this protocol does not support this kind of identifier")
	case !item.Scope.FitsKind(item.Kind):
		return refuse(BadField, "scope", "%s is not valid for a subject of kind %s", item.Scope, item.Kind)
	case item.Expiry <= now:
		return refuse(BadExpiry, "expiry", "is missing or in the past; every protection needs an expiry")
	case item.Expiry > now+MaxProtectionMillis:
		return refuse(BadExpiry, "expiry", "is more than a year away; choose an earlier date and renew the protection later")
	}
	return nil
}

// apply applies each item separately, so a refused item does not stop the others.
func (*Protect) apply(s *stateMachine) error {
	epochs, err := LoadEpochs(s)
	if err != nil {
		return err
	}
	s.epochs = epochs
	err = s.applyItems(func(id ItemID, item *Item, body Body) (Outcome, error) {
		recorded := Outcome{}
		if s.recorded != nil {
			recorded = s.recordedOutcome(int(id.Item))
		}
		switch {
		case body.Erased() && recorded.Status == Refused:
			return recorded, nil
		case item.Op == ItemUnprotect:
			return s.applyWithCause(id, item, body, s.endProtection)
		default:
			return s.beginProtection(id, item, body)
		}
	})
	if err != nil {
		return err
	}
	return s.saveCause()
}

// beginProtection adds a protection. If the ledger is being replayed, the body may have been erased
// already.
func (s *stateMachine) beginProtection(id ItemID, item *Item, body Body) (Outcome, error) {
	if err := CheckProtect(item, s.now); err != nil {
		return Outcome{}, err
	}
	if err := s.validatePlainToken(item.Scope, body); err != nil {
		return Outcome{}, err
	}
	if !body.Erased() {
		content, err := DecodeProtectionBody(body.Data)
		if err != nil {
			return Outcome{}, err
		}
		if !s.isEpochLive(content.Epoch) {
			return Outcome{}, refuse(EpochClosed, "epoch", "token epoch %d is not in use", content.Epoch)
		}
	}
	count, err := s.Count(tableProtection)
	switch {
	case err != nil:
		return Outcome{}, err
	case count >= MaxProtections:
		return Outcome{}, refuse(TooMany, "items", "there are %d protections, including those that ended in the last six months; wait until ended protections are removed", count)
	}
	p := &Protection{ID: id, Kind: item.Kind, Scope: item.Scope, Expiry: item.Expiry, Commitment: item.Commitment, Since: s.now}
	if err := s.Put(Change{Key: p.key(), New: p.appendTo(nil), NewDue: p.purgeAt()}); err != nil {
		return Outcome{}, err
	}
	s.countScope(item.Scope, 1) // checks look up this scope from now on
	if body.Erased() {
		return Outcome{Status: Created}, nil
	}
	return Outcome{Status: Created}, s.KeepBody(id, body)
}

func (s *stateMachine) isEpochLive(epoch Epoch) bool {
	return slices.ContainsFunc(s.epochs.Live, func(e OpenEpoch) bool { return e.Epoch == epoch })
}

func (s *stateMachine) endProtection(item *Item, body Body) (Outcome, error) {
	if err := validateNote(body); err != nil {
		return Outcome{}, err
	}
	p := &Protection{ID: item.Target}
	raw, err := s.load(p.key(), p.read)
	switch {
	case err != nil:
		return Outcome{}, err
	case raw == nil:
		return Outcome{}, refuse(NotFound, "target", "no protection %s", item.Target)
	case p.hasEnded(s.now):
		return Outcome{}, refuse(Ended, "target", "protection %s has already ended; create a new one if needed", item.Target)
	}
	oldDue := p.purgeAt()
	p.EndedAt = s.now
	s.keepCauseUntil(p.purgeAt())
	return Outcome{Status: Lifted, Target: p.ID}, s.Put(Change{Key: p.key(), Old: raw, New: p.appendTo(nil), OldDue: oldDue, NewDue: p.purgeAt()})
}

// removeProtection deletes the record and the body of a protection. It is called no earlier than
// [RetentionMillis] after the protection has ended.
func (s *stateMachine) removeProtection(key []byte) error {
	p := &Protection{ID: ReadItemID(key[1:])}
	raw, err := s.load(key, p.read)
	if err != nil {
		return err
	}
	if err := s.DropBody(p.ID); err != nil {
		return err
	}
	s.countScope(p.Scope, -1)
	return s.Put(Change{Key: key, Old: raw, OldDue: p.purgeAt()})
}

// ProtectionIndex finds the protection of a subject. It never changes, so any number of goroutines can use
// it. The zero value has no protections.
type ProtectionIndex struct {
	protections map[protectionKey][]*ProtectionDetail
}

type protectionKey struct {
	kind  Kind
	scope Scope
	token Token
}

// NewProtectionIndex returns a ProtectionIndex with the given protections. They may include ended ones.
func NewProtectionIndex(list []*ProtectionDetail) *ProtectionIndex {
	s := &ProtectionIndex{protections: make(map[protectionKey][]*ProtectionDetail, len(list))}
	for _, p := range list {
		key := protectionKey{p.Kind, p.Scope, p.Body.Token}
		s.protections[key] = append(s.protections[key], p)
		if key.token = p.Body.PlainToken; key.token != (Token{}) {
			s.protections[key] = append(s.protections[key], p)
		}
	}
	return s
}

// Lookup returns the protection in force for exactly this kind, scope and token. If there are several,
// it returns the one that ends last. If there is none, it returns nil.
func (s *ProtectionIndex) Lookup(asked *TokenLookup, now int64) *ProtectionDetail {
	if len(s.protections) == 0 {
		return nil
	}
	var found *ProtectionDetail
	for _, p := range s.protections[protectionKey{asked.Kind, asked.Scope, asked.Token}] {
		if p.ActiveAt(now) && (found == nil || p.Expiry > found.Expiry) {
			found = p
		}
	}
	return found
}
