package risk

import "slices"

// Authorship is a row of the table of permissions. It says who may send one kind of command.
type Authorship struct {
	Kind   CommandKind
	Roles  []InstitutionRole
	Quorum bool    // whether [Network.Threshold] hub keys must sign
	To     []Stage // for [KindChangeStage], the target stages that need the quorum
	Least  int     // minimum number of signing keys, even if the threshold is lower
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
		if stageNeedsQuorum[stage] {
			stages = append(stages, stage)
		}
	}
	return stages
}

// StageRights lists the commands that an institution may send in a stage, and the stages that can
// follow. It does not apply to the hub.
type StageRights struct {
	Stage Stage
	May   []CommandKind // allowed commands; the institution's role must also permit them
	Ways  []Stage       // possible next stages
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
