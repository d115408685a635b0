package risk

import "bytes"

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
