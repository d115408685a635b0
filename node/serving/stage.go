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
}

// Set updates s from the institution's ledger record, which is nil if there is none. A quarantined
// institution still enforces answers, because quarantine only stops it from adding to the
// blacklist.
func (s *AnswerUsage) Set(institution *risk.Institution) {
	isLive := institution != nil && (institution.Stage == risk.StageLive || institution.Stage == risk.StageQuarantined)
	s.unenforced.Store(!isLive)
	hasLeft := institution != nil && (institution.Stage == risk.StageSuspended || institution.Stage == risk.StageExited)
	var purposes risk.Purpose
	if isLive || hasLeft {
		purposes = institution.Purposes
	}
	s.purposes.Store(uint32(purposes))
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
