package risk

import (
	"crypto/ed25519"
	"slices"
)

// ReplaceHubKeys installs new keys for the hub, the institution that runs the network, after it has
// lost too many keys to sign commands. The operator of every voting node must consent, by signing
// with the node's log key. As an exception, one institution's nodes (normally the hub's) may be
// listed as absent, as long as a majority of the voting nodes consent.
//
// The command itself is signed with the new keys. It needs as many signatures as other important
// commands of the hub. The byte layout is:
//
//	i64 until | keys | u8 n { ended key 16 } | u8 n { absent node 16 } |
//	u8 n { node 16 | signature 64 }
type ReplaceHubKeys struct {
	Until   int64 // when the consent expires
	Keys    []PublicKey
	Ended   []ID // the keys to retire, which must be all of the hub's current keys
	Absent  []ID // nodes without consent; all of one institution
	Consent []Consent
}

// Consent is one node's signature on a [ReplaceHubKeys].
type Consent struct {
	Node      ID
	Signature [ed25519.SignatureSize]byte
}

// Limits of [ReplaceHubKeys].
const (
	// MaxConsentMillis is the maximum lifetime of the nodes' consent.
	MaxConsentMillis = 7 * MaxCommandValidityMillis // seven days
	// MaxConsents is the largest number of nodes that can consent.
	MaxConsents = 64
)

// Kind returns [KindReplaceHubKeys].
func (*ReplaceHubKeys) Kind() CommandKind { return KindReplaceHubKeys }

func (p *ReplaceHubKeys) appendTo(dst []byte) []byte {
	dst = append(p.appendSignedPart(dst), uint8(len(p.Consent)))
	for _, consent := range p.Consent {
		dst = append(append(dst, consent.Node[:]...), consent.Signature[:]...)
	}
	return dst
}

// appendSignedPart appends the part of the command that the nodes sign.
func (p *ReplaceHubKeys) appendSignedPart(dst []byte) []byte {
	dst = appendKeys(putI64(dst, p.Until), p.Keys)
	for _, ids := range [][]ID{p.Ended, p.Absent} {
		dst = append(dst, uint8(len(ids)))
		for _, id := range ids {
			dst = append(dst, id[:]...)
		}
	}
	return dst
}

func (p *ReplaceHubKeys) read(r *reader) {
	p.Until, p.Keys, p.Ended, p.Absent = r.i64(), r.keys(), r.ids(MaxConsents), r.ids(MaxConsents)
	n := int(r.u8())
	if n > MaxConsents {
		r.fail("found consent from %d nodes; at most %d are allowed", n, MaxConsents)
		return
	}
	p.Consent = make([]Consent, n)
	for i := range p.Consent {
		p.Consent[i].Node = r.id()
		r.fill(p.Consent[i].Signature[:])
	}
}

func (r *reader) ids(limit int) []ID {
	n := int(r.u8())
	if n > limit {
		r.fail("a list has %d ids; at most %d are allowed", n, limit)
		return nil
	}
	ids := make([]ID, n)
	for i := range ids {
		ids[i] = r.id()
	}
	return ids
}

// ConsentBytes returns the bytes that a node signs to consent to the replacement in the given
// network.
func (p *ReplaceHubKeys) ConsentBytes(network Hash) []byte {
	return p.appendSignedPart(append([]byte(domainHubKeys), network[:]...))
}

// verifyConsent verifies the nodes' consent. It must run when the command's signatures are
// verified, and not later in apply. The signatures alone prove nothing, because the command supplies
// its own keys. A command that apply refuses is still recorded in the ledger, so anybody could add
// entries under the hub's name.
func (s *stateMachine) verifyConsent(p *ReplaceHubKeys) error {
	message := p.ConsentBytes(s.net.ID)
	var seen []ID
	absentInstitution := ""
	for _, id := range p.Absent {
		node, err := s.loadVoter(id, seen)
		if err != nil {
			return err
		}
		if len(seen) > 0 && node.Institution != absentInstitution {
			return refuse(BadField, "absent", "the absent nodes must all belong to one institution, but they belong to %s and %s", absentInstitution, node.Institution)
		}
		seen, absentInstitution = append(seen, id), node.Institution
	}
	for _, consent := range p.Consent {
		node, err := s.loadVoter(consent.Node, seen)
		if err != nil {
			return err
		}
		if !ed25519.Verify(node.LogKey.Bytes[:], message, consent.Signature[:]) {
			return refuse(BadSignature, "consent", "the signature of node %s does not verify; its operator must sign the unchanged request with the node's log key", node.Name)
		}
		seen = append(seen, consent.Node)
	}
	switch {
	case len(seen) < int(s.net.Voters):
		return refuse(NeedsCosigner, "consent", "the network has %d voting nodes, but the command lists only %d; all must agree, except the hub's own nodes", s.net.Voters, len(seen))
	case 2*len(p.Consent) <= int(s.net.Voters):
		return refuse(NeedsCosigner, "consent", "only %d of %d voting nodes agree; a majority is required, so the hub's own nodes must sign too", len(p.Consent), s.net.Voters)
	}
	return nil
}

// loadVoter reads a node. It refuses a node that is not a voter or is already in seen.
func (s *stateMachine) loadVoter(id ID, seen []ID) (*NodeRecord, error) {
	raw, err := s.Record((&NodeRecord{Node: id}).key())
	if err != nil {
		return nil, err
	}
	if raw == nil {
		return nil, refuse(NotFound, "node", "no node %s", id)
	}
	node, err := ReadNode(raw)
	switch {
	case err != nil:
		return nil, err
	case node.Suffrage != Voter:
		return nil, refuse(BadField, "node", "%s is not a voting node; leave it out", node.Name)
	case slices.Contains(seen, id):
		return nil, refuse(BadField, "node", "%s is specified twice", node.Name)
	}
	return node, nil
}

// findNewHubKey returns the signer's key if the command introduces it as a new hub key, and nil
// otherwise. A new key is not in the state yet.
func (s *stateMachine) findNewHubKey(signer Signer) *AuthorKey {
	p, ok := s.cmd.Params.(*ReplaceHubKeys)
	if !ok || signer.Reporter != s.net.Hub {
		return nil
	}
	for _, key := range p.Keys {
		if key.ID() == signer.Key {
			return &AuthorKey{Reporter: signer.Reporter, Public: key}
		}
	}
	return nil
}

func (p *ReplaceHubKeys) apply(s *stateMachine) error {
	hub, raw, err := s.loadKeyOwner(s.net.Hub)
	if err != nil {
		return err
	}
	switch {
	case p.Until < s.now:
		return refuse(TooOld, "until", "the nodes' consent expired %d s ago; request it again", (s.now-p.Until)/1000)
	case p.Until > s.now+MaxConsentMillis:
		return refuse(BadField, "until", "must be within 7 days")
	}
	for _, signer := range s.cmd.Signers {
		if !slices.ContainsFunc(p.Keys, func(key PublicKey) bool { return key.ID() == signer.Key }) {
			return refuse(BadField, "signers", "key %s is not one of the new keys; sign this command with new keys only", signer.Key)
		}
	}
	if err := s.refuseKnownKeys(p.Keys); err != nil {
		return err
	}
	retiring, err := s.loadKeysToRetire(hub, p.Ended)
	if err != nil {
		return err
	}
	for _, key := range retiring {
		previous := key.appendTo(nil)
		key.RetiredAt = s.now
		if err := s.save(previous, key); err != nil {
			return err
		}
	}
	for _, key := range p.Keys {
		if err := s.save(nil, &AuthorKey{Reporter: hub.Reporter, Public: key, From: s.now}); err != nil {
			return err
		}
	}
	hub.Keys = uint8(len(p.Keys))
	return s.save(raw, hub)
}

func (s *stateMachine) refuseKnownKeys(keys []PublicKey) error {
	for _, key := range keys {
		existing, _, err := s.authorKey(s.net.Hub, key.ID())
		if err != nil {
			return err
		}
		if existing != nil {
			return refuse(AlreadyExists, "keys", "key %s has already been used; generate a new key", key.ID())
		}
	}
	return refuseDuplicates(keys)
}

// loadKeysToRetire reads the hub keys with the given ids. The ids must cover all of the hub's
// current keys, because any of those keys may have been stolen.
func (s *stateMachine) loadKeysToRetire(hub *Institution, ids []ID) ([]*AuthorKey, error) {
	var keys []*AuthorKey
	activeCount := 0
	for i, id := range ids {
		key, _, err := s.authorKey(hub.Reporter, id)
		switch {
		case err != nil:
			return nil, err
		case key == nil || !key.InUse(s.now) || slices.Contains(ids[:i], id):
			return nil, refuse(BadField, "ended", "key %s is not a current hub key, or is listed twice; create a new request", id)
		case key.RetiredAt == 0:
			activeCount++
		}
		keys = append(keys, key)
	}
	if activeCount != int(hub.Keys) {
		return nil, refuse(BadField, "ended", "the hub has %d keys, but the request lists %d of them; create a new request", hub.Keys, activeCount)
	}
	return keys, nil
}
