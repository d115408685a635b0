package risk

import (
	"crypto/ed25519"
	"errors"
	"fmt"
)

// Result is the result of a command.
type Result struct {
	ID       Hash
	Command  *Command // nil if the bytes are not a command
	Leaf     bool     // whether the command was added to the ledger
	Refusal  *Error   // nil if the command was accepted
	Outcomes []Outcome
	First    *CommandOutcome // the original outcome, if the command is a duplicate
	// Suspended holds the indexes of items that report a listing already suspended by the hub. Such
	// listings stay suspended. The leaf does not contain these indexes.
	Suspended []uint16
}

// Step applies one log entry to the state. It decodes the command, verifies the signatures, and
// then makes the change. leaf is the ledger index that the command will get.
//
// The command usually becomes a leaf of the ledger, even if it is refused. A command stays out of
// the ledger if it is malformed, lacks a valid signature from a known key, was already applied, or
// is outside its validity period. Duplicates of an expired command cannot be detected, because its
// stored outcome may have been removed. Anybody with a copy could otherwise fill the ledger in the
// author's name. For two more exceptions, see isExcludedFromLedger.
//
// An error means that the state cannot be read or written, or that this program is too old to
// continue.
//
// When the ledger is replayed, recorded holds the outcomes stored in the leaf. They stand in for
// bodies that have since been destroyed. For a new leaf, recorded is nil.
func Step(st State, e *Entry, leaf uint64, recorded []Outcome) (Result, error) {
	res := Result{ID: e.Signed.ID()}
	s := &stateMachine{State: st, leaf: leaf, entry: e, recorded: recorded}
	var err error
	if s.cmd, err = DecodeCommand(e.Signed.Header); err != nil {
		return res.withRefusal(err)
	}
	res.Command = s.cmd
	if err = s.loadTime(e.At); err != nil {
		return res, err
	}
	if err = s.validateProtocol(); err != nil {
		return res.withRefusal(err)
	}
	retiredKeyErr, err := s.verify()
	if err != nil {
		return res.withRefusal(err)
	}
	if res.First, err = s.loadOutcome(res.ID); err != nil || res.First != nil {
		return res, err
	}
	if err = s.validateTime(); err != nil {
		return res.withRefusal(err)
	}
	if err = retiredKeyErr; err == nil {
		err = s.authorize()
	}
	if err == nil {
		err = s.cmd.Params.apply(s)
	}
	res.Outcomes, res.Suspended = s.outcomes, s.suspendedItemIndexes
	if _, err = res.withRefusal(err); err != nil || s.isExcludedFromLedger(&res) {
		return res, err
	}
	res.Leaf = true
	return res, s.finishLeaf(&res)
}

// isExcludedFromLedger reports whether a refused command must stay out of the ledger despite its
// valid signatures. That is the case before the network is founded, because no ledger exists yet.
// It is also the case for [ResetTime], which never expires, so anybody could resend an old one
// indefinitely.
func (s *stateMachine) isExcludedFromLedger(res *Result) bool {
	return res.Refusal != nil && (s.net == nil || s.cmd.Params.Kind() == KindResetTime)
}

// Verify decodes a command, and checks its signatures and validity period against the current
// state. A node calls it before proposing the command to the raft log, to refuse most invalid
// commands early.
func Verify(st State, signed *Signed, at int64) (*Command, error) {
	s := &stateMachine{State: st, entry: &Entry{At: at, Signed: signed}}
	var err error
	if s.cmd, err = DecodeCommand(signed.Header); err != nil {
		return nil, err
	}
	if err = s.loadTime(at); err != nil {
		return nil, err
	}
	if err = s.validateProtocol(); err != nil {
		return nil, err
	}
	retiredKeyErr, err := s.verify()
	if err != nil {
		return nil, err
	}
	if first, err := s.loadOutcome(signed.ID()); err != nil || first != nil {
		return s.cmd, err
	}
	if err := s.validateTime(); err != nil {
		return nil, err
	}
	return s.cmd, retiredKeyErr
}

// withRefusal stores err in the result if err is a refusal. Any other error is returned unchanged.
func (r *Result) withRefusal(err error) (Result, error) {
	if refusal, ok := errors.AsType[*Error](err); ok {
		r.Refusal = refusal
		r.Outcomes, r.Suspended = nil, nil
		return *r, nil
	}
	return *r, err
}

// verify checks the command's network id, bodies and signatures. If a signature is valid but its
// key is retired, the refusal is returned in retiredKeyErr rather than in err.
func (s *stateMachine) verify() (retiredKeyErr, err error) {
	switch {
	case s.net == nil && s.cmd.Params.Kind() != KindFoundNetwork:
		return nil, refuse(WrongNetwork, "network", "no network has been created here; create or join one first")
	case s.net == nil && !s.cmd.Network.IsZero():
		return nil, refuse(WrongNetwork, "network", "a command that creates a network must not specify a network")
	case s.net != nil && s.cmd.Network != s.net.ID && s.entry.Signed.ID() != s.net.ID:
		return nil, refuse(WrongNetwork, "network", "the command was signed for network %s, but this network is %s; sign it again for this network", abbreviateHash(s.cmd.Network), abbreviateHash(s.net.ID))
	}
	signed := s.entry.Signed
	if len(signed.Bodies) != len(s.cmd.Items) {
		return nil, refuse(BodyMismatch, "bodies", "the command has %d bodies for %d items; send one body per item", len(signed.Bodies), len(s.cmd.Items))
	}
	for i := range signed.Bodies {
		if s.recorded != nil && signed.Bodies[i].Erased() {
			continue
		}
		if signed.Bodies[i].Erased() || signed.Bodies[i].Commit() != s.cmd.Items[i].Commitment {
			return nil, refuse(BodyMismatch, fmt.Sprintf("bodies[%d]", i), "does not match the commitment that was signed; send the body and salt that were committed to")
		}
	}
	if len(signed.Signatures) != len(s.cmd.Signers) {
		return nil, refuse(BadSignature, "signatures", "the command has %d signatures for %d signers", len(signed.Signatures), len(s.cmd.Signers))
	}
	if p, ok := s.cmd.Params.(*ReplaceHubKeys); ok {
		if err := s.verifyConsent(p); err != nil {
			return nil, err
		}
	}
	message := SigningBytes(signed.Header)
	for i, signer := range s.cmd.Signers {
		key, err := s.signerKey(signer)
		if err != nil {
			return nil, err
		}
		if !ed25519.Verify(key.Public.Bytes[:], message, signed.Signatures[i]) {
			return nil, refuse(BadSignature, "signatures", "the signature of key %s does not verify; sign the exact bytes that are sent", signer.Key)
		}
		if !key.InUse(s.now) {
			retiredKeyErr = refuse(KeyRetired, "key", "key %s was retired; sign with an active key, or ask the hub to add a new key", signer.Key)
		}
	}
	return retiredKeyErr, nil
}

func (s *stateMachine) signerKey(signer Signer) (*AuthorKey, error) {
	if found, ok := s.cmd.Params.(*FoundNetwork); ok && s.net == nil {
		for _, k := range found.HubKeys {
			if k.ID() == signer.Key {
				return &AuthorKey{Reporter: signer.Reporter, Public: k}, nil
			}
		}
		return nil, refuse(UnknownKey, "key", "a command that creates a network must be signed by the hub keys that it lists; key %s is not among them", signer.Key)
	}
	key, _, err := s.authorKey(signer.Reporter, signer.Key)
	if key == nil && err == nil {
		key, err = s.applicantKey(signer)
	}
	if key == nil && err == nil {
		key = s.findNewHubKey(signer)
	}
	if err == nil && key == nil {
		err = refuse(UnknownKey, "key", "key %s is not registered for %s; add it by signing with a registered key, or ask the hub to add it", signer.Key, signer.Reporter)
	}
	return key, err
}

// applicantKey returns the key of a new institution from its own application. The key is accepted
// only if the applicant is not yet known and another institution is the command's author. Otherwise
// anybody could invent a key and sign in any institution's name. Even if refused, that command
// would appear in the ledger under that name.
func (s *stateMachine) applicantKey(signer Signer) (*AuthorKey, error) {
	p, ok := s.cmd.Params.(*RecordApplication)
	if !ok || signer.Reporter != p.Reporter || signer.Reporter == s.cmd.Author {
		return nil, nil
	}
	if known, err := LoadInstitution(s, p.Reporter); known != nil || err != nil {
		return nil, err
	}
	for _, k := range p.Keys {
		if k.ID() == signer.Key {
			return &AuthorKey{Reporter: signer.Reporter, Public: k}, nil
		}
	}
	return nil, nil
}

func abbreviateHash(h Hash) string { return h.String()[:16] }

func (s *stateMachine) loadOutcome(id Hash) (*CommandOutcome, error) {
	m := &CommandOutcome{ID: id}
	raw, err := s.load(m.key(), m.read)
	if err != nil || raw == nil {
		return nil, err
	}
	return m, nil
}

// validateTime refuses a command outside its validity period. [ResetTime] is exempt, because it is
// used when the network's clock is wrong.
func (s *stateMachine) validateTime() error {
	c := s.cmd
	switch {
	case c.Params.Kind() == KindResetTime:
		return nil
	case c.Time <= s.clock.Floor:
		return refuse(TooOld, "time", "the command was signed before the network's time was reset; sign it again")
	case c.Time > s.now+MaxAheadMillis:
		return refuse(TooNew, "time", "the command's time is %d s ahead of the network's clock; correct the clock on the signing machine", (c.Time-s.now)/1000)
	case c.NotAfter < s.now:
		return refuse(TooOld, "not_after", "the command expired %d s ago by the network's clock; sign it again with a later not_after", (s.now-c.NotAfter)/1000)
	}
	return nil
}

// finishLeaf does the bookkeeping for every leaf. It saves the network's time, the updated counters
// and the command's outcome. It also removes expired records.
func (s *stateMachine) finishLeaf(res *Result) error {
	if res.Refusal == nil && s.cmd.Params.Kind() != KindResetTime && s.now != s.clock.Time {
		if err := s.setClock(Clock{Time: s.now, Floor: s.clock.Floor}); err != nil {
			return err
		}
	}
	if err := s.sweep(s.clock.Time); err != nil {
		return err
	}
	if err := s.updateLinks(); err != nil {
		return err
	}
	if err := errors.Join(s.saveScopes(), s.saveReputations()); err != nil {
		return err
	}
	m := &CommandOutcome{ID: res.ID, Leaf: s.leaf, NotAfter: s.cmd.NotAfter, Outcomes: res.Outcomes}
	if res.Refusal != nil {
		m.Refusal = res.Refusal.Kind
	}
	return s.Put(Change{Key: m.key(), New: m.appendTo(nil), NewDue: m.NotAfter + 1})
}

// sweep removes expired records, up to a limit for each table.
func (s *stateMachine) sweep(now int64) error {
	keys, err := s.Due(tableCommandOutcome, now, MaxRemovals)
	if err != nil {
		return err
	}
	for _, key := range keys {
		m := &CommandOutcome{ID: Hash(key[1:])}
		raw, err := s.load(key, m.read)
		if err != nil {
			return err
		}
		if err := s.Put(Change{Key: key, Old: raw, OldDue: m.NotAfter + 1}); err != nil {
			return err
		}
	}
	if err := s.sweepListings(now); err != nil || s.net.Protocol < 2 {
		return err
	}
	keys, err = s.Due(tableProtection, now, MaxRemovals)
	if err != nil {
		return err
	}
	for _, key := range keys {
		if err := s.removeProtection(key); err != nil {
			return err
		}
	}
	if s.net.Protocol < firstProtocolWithCauses {
		return nil
	}
	if err := s.sweepCauses(now); err != nil || s.net.Protocol < firstProtocolWithComplaints {
		return err
	}
	if err := s.sweepComplaints(now); err != nil {
		return err
	}
	if err := s.sweepFindings(now); err != nil || s.net.Protocol < firstProtocolWithEarlierVersions {
		return err
	}
	if err := s.sweepEarlierVersions(now); err != nil || s.net.Protocol < KindTestimony.Protocol() {
		return err
	}
	return s.sweepWitnesses(now)
}

// sweepListings removes expired listings with their [MeasureRecord] records. Removing a listing
// with hundreds of such records is spread over several commands. If a listing was lifted as a false
// report or cleared by a complaint, its token is destroyed first; see cleared.go.
func (s *stateMachine) sweepListings(now int64) error {
	keys, err := s.Due(tableListing, now, MaxRemovals)
	if err != nil {
		return err
	}
	measureRemovalsLeft, removed := MaxActRemovals, 0
	for _, key := range keys {
		l := &Listing{ID: ParseListingRecordKey(key)}
		raw, err := s.load(key, l.read)
		if err != nil {
			return err
		}
		if raw == nil {
			continue // it was removed with another listing of its case
		}
		if l.erasurePhase() == phaseOnlyToken && l.State != Undone {
			if err := s.destroyToken(l, raw); err != nil {
				return err
			}
			continue
		}
		if gone, err := s.removeCase(l, raw, &measureRemovalsLeft); err != nil || !gone {
			return err
		}
		if removed += len(l.members()); removed >= MaxRemovals {
			return nil
		}
	}
	return nil
}

func (s *stateMachine) removeListing(l *Listing, raw []byte) error {
	if err := s.unlink(l); err != nil {
		return err
	}
	s.countScope(l.Item.Scope, -1)
	if err := s.DropBody(l.Rev); err != nil {
		return err
	}
	return s.Put(Change{Key: l.key(), Old: raw, OldDue: l.purgeAt()})
}

// unlink removes a listing from the index. The index key contains the token, which is stored in the
// listing's body, so call unlink before destroying the body.
func (s *stateMachine) unlink(l *Listing) error {
	body, err := s.Body(l.Rev)
	if err != nil || body.Erased() {
		return err
	}
	content, err := DecodeListingBody(body.Data)
	if err != nil {
		return fmt.Errorf("read the body of listing %s: %v", l.ID, err)
	}
	return s.Unlink(l.indexKey(content.Token), l.ID)
}

func (l *Listing) indexKey(token Token) ListingKey {
	k := ListingKey{Kind: l.Item.Kind, Token: token, Reporter: l.Reporter, List: l.Item.List, Code: l.Item.Code}
	if l.Case != nil && l.Case.Beside {
		k.Beside = l.ID
	}
	return k
}
