package serving

import (
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// ResponseCodes maps each advice to an ISO 8583 response code (data element 39).
type ResponseCodes [risk.Deny + 1]string

// NewResponseCodes copies the codes from the configuration.
func NewResponseCodes(c *config.ResponseCodes) ResponseCodes {
	return ResponseCodes{risk.Allow: c.Allow, risk.Observe: c.Observe, risk.StepUp: c.StepUp, risk.Limit: c.Limit,
		risk.DelaySettlement: c.DelaySettlement, risk.HoldFunds: c.HoldFunds, risk.Deny: c.Deny}
}

// codeFor returns the code for an advice. If the answer must not be enforced, it returns the code
// for allow, because a caller may look only at the code and miss the Unenforced flag.
func (c *ResponseCodes) codeFor(advice risk.Advice, unenforced bool) string {
	switch {
	case unenforced:
		return c[risk.Allow]
	case advice.Valid():
		return c[advice]
	}
	return ""
}

// assignDecisionID gives the query the id of its answer, if the answer will be stored.
func (s *Service) assignDecisionID(scratch *checkScratch, response *reply) {
	scratch.query.DecisionID = ""
	if s.config.Decisions != nil && scratch.isServedCaller {
		s.config.Decisions.AssignID(&scratch.recorderState, &response.message, &response.id)
		scratch.query.DecisionID = response.message.DecisionId
	}
}

// recordDecision completes an answer and stores it. Answers to other institutions are not stored,
// because those institutions store them at their own nodes.
func (s *Service) recordDecision(scratch *checkScratch, verdict *risk.Verdict, response *reply) {
	message, advice := &response.message, verdict.Advice
	// A rule is "braked" if the node has reverted it for stopping too many payments.
	message.BrakedRules = verdict.BrakedRules
	message.ResponseCode = s.config.ResponseCodes.codeFor(advice, message.Unenforced)
	if s.config.Decisions == nil || !scratch.isServedCaller {
		return
	}
	message.DecisionId = scratch.query.DecisionID
	s.config.Decisions.Record(&scratch.recorderState, &scratch.caller, &scratch.query, message, advice == risk.Allow && !isStepUpWaived(verdict))
	if !s.config.Decisions.IsEnabled() {
		message.DecisionId = "" // nobody could look it up
	}
}

// isStepUpWaived reports whether the advice step_up was waived because the payer's identity had been
// verified. Such an answer is always stored, whereas other "allow" answers may be skipped to save
// capacity.
func isStepUpWaived(v *risk.Verdict) bool {
	for i := range v.Reasons {
		if v.Reasons[i].Rule == risk.ReasonIdentity {
			return true
		}
	}
	return false
}
