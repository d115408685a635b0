package risk

import "slices"

// Authorship says which institutions may send one kind of command.
type Authorship struct {
	Kind   CommandKind
	Roles  []InstitutionRole
	Quorum bool    // needs the founding threshold of hub keys
	To     []Stage // only these stages need it; only for [KindChangeStage]
	Least  int     // needs at least so many keys, if the threshold is lower
}

// CommandPermissions returns a table of the permissions for all kinds of commands, for display.
func CommandPermissions() []Authorship {
	var table []Authorship
	for kind := KindAdmit; kind < commandKindCount; kind++ {
		row := Authorship{Kind: kind, Roles: slices.Clone(kind.spec().authors), Quorum: kind.spec().quorum || kind == KindAdmit}
		if kind == KindChangeStage {
			row.Quorum, row.To = true, thresholdStages()
		}
		if kind == KindProtect {
			row.Least = ProtectionSigners
		}
		table = append(table, row)
	}
	return table
}

func thresholdStages() (stages []Stage) {
	for stage := StageApplied; stage <= StageExited; stage++ {
		if needsThreshold[stage] {
			stages = append(stages, stage)
		}
	}
	return stages
}

// StageRights has the commands that an institution may send in a stage, and the stages that can
// follow. It does not apply to the hub.
type StageRights struct {
	Stage Stage
	May   []CommandKind // if its role also permits them
	Ways  []Stage
}

// Stages returns a table of all stages, for display.
func Stages() []StageRights {
	var table []StageRights
	for stage := StageApplied; stage <= StageExited; stage++ {
		row := StageRights{Stage: stage, Ways: slices.Clone(nextStages[stage])}
		for kind := KindFoundNetwork; kind < commandKindCount; kind++ {
			if stageAllows[stage](kind) && slices.Contains(kind.spec().authors, RoleMember) {
				row.May = append(row.May, kind)
			}
		}
		table = append(table, row)
	}
	return table
}
