package node

import (
	"fmt"
	"sync/atomic"

	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// ownInstitution has the network's data about the institution that runs this node:
//
//   - stage.go: whether it is live, and what follows if it has left the network
//   - ownreporter.go: its reporting id, if the configuration does not contain it
type ownInstitution struct {
	*base
	reporter risk.ID // from the configuration; zero if it is not there
	learned  learnedReporter

	stage     serving.AnswerUsage
	left      atomic.Pointer[error] // why it has no part in the network any more
	leftStage atomic.Uint32         // its stage then; zero while it has not left
}

// newOwnInstitution reads the reporting id from the configuration or the data directory.
func newOwnInstitution(b *base) *ownInstitution {
	o := &ownInstitution{base: b}
	o.reporter, _ = risk.ParseID(b.cfg.Reporter) // the configuration was checked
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
	o.stage.Set(inst)
	o.setLeft(inst)
	return nil
}

// setLeft records whether the institution has left the network. Its node then runs on until its record
// is removed, but does not lead or return the list.
func (o *ownInstitution) setLeft(inst *risk.Institution) {
	if inst == nil || inst.Stage != risk.StageSuspended && inst.Stage != risk.StageExited {
		o.left.Store(nil)
		o.leftStage.Store(0)
		return
	}
	o.leftStage.Store(uint32(inst.Stage))
	err := fmt.Errorf("the institution of this node is %s and no longer takes part in the network. The hub removes the node: risknet cluster remove --node %s", inst.Stage, o.cfg.Name)
	if inst.Stage == risk.StageSuspended {
		err = fmt.Errorf("the institution of this node is %s and no longer takes part in the network. For a day, the hub can undo this. After that, it removes the node: risknet cluster remove --node %s", inst.Stage, o.cfg.Name)
	}
	if o.left.Swap(&err) == nil {
		o.log.Error("alarm", "error", err)
	}
}

// hasLeft returns why the institution is not part of the network any more, or nil.
func (o *ownInstitution) hasLeft() error { return loadError(&o.left) }

// departure returns suspended or exited if the institution is at one of these stages, and otherwise an empty text.
func (o *ownInstitution) departure() string {
	if stage := risk.Stage(o.leftStage.Load()); stage != 0 {
		return stage.String()
	}
	return ""
}
