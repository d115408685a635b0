package risk

import (
	"errors"
	"slices"
	"strings"
	"unicode"
)

// This file authorizes commands, and applies those that administer the network: its institutions,
// keys, nodes, epochs, protocol version and time.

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
		return kind.refuseRole()
	}
	if author.Role != RoleHub && !s.isAllowedByStage(author, kind) {
		return refuse(NotPermitted, "author", "an institution in stage %s is not allowed to send a %s command", author.Stage, kind)
	}
	if want := s.hubKeysNeeded(); s.needsQuorum() && s.countHubSigners() < want {
		return refuse(NeedsCosigner, "signers", "this %s command needs %d hub keys, but only %d signed; add another hub key to the profile's cosigning_keys (if too many keys are lost, see risknet key rescue)", kind, want, s.countHubSigners())
	}
	return nil
}

// needsQuorum reports whether the command must be signed by [Network.Threshold] hub keys. Changes
// to the hub's own keys need this quorum. Otherwise a thief with one key could add enough keys to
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
		return stageNeedsQuorum[p.To]
	default:
		return p.Kind().spec().quorum
	}
}

// hubKeysNeeded returns the number of hub keys in a quorum. This is the threshold set when the
// network was founded, but at least [ProtectionSigners] for a [Protect] command.
func (s *stateMachine) hubKeysNeeded() int {
	if s.cmd.Params.Kind() == KindProtect {
		return max(int(s.net.Threshold), ProtectionSigners)
	}
	return int(s.net.Threshold)
}

func (s *stateMachine) isHub() bool { return s.cmd.Author == s.net.Hub }

func (s *stateMachine) countHubSigners() int {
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
		return refuse(AlreadyExists, "network", "this network has already been created")
	case s.cmd.Author.IsZero():
		return refuse(BadField, "author", "must be 16 random bytes")
	case p.Name == "" || strings.ContainsFunc(p.Name, unicode.IsControl):
		return refuse(BadField, "name", "must be a single, non-empty line of text")
	case p.Origin == "" || strings.ContainsFunc(p.Origin, isForbiddenInOrigin):
		return refuse(BadField, "origin", "must look like example.org/log, with no spaces or plus signs")
	case p.Protocol == 0 || p.Protocol > ProtocolVersion:
		return refuse(Unsupported, "protocol", "version %d is not supported; this program supports versions 1 to %d", p.Protocol, ProtocolVersion)
	case p.Threshold == 0 || int(p.Threshold) > len(p.HubKeys):
		return refuse(BadField, "threshold", "must be between 1 and the number of hub keys (%d)", len(p.HubKeys))
	case len(s.cmd.Signers) < int(p.Threshold):
		return refuse(NeedsCosigner, "signers", "creating the network needs %d hub keys, but only %d signed", p.Threshold, len(s.cmd.Signers))
	}
	for _, signer := range s.cmd.Signers {
		if signer.Reporter != s.cmd.Author {
			return refuse(BadField, "signers", "all keys that create the network must sign under the hub's reporter id")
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

// isForbiddenInOrigin reports whether r may not appear in the ledger's origin. The origin serves as
// a key name in the C2SP signed-note format, which forbids these characters. A line break, for
// example, could add lines to a checkpoint.
func isForbiddenInOrigin(r rune) bool {
	return r == '+' || unicode.IsSpace(r) || unicode.IsControl(r)
}

// apply admits an institution immediately, for example when a network is founded. It skips the
// stages of [RecordApplication] and [ChangeStage], which protocol 1 does not have. From protocol 2
// on, it needs a quorum of hub keys.
func (p *Admit) apply(s *stateMachine) error {
	if err := s.validateNewInstitution(p.Reporter, p.Role, p.Keys); err != nil {
		return err
	}
	return s.newInstitution(&Institution{Reporter: p.Reporter, Role: p.Role, Commitment: p.Commitment,
		Stage: StageLive, Purposes: AllPurposes}, p.Keys)
}

// validateNewInstitution checks the id, role and keys of an institution that is about to be added.
func (s *stateMachine) validateNewInstitution(reporter ID, role InstitutionRole, keys []PublicKey) error {
	known, err := LoadInstitution(s, reporter)
	switch {
	case err != nil:
		return err
	case known != nil:
		return refuse(AlreadyExists, "reporter", "%s has already been onboarded; add a key to it instead", reporter)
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
			return refuse(BadField, "keys", "key %s is specified twice", key.ID())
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

// loadKeyOwner reads the institution whose keys are being changed. An author may change only its
// own keys, unless it is the hub.
func (s *stateMachine) loadKeyOwner(reporter ID) (*Institution, []byte, error) {
	if reporter != s.cmd.Author && !s.isHub() {
		return nil, nil, refuse(NotPermitted, "reporter", "an institution's keys can be changed only by that institution or the hub")
	}
	inst := &Institution{Reporter: reporter}
	raw, err := s.load(inst.key(), inst.read)
	if err == nil && raw == nil {
		err = refuse(NotFound, "reporter", "no institution %s; onboard it first", reporter)
	}
	if err == nil && inst.Stage == StageExited {
		err = refuse(Ended, "reporter", "the institution has left the network and cannot come back")
	}
	return inst, raw, err
}

// apply requires a quorum of hub keys if the hub adds a key to another institution, because the new
// key can sign as that institution. By contrast, one hub key is enough to retire a stolen key.
func (p *AddKey) apply(s *stateMachine) error {
	if p.Reporter != s.cmd.Author && s.isHub() && s.countHubSigners() < int(s.net.Threshold) {
		return refuse(NeedsCosigner, "signers", "adding a key to another institution needs %d hub keys, but only %d signed", s.net.Threshold, s.countHubSigners())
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
		return refuse(AlreadyExists, "key", "key %s has already been used; generate a new key", p.Key.ID())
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
	minKeys := uint8(0)
	if p.Reporter == s.net.Hub {
		minKeys = s.net.Threshold
	}
	switch {
	case err != nil:
		return err
	case key == nil:
		return refuse(NotFound, "key", "key %s not found for institution %s", p.Key, p.Reporter)
	case p.At < 0 || p.At > s.now+MaxRetireAheadMillis:
		return refuse(BadField, "at", "must be a time within a year, or zero to retire the key immediately")
	case key.RetiredAt != 0 && key.RetiredAt <= max(p.At, s.now):
		return refuse(NothingToDo, "key", "key %s is already retired, or will be by that time", p.Key)
	case key.RetiredAt == 0 && inst.Keys <= minKeys:
		return refuse(NotPermitted, "key", "the hub must keep %d keys; add one first", minKeys)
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
		return refuse(BadField, "node", "an id, a name and an institution are required")
	case p.Raft == "" || p.API == "" || p.HTTP == "":
		return refuse(BadField, "address", "the raft, api and http addresses are all required")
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
func (s *stateMachine) changeVoters(previous []byte, after Suffrage) error {
	before := NonVoter
	if previous != nil {
		node, err := ReadNode(previous)
		if err != nil {
			return err
		}
		before = node.Suffrage
	}
	if before == after {
		return nil
	}
	old := s.net.appendTo(nil)
	if after == Voter {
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
	newest := epochs.newest()
	switch {
	case p.Epoch != newest+1:
		return refuse(BadField, "epoch", "the next epoch is %d", newest+1)
	case len(epochs.Live) >= MaxLiveEpochs:
		return refuse(TooMany, "epoch", "%d epochs are open; close the oldest first", len(epochs.Live))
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
		return refuse(BadField, "epoch", "only the older of two open epochs can be closed")
	}
	old := epochs.appendTo(nil)
	epochs.Live = epochs.Live[1:]
	s.tokenSettingsChanged = true
	return s.save(old, &epochs)
}

func (p *RaiseProtocol) apply(s *stateMachine) error {
	if p.Version <= s.net.Protocol {
		return refuse(NothingToDo, "version", "protocol %d is already in force", s.net.Protocol)
	}
	if p.Version != s.net.Protocol+1 {
		return refuse(BadField, "version", "the protocol is raised one version at a time; the next is %d", s.net.Protocol+1)
	}
	if p.Version > ProtocolVersion {
		return &TooOldError{Version: p.Version}
	}
	old := s.net.appendTo(nil)
	s.net.Protocol = p.Version
	if err := s.save(old, s.net); err != nil || p.Version != firstProtocolWithExpiringErrors {
		return err
	}
	return s.save(nil, &olderErrorsExpiry{until: s.now + yearMillis})
}

func (p *ResetTime) apply(s *stateMachine) error {
	switch {
	case p.Count != s.net.Resets:
		return refuse(NothingToDo, "count", "the number of earlier resets is %d, not %d", s.net.Resets, p.Count)
	case p.Time <= 0:
		return refuse(BadField, "time", "must be in milliseconds since 1970")
	case p.Time >= s.clock.Time:
		return refuse(BadField, "time", "a reset can only set the network's time back; the time advances automatically")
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
