package console

import "github.com/risknet/risknet/risk"

// stageStep is one step of an institution's admission, from applying to going live.
type stageStep struct {
	Title               string
	IsCurrent, IsFuture bool
}

// admissionSteps returns the admission steps and marks the current one. It returns nil for stages
// that come after going live, such as suspended.
func (l locale) admissionSteps(current risk.Stage) (steps []stageStep) {
	if current > risk.StageLive {
		return nil
	}
	for stage := risk.StageApplied; stage <= risk.StageLive; stage++ {
		steps = append(steps, stageStep{l.stageTitle(stage), stage == current, stage > current})
	}
	return steps
}
