package serving

import (
	"sync/atomic"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// AnswerUsage holds an institution's permission to use answers. The permission depends on the
// admission stage. An institution that is in its trial period (生产验证), is suspended, or has left
// the network gets normal answers but must not act on them. The zero value permits enforcement and
// all purposes.
type AnswerUsage struct {
	unenforced atomic.Bool
	purposes   atomic.Uint32 // the allowed purposes; 0 means all
	// keepsOwnControls is true while an institution that was live is suspended.
	keepsOwnControls atomic.Bool
}

// Set updates s from the institution's ledger record, which is nil if there is none. A quarantined
// institution still enforces answers, because quarantine only stops it from adding to the
// blacklist.
func (s *AnswerUsage) Set(institution *risk.Institution) {
	isLive := institution != nil && enforcesAnswers(institution.Stage)
	s.unenforced.Store(!isLive)
	hasLeft := institution != nil && (institution.Stage == risk.StageSuspended || institution.Stage == risk.StageExited)
	var purposes risk.Purpose
	if isLive || hasLeft {
		purposes = institution.Purposes
	}
	s.purposes.Store(uint32(purposes))
}

// SetSuspension lets the own controls of a suspended institution bind, if its answers did so before.
// suspension is nil if it is not suspended.
func (s *AnswerUsage) SetSuspension(suspension *risk.Suspension) {
	s.keepsOwnControls.Store(suspension != nil && enforcesAnswers(suspension.From))
}

func enforcesAnswers(stage risk.Stage) bool {
	return stage == risk.StageLive || stage == risk.StageQuarantined
}

// IsAdvisoryOnly reports whether answers must not be enforced.
func (s *AnswerUsage) IsAdvisoryOnly() bool { return s.unenforced.Load() }

// validatePurpose returns an error if the institution is not allowed to use the shared data for a purpose
// (数据应用规则). Before the institution is live, every purpose is allowed, because its answers are not enforced.
func (s *AnswerUsage) validatePurpose(purpose risk.Purpose) error {
	allowed := risk.Purpose(s.purposes.Load())
	if allowed == 0 || purpose&allowed != 0 {
		return nil
	}
	return problem.Errorf("payment.purpose: this institution may use the shared data for %s, not for %[2]s; ask the hub to permit this purpose with risknet institution purposes --add %[2]s", allowed, purpose)
}
