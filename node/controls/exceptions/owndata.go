package exceptions

import (
	"github.com/risknet/risknet/node/base/owndata"
)

// kindsByFile describes the two sets of this package.
var kindsByFile = map[string]owndata.Kind{
	"exceptions.log":     {Name: "exceptions", Files: []string{"exceptions.log", "overrides.json"}},
	"identitychecks.log": {Name: "identity-checks", Files: []string{"identitychecks.log"}},
}

// register declares the set as a kind of own data.
func (s *replicatedSet) register(fileName string) {
	kind := kindsByFile[fileName]
	s.copyStep = &owndata.CopyStep{Name: kind.Name}
	kind.Copy = s.copyStep
	kind.Save, kind.Restore = s.snapshot, s.restore
	s.OwnData.Register(kind)
}
