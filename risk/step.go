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
	Leaf     bool     // the command is a leaf of the ledger
	Refusal  *Error   // nil if the command was accepted
	Outcomes []Outcome
	First    *CommandOutcome // outcome of the same command when it came first
	// Suspended are the indexes of the items that report a listing which the hub has suspended. The
	// listing stays suspended. The leaf does not contain these indexes.
	Suspended []uint16
}

// Step applies one entry of the log to the state, as the leaf with this number. It decodes the
// command, verifies the signatures, and then makes the change.
//
// A command becomes a leaf of the ledger, usually even if it is refused. There is no leaf for a
// malformed command, for one that is not validly signed by a known key, or for a command that was
// applied before. There is also none for a command outside its time: its first outcome may be
// forgotten, so anybody with a copy could fill the ledger with it in its author's name. An error
// means that the state cannot be read or written, or that this program is too old to go on.
//
// Recorded has the outcomes of the decoded leaf if a ledger is replayed. They replace information
// from bodies that have been destroyed. It is nil for a new leaf.
func Step(st State, e *Entry, leaf uint64, recorded []Outcome) (Result, error) {
	res := Result{ID: e.Signed.ID()}
	s := &stateMachine{State: st, leaf: leaf, entry: e, recorded: recorded}
	var err error
	if s.cmd, err = DecodeCommand(e.Signed.Header); err != nil {
		return res.refused(err)
	}
	res.Command = s.cmd
	if err = s.loadTime(e.At); err != nil {
		return res, err
	}
	if err = s.validateProtocol(); err != nil {
		return res.refused(err)
	}
	retired, err := s.verify()
	if err != nil {
		return res.refused(err)
	}
	if res.First, err = s.loadOutcome(res.ID); err != nil || res.First != nil {
		return res, err
	}
	if err = s.validateTime(); err != nil {
		return res.refused(err)
	}
	if err = retired; err == nil {
		err = s.authorize()
	}
	if err == nil {
		err = s.cmd.Params.apply(s)
	}
	res.Outcomes, res.Suspended = s.outcomes, s.suspended
	if _, err = res.refused(err); err != nil || s.leavesNoLeaf(&res) {
		return res, err
	}
	res.Leaf = true
	return res, s.finishLeaf(&res)
}

// leavesNoLeaf reports whether a refused command leaves no leaf, although it is validly signed. Before
// the founding there is no ledger. The time rule does not apply to a reset of the time, so anybody
// could send an old one again and again.
func (s *stateMachine) leavesNoLeaf(res *Result) bool {
	return res.Refusal != nil && (s.net == nil || s.cmd.Params.Kind() == KindResetTime)
}

// Verify decodes a command, and verifies its signatures and its time with the present state. A node
// calls it before the command is ordered, and so can refuse most wrong commands early.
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
	retired, err := s.verify()
	if err != nil {
		return nil, err
	}
	if first, err := s.loadOutcome(signed.ID()); err != nil || first != nil {
		return s.cmd, err
	}
	if err := s.validateTime(); err != nil {
		return nil, err
	}
	return s.cmd, retired
}

// refused records a refusal in the result. It returns any other error.
func (r *Result) refused(err error) (Result, error) {
	if refusal, ok := errors.AsType[*Error](err); ok {
		r.Refusal = refusal
		r.Outcomes, r.Suspended = nil, nil
		return *r, nil
	}
	return *r, err
}

// verify verifies the network, the bodies and the signatures. Retired is the refusal of a command
// that is validly signed, but with a retired key.
func (s *stateMachine) verify() (retired, err error) {
	switch {
	case s.net == nil && s.cmd.Params.Kind() != KindFoundNetwork:
		return nil, refuse(WrongNetwork, "network", "no network has been founded here; found or join one first")
	case s.net == nil && !s.cmd.Network.IsZero():
		return nil, refuse(WrongNetwork, "network", "a founding command names no network")
	case s.net != nil && s.cmd.Network != s.net.ID && s.entry.Signed.ID() != s.net.ID:
		return nil, refuse(WrongNetwork, "network", "signed for network %s, this is %s; sign again for this one", short(s.cmd.Network), short(s.net.ID))
	}
	signed := s.entry.Signed
	if len(signed.Bodies) != len(s.cmd.Items) {
		return nil, refuse(BodyMismatch, "bodies", "%d bodies came with %d items; send one for each", len(signed.Bodies), len(s.cmd.Items))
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
		return nil, refuse(BadSignature, "signatures", "%d signatures came for %d signers", len(signed.Signatures), len(s.cmd.Signers))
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
			retired = refuse(KeyRetired, "key", "key %s was retired; sign with one that is in use, or have the hub add one", signer.Key)
		}
	}
	return retired, nil
}

func (s *stateMachine) signerKey(signer Signer) (*AuthorKey, error) {
	if found, ok := s.cmd.Params.(*FoundNetwork); ok && s.net == nil {
		for _, k := range found.HubKeys {
			if k.ID() == signer.Key {
				return &AuthorKey{Reporter: signer.Reporter, Public: k}, nil
			}
		}
		return nil, refuse(UnknownKey, "key", "a founding command is signed by its own hub keys; %s is not one", signer.Key)
	}
	key, _, err := s.authorKey(signer.Reporter, signer.Key)
	if key == nil && err == nil {
		key, err = s.applicantKey(signer)
	}
	if key == nil && err == nil {
		key = s.findNewHubKey(signer)
	}
	if err == nil && key == nil {
		err = refuse(UnknownKey, "key", "the network knows no key %s of %s; add it with one that it knows, or have the hub do so", signer.Key, signer.Reporter)
	}
	return key, err
}

// applicantKey returns the key of a new institution from its own application. The key is valid only
// beside the signature of another author, and only for an institution that the state does not have
// yet. Otherwise anybody could invent a key and sign in any name, and even a refused command is a
// leaf in that name.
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

func short(h Hash) string { return h.String()[:16] }

func (s *stateMachine) loadOutcome(id Hash) (*CommandOutcome, error) {
	m := &CommandOutcome{ID: id}
	raw, err := s.load(m.key(), m.read)
	if err != nil || raw == nil {
		return nil, err
	}
	return m, nil
}

// validateTime refuses a command outside its time. It accepts any reset of the network's time, because a
// reset corrects a wrong time.
func (s *stateMachine) validateTime() error {
	c := s.cmd
	switch {
	case c.Params.Kind() == KindResetTime:
		return nil
	case c.Time <= s.clock.Floor:
		return refuse(TooOld, "time", "is before the network's time was reset; sign again")
	case c.Time > s.now+MaxAheadMillis:
		return refuse(TooNew, "time", "is %d s ahead of the network's; set the author's clock", (c.Time-s.now)/1000)
	case c.NotAfter < s.now:
		return refuse(TooOld, "not_after", "passed %d s ago on the network's clock; sign again with a later one", (s.now-c.NotAfter)/1000)
	}
	return nil
}

// finishLeaf makes the changes that come with every leaf. It saves the network's time, the sums of the
// command and its outcome, and removes expired records.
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
	return s.sweepEarlierVersions(now)
}

// sweepListings removes expired listings with their [MeasureRecord] records. If a listing has hundreds of
// these, this takes several commands. For a cleared listing, it first destroys the token; see
// cleared.go.
func (s *stateMachine) sweepListings(now int64) error {
	keys, err := s.Due(tableListing, now, MaxRemovals)
	if err != nil {
		return err
	}
	actRemovalsLeft, removed := MaxActRemovals, 0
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
		if gone, err := s.removeCase(l, raw, &actRemovalsLeft); err != nil || !gone {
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

// unlink removes a listing from the index. Its key there has the token, which unlink reads from the
// body. So call it before the body is destroyed.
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
