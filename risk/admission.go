package risk

import (
	"slices"
	"strings"
	"unicode"

	"github.com/risknet/risknet/internal/i18n"
)

// RecordApplication is the command that records an institution's application to join the network.
// The hub, which operates the network, sends it. The applicant must also sign it with one of Keys,
// to prove that it owns that key. The byte layout is:
//
//	reporter 16 | u8 role | commitment 32 | keys
type RecordApplication struct {
	Reporter   ID
	Role       InstitutionRole
	Commitment Hash
	Keys       []PublicKey
}

// ChangeStage is the command that moves an institution to another [Stage] of its admission.
// Reporter is the institution's pseudonymous id. The byte layout is:
//
//	reporter 16 | u8 to | u8 purposes | proof 32 | u64 size | root 32 |
//	text comment
type ChangeStage struct {
	Reporter ID
	To       Stage
	Purposes Purpose // permitted uses of shared data; only for StageSigned
	Proof    Hash    // hash of the conformance report; only for StageShadow
	// Size and Root are set only for StageSigned. They show that the institution's node has the same
	// ledger as the hub. Root is the Merkle root that both computed for the first Size entries.
	Size    uint64
	Root    Hash
	Comment string
}

// RevokeCertificate is the command that revokes a TLS certificate before it expires. Nodes then
// refuse every certificate with the same key. The byte layout is:
//
//	fingerprint 32 | text reason
type RevokeCertificate struct {
	Fingerprint Hash // SHA-256 of the certificate's SubjectPublicKeyInfo
	Reason      string
}

// Kind returns [KindRecordApplication].
func (*RecordApplication) Kind() CommandKind { return KindRecordApplication }
func (*ChangeStage) Kind() CommandKind       { return KindChangeStage }
func (*RevokeCertificate) Kind() CommandKind { return KindRevokeCertificate }

func (p *RecordApplication) appendTo(dst []byte) []byte {
	dst = append(append(dst, p.Reporter[:]...), uint8(p.Role))
	return appendKeys(append(dst, p.Commitment[:]...), p.Keys)
}

func (p *RecordApplication) read(r *reader) {
	p.Reporter, p.Role, p.Commitment, p.Keys = r.id(), InstitutionRole(r.u8()), r.hash(), r.keys()
}

func (p *ChangeStage) appendTo(dst []byte) []byte {
	dst = append(append(dst, p.Reporter[:]...), uint8(p.To), uint8(p.Purposes))
	dst = putU64(append(dst, p.Proof[:]...), p.Size)
	return putText(append(dst, p.Root[:]...), p.Comment)
}

func (p *ChangeStage) read(r *reader) {
	p.Reporter, p.To, p.Purposes, p.Proof = r.id(), Stage(r.u8()), Purpose(r.u8()), r.hash()
	p.Size, p.Root, p.Comment = r.u64(), r.hash(), r.text(MaxNameBytes)
}

func (p *RevokeCertificate) appendTo(dst []byte) []byte {
	return putText(append(dst, p.Fingerprint[:]...), p.Reason)
}

func (p *RevokeCertificate) read(r *reader) { p.Fingerprint, p.Reason = r.hash(), r.text(MaxNameBytes) }

// nextStages maps each stage to the stages to which an institution can move next. StageExited is
// final. A suspended institution can also be reinstated; see validateReinstatement.
//
// When an institution exits, its signing keys are not retired, because finding them would require a
// search. Its stage is enough to make the network refuse its commands. The institution still knows
// the token key, which is used to hash identifiers; use [OpenEpoch] to replace that key.
var nextStages = map[Stage][]Stage{
	StageApplied:     {StageVetted, StageSuspended},
	StageVetted:      {StageSandbox, StageSuspended},
	StageSandbox:     {StageShadow, StageSuspended},
	StageShadow:      {StageSigned, StageSuspended},
	StageSigned:      {StageLive, StageSuspended},
	StageLive:        {StageQuarantined, StageSuspended},
	StageQuarantined: {StageLive, StageSuspended},
	StageSuspended:   {StageExited},
}

// stageNeedsQuorum is the set of stages that an institution can enter only with signatures from
// [Network.Threshold] hub keys. This protects against a single stolen key. The other admission
// steps need only one key. A quarantine also needs only one, because it can be undone. Returning
// from quarantine to StageLive needs the full quorum.
var stageNeedsQuorum = map[Stage]bool{StageSigned: true, StageLive: true, StageSuspended: true, StageExited: true}

// stageAllows maps each stage to a function that reports whether an institution in that stage may
// send a kind of command. The institution's role must permit the command too. The table does not
// apply to the hub.
var stageAllows = map[Stage]func(CommandKind) bool{
	StageApplied:     setsUpKeys,
	StageVetted:      setsUpKeys,
	StageSandbox:     setsUpKeys,
	StageShadow:      setsUpKeys,
	StageSigned:      setsUpKeys,
	StageLive:        func(CommandKind) bool { return true },
	StageQuarantined: func(kind CommandKind) bool { return changesOwnKeys(kind) || canEndListings(kind) },
	StageSuspended:   func(CommandKind) bool { return false },
	StageExited:      func(CommandKind) bool { return false },
}

func changesOwnKeys(kind CommandKind) bool { return kind == KindAddKey || kind == KindRetireKey }

func setsUpKeys(kind CommandKind) bool { return changesOwnKeys(kind) || kind == KindSetSealingKey }

// isAllowedByStage reports whether the stage of an institution other than the hub lets it send a kind of command.
//
// Before protocol 11, only a live institution may publish a sealing key. That still holds for an auditor,
// because members are notified only of a live auditor's new key, for which they then encrypt all their texts.
func (s *stateMachine) isAllowedByStage(author *Institution, kind CommandKind) bool {
	if kind == KindSetSealingKey && (s.net.Protocol < FirstProtocolWithDuties || author.Role == RoleAuditor) {
		return author.Stage == StageLive
	}
	allows := stageAllows[author.Stage]
	return allows != nil && allows(kind)
}

func canEndListings(kind CommandKind) bool {
	return kind == KindListings || kind == KindUndo || kind == KindEndImport
}

// joinStages joins the names of stages with "or", for an error message.
func joinStages(stages []Stage) i18n.Text {
	names := make([]string, len(stages))
	for i, stage := range stages {
		names[i] = stage.String()
	}
	return i18n.Pair(strings.Join(names, " or "), strings.Join(names, "、"))
}

func (p *RecordApplication) apply(s *stateMachine) error {
	if err := s.validateNewInstitution(p.Reporter, p.Role, p.Keys); err != nil {
		return err
	}
	signed := slices.ContainsFunc(s.cmd.Signers, func(signer Signer) bool { return signer.Reporter == p.Reporter })
	if !signed {
		return refuse(NeedsCosigner, "signers", "one of the applicant's own keys must sign its application")
	}
	return s.newInstitution(&Institution{Reporter: p.Reporter, Role: p.Role, Commitment: p.Commitment, Stage: StageApplied}, p.Keys)
}

func (p *ChangeStage) apply(s *stateMachine) error {
	inst := &Institution{Reporter: p.Reporter}
	raw, err := s.load(inst.key(), inst.read)
	switch {
	case err != nil:
		return err
	case raw == nil:
		return refuse(NotFound, "reporter", "no institution %s", p.Reporter)
	case inst.Role == RoleHub:
		return refuse(NotPermitted, "reporter", "onboarding stages do not apply to the hub")
	case inst.Stage == p.To:
		return refuse(NothingToDo, "to", "the institution is already %s", p.To)
	case inst.Stage == StageExited:
		return refuse(Ended, "to", "the institution has left the network and cannot come back")
	case inst.Stage == StageSuspended && p.To != StageExited:
		err = s.validateReinstatement(p)
	case !slices.Contains(nextStages[inst.Stage], p.To):
		return refuse(BadField, "to", "an institution that is %s cannot become %s; use %s", inst.Stage, p.To, joinStages(nextStages[inst.Stage]))
	default:
		err = p.validateFields()
	}
	if err != nil {
		return err
	}
	if p.To == StageSigned && inst.Stage != StageSuspended {
		inst.Purposes = p.Purposes
	}
	if err := s.saveSuspension(p.Reporter, inst.Stage, p.To); err != nil {
		return err
	}
	inst.Stage = p.To
	return s.save(raw, inst)
}

// validateFields returns an error if a field that the new stage needs is missing, or if a field for
// another stage is set. It also refuses a comment with control characters.
func (p *ChangeStage) validateFields() error {
	hasSizeAndRoot := p.Size > 0 && !p.Root.IsZero()
	switch {
	case (p.To == StageShadow) == p.Proof.IsZero():
		return refuse(BadField, "proof", "the conformance report's hash is required for stage shadow, and not allowed for other stages")
	case (p.To == StageSigned) != hasSizeAndRoot || !hasSizeAndRoot && (p.Size > 0 || !p.Root.IsZero()):
		return refuse(BadField, "size", "the ledger size and root that were compared are required for stage signed, and not allowed for other stages")
	case (p.To == StageSigned) != (p.Purposes != 0) || p.Purposes&^AllPurposes != 0:
		return refuse(BadField, "purposes", "valid purposes are required for stage signed, and not allowed for other stages")
	case hasControlCharacter(p.Comment):
		return refuse(BadField, "comment", "the comment must be text on one line")
	}
	return nil
}

func hasControlCharacter(text string) bool {
	return slices.ContainsFunc([]rune(text), unicode.IsControl)
}

func (p *RevokeCertificate) apply(s *stateMachine) error {
	r := &Revocation{Fingerprint: p.Fingerprint, At: s.now, Reason: p.Reason}
	existing, err := s.Record(r.key())
	switch {
	case err != nil:
		return err
	case existing != nil:
		return refuse(NothingToDo, "fingerprint", "this certificate is already revoked")
	case p.Fingerprint.IsZero():
		return refuse(BadField, "fingerprint", "must be the SHA-256 of the certificate's public key")
	case hasControlCharacter(p.Reason):
		return refuse(BadField, "reason", "the reason must be text on one line")
	}
	return s.save(nil, r)
}

// Revocation is the record of a revoked certificate. The byte layout is:
//
//	key:   'v' | fingerprint 32
//	value: i64 at | text reason
type Revocation struct {
	Fingerprint Hash
	At          int64
	Reason      string
}

func (r *Revocation) key() []byte { return keyOf(tableRevocation, r.Fingerprint[:]) }

func (r *Revocation) appendTo(dst []byte) []byte { return putText(putI64(dst, r.At), r.Reason) }

func (r *Revocation) read(in *reader) { r.At, r.Reason = in.i64(), in.text(MaxNameBytes) }

// ReadRevocation decodes the record of a [Revocation].
func ReadRevocation(key, value []byte) (*Revocation, error) {
	r := &Revocation{Fingerprint: Hash(key[1:])}
	return r, readRecord(value, r.read)
}

// Next returns the admission stages to which an institution can move from s. From protocol 4 on, a
// suspended institution can also return to its former stage within a day. The result omits that
// possibility.
func (s Stage) Next() []Stage { return slices.Clone(nextStages[s]) }

// NeedsThreshold reports whether moving to this stage needs signatures from [Network.Threshold]
// keys of the network's operator.
func (s Stage) NeedsThreshold() bool { return stageNeedsQuorum[s] }

// SetPurposes replaces the purposes for which an institution may use the shared data. The initial
// purposes are set when the institution joins the network. The command's byte layout is:
//
//	reporter 16 | u8 from | u8 to | text comment
type SetPurposes struct {
	Reporter ID // the institution
	// From must equal the current purposes, or the command is refused. Collecting a command's
	// signatures takes time, and without this check it could restore a purpose that was revoked in
	// the meantime.
	From    Purpose
	To      Purpose
	Comment string
}

// Kind returns [KindSetPurposes].
func (*SetPurposes) Kind() CommandKind { return KindSetPurposes }

func (p *SetPurposes) appendTo(dst []byte) []byte {
	return putText(append(append(dst, p.Reporter[:]...), uint8(p.From), uint8(p.To)), p.Comment)
}

func (p *SetPurposes) read(r *reader) {
	p.Reporter, p.From, p.To, p.Comment = r.id(), Purpose(r.u8()), Purpose(r.u8()), r.text(MaxNameBytes)
}

// CanChangePurposes reports whether [SetPurposes] is possible for an institution at this stage.
func (s Stage) CanChangePurposes() bool {
	return s == StageSigned || s == StageLive || s == StageQuarantined
}

// Validate returns the error that applying the command to inst would produce, or nil. Clients call
// it before they collect signatures.
func (p *SetPurposes) Validate(inst *Institution) error {
	switch {
	case inst.Role == RoleHub:
		return refuse(NotPermitted, "reporter", "the hub has all purposes, and they cannot be changed; specify another institution")
	case inst.Stage == StageSuspended || inst.Stage == StageExited:
		return refuse(Ended, "reporter", "the institution is %s and may not use the shared data at all, so its purposes cannot be changed", inst.Stage)
	case !inst.Stage.CanChangePurposes():
		return refuse(BadField, "reporter", "the institution is %s and has no purposes yet; set them with risknet institution advance --to signed", inst.Stage)
	case !p.To.Valid():
		return refuse(BadField, "purposes", "at least one must remain (choose from %s); to end all use of the data, see risknet institution suspend", AllPurposes)
	case p.To == inst.Purposes:
		return refuse(NothingToDo, "purposes", "the institution's purposes are already %s", inst.Purposes)
	case p.From != inst.Purposes:
		return refuse(BadField, "purposes", "the purposes were changed to %s after this command was prepared; review them and run risknet institution purposes again", inst.Purposes)
	case hasControlCharacter(p.Comment):
		return refuse(BadField, "comment", "must be text on one line")
	}
	return nil
}

func (p *SetPurposes) apply(s *stateMachine) error {
	inst := &Institution{Reporter: p.Reporter}
	raw, err := s.load(inst.key(), inst.read)
	switch {
	case err != nil:
		return err
	case raw == nil:
		return refuse(NotFound, "reporter", "no institution %s; see risknet institution list", p.Reporter)
	}
	if err := p.Validate(inst); err != nil {
		return err
	}
	inst.Purposes = p.To
	return s.save(raw, inst)
}
