package risk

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
