package risk

import (
	"errors"
	"slices"
	"strings"
	"unicode"
)

func (s *stateMachine) authorize() error {
	kind := s.cmd.Params.Kind()
	if kind == KindFoundNetwork {
		return nil
	}
	author, err := LoadInstitution(s, s.cmd.Author)
	if err != nil {
		return err
	}
	allowed := author != nil && slices.Contains(kind.spec().authors, author.Role)
	if !allowed {
		return refuse(NotPermitted, "author", "%s; use a profile of such an institution", kind.roleErrorText())
	}
	if allows := stageAllows[author.Stage]; author.Role != RoleHub && (allows == nil || !allows(kind)) {
		return refuse(NotPermitted, "author", "an institution that is %s may not send a %s command", author.Stage, kind)
	}
	if want := s.hubKeysNeeded(); s.needsQuorum() && s.hubSigners() < want {
		return refuse(NeedsCosigner, "signers", "this %s command needs %d hub keys, %d signed; name another of them in cosigning_keys of the profile, or, if too few are left, see risknet key rescue", kind, want, s.hubSigners())
	}
	return nil
}

// needsQuorum reports whether the command needs the founding threshold of hub keys. This includes
// changes of the hub's own keys, because a thief with one key could otherwise add more until they
// reach the threshold.
func (s *stateMachine) needsQuorum() bool {
	switch p := s.cmd.Params.(type) {
	case *AddKey:
		return s.isHub() && p.Reporter == s.net.Hub
	case *RetireKey:
		return s.isHub() && p.Reporter == s.net.Hub
	case *Admit: // the institution is live at once
		return s.net.Protocol >= 2
	case *ChangeStage:
		return needsThreshold[p.To]
	default:
		return p.Kind().spec().quorum
	}
}

// hubKeysNeeded returns the founding threshold of hub keys. A protection needs at least
// [ProtectionSigners].
func (s *stateMachine) hubKeysNeeded() int {
	if s.cmd.Params.Kind() == KindProtect {
		return max(int(s.net.Threshold), ProtectionSigners)
	}
	return int(s.net.Threshold)
}

func (s *stateMachine) isHub() bool { return s.cmd.Author == s.net.Hub }

func (s *stateMachine) hubSigners() int {
	n := 0
	for _, signer := range s.cmd.Signers {
		if signer.Reporter == s.net.Hub {
			n++
		}
	}
	return n
}

func (p *FoundNetwork) apply(s *stateMachine) error {
	switch {
	case s.net != nil:
		return refuse(AlreadyExists, "network", "this network has been founded")
	case s.cmd.Author.IsZero():
		return refuse(BadField, "author", "must be 16 random bytes")
	case p.Name == "" || strings.ContainsFunc(p.Name, unicode.IsControl):
		return refuse(BadField, "name", "must be text on one line")
	case p.Origin == "" || strings.ContainsFunc(p.Origin, notInOrigin):
		return refuse(BadField, "origin", "must be like example.org/log, without space or plus sign")
	case p.Protocol == 0 || p.Protocol > ProtocolVersion:
		return refuse(Unsupported, "protocol", "version %d; this program applies 1 to %d", p.Protocol, ProtocolVersion)
	case p.Threshold == 0 || int(p.Threshold) > len(p.HubKeys):
		return refuse(BadField, "threshold", "must be 1 to the number of hub keys, %d", len(p.HubKeys))
	case len(s.cmd.Signers) < int(p.Threshold):
		return refuse(NeedsCosigner, "signers", "the founding needs %d hub keys, %d signed", p.Threshold, len(s.cmd.Signers))
	}
	for _, signer := range s.cmd.Signers {
		if signer.Reporter != s.cmd.Author {
			return refuse(BadField, "signers", "all founding keys sign under the hub's reporting id")
		}
	}
	if err := refuseDuplicates(p.HubKeys); err != nil {
		return err
	}
	s.net = &Network{ID: s.entry.Signed.ID(), Name: p.Name, Origin: p.Origin, Protocol: p.Protocol,
		Threshold: p.Threshold, Hub: s.cmd.Author}
	if err := s.save(nil, s.net); err != nil {
		return err
	}
	s.tokenSettingsChanged = true
	if err := s.save(nil, &Epochs{Live: []OpenEpoch{{Epoch: 1, Commitment: p.EpochKey}}}); err != nil {
		return err
	}
	return s.newInstitution(&Institution{Reporter: s.cmd.Author, Role: RoleHub, Commitment: p.HubCommitment,
		Stage: StageLive, Purposes: AllPurposes}, p.HubKeys)
}

// notInOrigin reports whether C2SP signed-note forbids a character in the name of a key. With a
// line break, the origin could add lines to a checkpoint.
func notInOrigin(r rune) bool {
	return r == '+' || unicode.IsSpace(r) || unicode.IsControl(r)
}

// apply admits an institution without the stages of [RecordApplication] and [ChangeStage], for example when a
// network is founded. Protocol 1 has no other way. From protocol 2 on, this needs the founding
// threshold of hub keys.
func (p *Admit) apply(s *stateMachine) error {
	if err := s.validateNew(p.Reporter, p.Role, p.Keys); err != nil {
		return err
	}
	return s.newInstitution(&Institution{Reporter: p.Reporter, Role: p.Role, Commitment: p.Commitment,
		Stage: StageLive, Purposes: AllPurposes}, p.Keys)
}

// validateNew validates a new institution.
func (s *stateMachine) validateNew(reporter ID, role InstitutionRole, keys []PublicKey) error {
	known, err := LoadInstitution(s, reporter)
	switch {
	case err != nil:
		return err
	case known != nil:
		return refuse(AlreadyExists, "reporter", "%s was admitted before; add a key to it instead", reporter)
	case !role.Valid() || role == RoleHub:
		return refuse(BadField, "role", "must be member or auditor")
	case reporter.IsZero():
		return refuse(BadField, "reporter", "must be 16 random bytes")
	}
	return refuseDuplicates(keys)
}

func refuseDuplicates(keys []PublicKey) error {
	for i, key := range keys {
		if slices.Contains(keys[:i], key) {
			return refuse(BadField, "keys", "key %s is given twice", key.ID())
		}
	}
	return nil
}

func (s *stateMachine) newInstitution(inst *Institution, keys []PublicKey) error {
	for _, key := range keys {
		if err := s.save(nil, &AuthorKey{Reporter: inst.Reporter, Public: key, From: s.now}); err != nil {
			return err
		}
	}
	inst.Keys, inst.AdmittedAt = uint8(len(keys)), s.now
	return s.save(nil, inst)
}

// loadKeyOwner reads an institution whose keys the author may change: itself, or any institution if
// the author is the hub.
func (s *stateMachine) loadKeyOwner(reporter ID) (*Institution, []byte, error) {
	if reporter != s.cmd.Author && !s.isHub() {
		return nil, nil, refuse(NotPermitted, "reporter", "only the institution itself and the hub change its keys")
	}
	inst := &Institution{Reporter: reporter}
	raw, err := s.load(inst.key(), inst.read)
	if err == nil && raw == nil {
		err = refuse(NotFound, "reporter", "no institution %s; admit it first", reporter)
	}
	if err == nil && inst.Stage == StageExited {
		err = refuse(Ended, "reporter", "the institution has left the network and cannot come back")
	}
	return inst, raw, err
}

// apply asks for the threshold of hub keys if the hub adds a key to another institution, because
// the holder of that key can sign as the institution. To retire a stolen key one hub key is enough.
func (p *AddKey) apply(s *stateMachine) error {
	if p.Reporter != s.cmd.Author && s.isHub() && s.hubSigners() < int(s.net.Threshold) {
		return refuse(NeedsCosigner, "signers", "to add a key of another institution takes %d hub keys, %d signed", s.net.Threshold, s.hubSigners())
	}
	inst, raw, err := s.loadKeyOwner(p.Reporter)
	if err != nil {
		return err
	}
	known, _, err := s.authorKey(p.Reporter, p.Key.ID())
	switch {
	case err != nil:
		return err
	case known != nil:
		return refuse(AlreadyExists, "key", "key %s is or was in use; make a new one", p.Key.ID())
	case inst.Keys >= MaxKeys:
		return refuse(TooMany, "key", "%d keys are in use; retire one first", inst.Keys)
	}
	inst.Keys++
	if err := s.save(raw, inst); err != nil {
		return err
	}
	return s.save(nil, &AuthorKey{Reporter: p.Reporter, Public: p.Key, From: s.now})
}

func (p *RetireKey) apply(s *stateMachine) error {
	inst, raw, err := s.loadKeyOwner(p.Reporter)
	if err != nil {
		return err
	}
	key, keyRaw, err := s.authorKey(p.Reporter, p.Key)
	least := uint8(0)
	if p.Reporter == s.net.Hub {
		least = s.net.Threshold
	}
	switch {
	case err != nil:
		return err
	case key == nil:
		return refuse(NotFound, "key", "no key %s of %s", p.Key, p.Reporter)
	case p.At < 0 || p.At > s.now+MaxRetireAheadMillis:
		return refuse(BadField, "at", "must be zero for at once, or a time within a year")
	case key.RetiredAt != 0 && key.RetiredAt <= max(p.At, s.now):
		return refuse(NothingToDo, "key", "key %s is retired by then", p.Key)
	case key.RetiredAt == 0 && inst.Keys <= least:
		return refuse(NotPermitted, "key", "the hub must keep %d keys; add one first", least)
	}
	if key.RetiredAt == 0 {
		inst.Keys--
		if err := s.save(raw, inst); err != nil {
			return err
		}
	}
	key.RetiredAt = max(p.At, s.now)
	return s.save(keyRaw, key)
}

func (p *NodeRecord) apply(s *stateMachine) error {
	switch {
	case p.Node.IsZero() || p.Name == "" || p.Institution == "":
		return refuse(BadField, "node", "a node has an id, a name and an institution")
	case p.Raft == "" || p.API == "" || p.HTTP == "":
		return refuse(BadField, "address", "a node has a raft, an api and an http address")
	case !p.Suffrage.Valid():
		return refuse(BadField, "suffrage", "must be voter or nonvoter")
	}
	previous, err := s.Record(p.key())
	if err != nil {
		return err
	}
	if err := s.changeVoters(previous, p.Suffrage); err != nil {
		return err
	}
	return s.save(previous, p)
}

func (p *RemoveNode) apply(s *stateMachine) error {
	key := (&NodeRecord{Node: p.Node}).key()
	previous, err := s.Record(key)
	if err != nil {
		return err
	}
	if previous == nil {
		return refuse(NotFound, "node", "no node %s", p.Node)
	}
	if err := s.changeVoters(previous, NonVoter); err != nil {
		return err
	}
	return s.Put(Change{Key: key, Old: previous})
}

// changeVoters updates the number of voters, and refuses to remove the last one.
func (s *stateMachine) changeVoters(previous []byte, now Suffrage) error {
	before := NonVoter
	if previous != nil {
		node, err := ReadNode(previous)
		if err != nil {
			return err
		}
		before = node.Suffrage
	}
	if before == now {
		return nil
	}
	old := s.net.appendTo(nil)
	if now == Voter {
		s.net.Voters++
	} else {
		if s.net.Voters == 1 {
			return refuse(NotPermitted, "suffrage", "this is the last voter; make another node a voter first")
		}
		s.net.Voters--
	}
	return s.save(old, s.net)
}

func (p *OpenEpoch) apply(s *stateMachine) error {
	epochs, err := LoadEpochs(s)
	if err != nil {
		return err
	}
	newest := epochs.Live[len(epochs.Live)-1].Epoch
	switch {
	case p.Epoch != newest+1:
		return refuse(BadField, "epoch", "the next epoch is %d", newest+1)
	case len(epochs.Live) >= MaxLiveEpochs:
		return refuse(TooMany, "epoch", "%d epochs are live; close the oldest first", len(epochs.Live))
	}
	old := epochs.appendTo(nil)
	epochs.Live = append(epochs.Live, *p)
	s.tokenSettingsChanged = true
	return s.save(old, &epochs)
}

func (p *CloseEpoch) apply(s *stateMachine) error {
	epochs, err := LoadEpochs(s)
	if err != nil {
		return err
	}
	if len(epochs.Live) < 2 || epochs.Live[0].Epoch != p.Epoch {
		return refuse(BadField, "epoch", "only the older of two live epochs can be closed")
	}
	old := epochs.appendTo(nil)
	epochs.Live = epochs.Live[1:]
	s.tokenSettingsChanged = true
	return s.save(old, &epochs)
}

func (p *RaiseProtocol) apply(s *stateMachine) error {
	if p.Version <= s.net.Protocol {
		return refuse(NothingToDo, "version", "protocol %d is in force", s.net.Protocol)
	}
	if p.Version != s.net.Protocol+1 {
		return refuse(BadField, "version", "protocols are raised one at a time; the next is %d", s.net.Protocol+1)
	}
	if p.Version > ProtocolVersion {
		return &TooOldError{Version: p.Version}
	}
	old := s.net.appendTo(nil)
	s.net.Protocol = p.Version
	return s.save(old, s.net)
}

func (p *ResetTime) apply(s *stateMachine) error {
	switch {
	case p.Count != s.net.Resets:
		return refuse(NothingToDo, "count", "there were %d resets before, not %d", s.net.Resets, p.Count)
	case p.Time <= 0:
		return refuse(BadField, "time", "must be in milliseconds since 1970")
	case p.Time >= s.clock.Time:
		return refuse(BadField, "time", "a reset only goes back; the network's time moves ahead by itself")
	case p.Time < s.cmd.Time-MaxAheadMillis || p.Time > s.cmd.Time+MaxAheadMillis:
		return refuse(BadField, "time", "must be within 5 minutes of the command's own time")
	}
	old := s.net.appendTo(nil)
	s.net.Resets++
	if err := s.save(old, s.net); err != nil {
		return err
	}
	if err := errors.Join(s.resetActivationTimes(p.Time), s.capStageStartTime(p.Time)); err != nil {
		return err
	}
	return s.setClock(Clock{Time: p.Time, Floor: max(s.clock.Floor, p.Time)})
}
