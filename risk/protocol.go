package risk

import (
	"bytes"
)

// validateProtocol refuses commands and items that the network's protocol version does not support
// yet. It reports them as malformed, because older programs cannot decode them and all nodes must
// reach the same result.
func (s *stateMachine) validateProtocol() error {
	if s.net == nil {
		return nil
	}
	kind := s.cmd.Params.Kind()
	if s.net.Protocol < kind.Protocol() {
		return refuse(Malformed, "command", "is of kind %d, which protocol %d does not support; raise the protocol first", kind, s.net.Protocol)
	}
	// Older protocols have no encoding for [Policy.RestThreshold].
	if p, ok := s.cmd.Params.(*SetPolicy); ok && p.Policy.RestThreshold != 0 && s.net.Protocol < firstProtocolWithRest {
		return refuse(Malformed, "command", "sets the policy field \"rest\", which protocol %d does not support; raise the protocol first", s.net.Protocol)
	}
	if p, ok := s.cmd.Params.(*Listings); ok && *p != (Listings{}) && s.net.Protocol < firstProtocolWithImportMarks {
		return refuse(Malformed, "command", "refers to an import, which protocol %d does not support; raise the protocol first", s.net.Protocol)
	}
	if p, ok := s.cmd.Params.(*Listings); ok && p.SavesDates && s.net.Protocol < FirstProtocolSavingDates {
		return refuse(Malformed, "command", "saves dates for an undo, which protocol %d does not support; raise the protocol first", s.net.Protocol)
	}
	for i := range s.cmd.Items {
		op := s.cmd.Items[i].Op
		if s.net.Protocol < op.Protocol() || s.cmd.Items[i].IsAddedCard && s.net.Protocol < firstProtocolWithAddedCards {
			return refuse(Malformed, "command", "contains an item with operation %d, which protocol %d does not support; raise the protocol first", op, s.net.Protocol)
		}
	}
	return nil
}

// stopOlderProgramsCode is a dummy institution code that [StopOlderPrograms] adds and removes
// again. Users see it like any other code, so it is worded as an explanation.
const stopOlderProgramsCode = "programs older than protocol 3 stop"

// StopOlderPrograms returns a command that creates an empty directory of institution codes, by
// adding a code and removing it again. It is valid only in a network that has no directory yet.
//
// Programs that support only protocol versions 1 and 2 do not know the directory, so they refuse
// any state, snapshot or backup that contains it. This prevents such programs from checking
// payments against listings that they cannot read.
func StopOlderPrograms() *SetInstitutionCodes {
	names := []InstitutionName{{Name: stopOlderProgramsCode}}
	return &SetInstitutionCodes{Change: InstitutionCodes{Version: 1, List: []InstitutionCodeEntry{{Kinds: 1 << KindMerchant, Names: names}, {Names: names}}}}
}

// StopsOlderPrograms reports whether p equals the result of [StopOlderPrograms].
func (p *SetInstitutionCodes) StopsOlderPrograms() bool {
	return bytes.Equal(p.appendTo(nil), StopOlderPrograms().appendTo(nil))
}
