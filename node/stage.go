package node

import (
	"sync/atomic"

	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// ownInstitution tracks the status of the institution that runs this node. Its methods are in two files:
//
//   - stage.go: whether the institution is live or has left the network
//   - owndata.go: learning the reporting id if it is not configured
type ownInstitution struct {
	*base
	reporter risk.ID // from the configuration; zero if not configured
	learned  learnedReporter

	answerUsage    serving.AnswerUsage
	departureAlarm atomic.Pointer[error] // the alarm raised after the institution has left
	leftStage      atomic.Uint32         // StageSuspended or StageExited; zero if it has not left
}

// newOwnInstitution reads the reporting id from the configuration or the data directory.
func newOwnInstitution(b *base) *ownInstitution {
	o := &ownInstitution{base: b}
	o.reporter, _ = risk.ParseID(b.cfg.Reporter) // already validated
	o.loadReporter()
	return o
}

// load finds out whether the institution is live, for which purposes it may use the shared data, and
// whether it was suspended or has left.
func (o *ownInstitution) load(s *store.Store) error {
	if o.reporter.IsZero() {
		return o.loadDepartureStatus(s)
	}
	inst, err := s.Institution(o.reporter)
	if err != nil {
		return err
	}
	suspension, err := s.Suspension(o.reporter)
	if err != nil {
		return err
	}
	if suspension != nil { // first, so that no check finds the own controls turned off
		o.answerUsage.SetSuspension(suspension)
	}
	o.answerUsage.Set(inst)
	o.answerUsage.SetSuspension(suspension)
	o.setLeft(inst)
	return nil
}

// setLeft records whether the institution has left the network. If so, this node keeps running until
// its node record is removed, but it no longer acts as leader or serves listings.
func (o *ownInstitution) setLeft(inst *risk.Institution) {
	if inst == nil || inst.Stage != risk.StageSuspended && inst.Stage != risk.StageExited {
		o.departureAlarm.Store(nil)
		o.leftStage.Store(0)
		return
	}
	o.leftStage.Store(uint32(inst.Stage))
	err := alarmkind.InstitutionLeft.Errorf("the institution of this node is %s and no longer takes part in the network. The hub should remove this node with: risknet cluster remove --node %s", inst.Stage, o.cfg.Name)
	if inst.Stage == risk.StageSuspended {
		err = alarmkind.InstitutionLeft.Errorf("the institution of this node is %s and no longer takes part in the network. The hub can undo the suspension within one day. After that, the hub should remove this node with: risknet cluster remove --node %s", inst.Stage, o.cfg.Name)
	}
	if o.departureAlarm.Swap(&err) == nil {
		o.log.Error("alarm", "error", err)
	}
}

// membershipError returns an error if the institution has left the network.
func (o *ownInstitution) membershipError() error { return loadError(&o.departureAlarm) }

// departure returns "suspended" or "exited" if the institution has left the network, and "" otherwise.
func (o *ownInstitution) departure() string {
	if stage := risk.Stage(o.leftStage.Load()); stage != 0 {
		return stage.String()
	}
	return ""
}
