package client

import (
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// An exception is an institution's private override of the advice for one identifier. Only the
// institution's own nodes know its exceptions. When the client fails over to another institution's
// node, the client itself applies the exceptions to the answer, following the same rules as package
// check.

// reasonUnknownExceptions marks an answer to which the exceptions could not be applied.
const reasonUnknownExceptions = "exceptions_unknown"

// maxClockSkewMillis is the clock skew that [ownException.mayBelongToListing] allows when it has to compare
// timestamps. It must match package check.
const maxClockSkewMillis = int64(time.Hour / time.Millisecond)

// applyOwnExceptions applies our exceptions if the answer came from another institution, as shown
// by the node's certificate or by answer.OtherInstitution. connection is the stream that delivered
// the answer.
func (s *pendingCheck) applyOwnExceptions(answer *apiv1.CheckResponse, connection *lane) error {
	institution := connection.otherInstitution.Load()
	name := ""
	switch {
	case institution != nil:
		name = *institution
	case answer.OtherInstitution == nil:
		return nil
	}
	applier := exceptionApplier{exceptions: s.asker.exceptions.Load(), errorAdvice: s.asker.cfg.NoAnswer, question: s.question, keys: s.keys, buffer: s.call.buffer}
	err := applier.apply(answer, name)
	s.call.buffer = applier.buffer
	return err
}

// exceptionApplier applies our institution's exceptions to one answer.
type exceptionApplier struct {
	exceptions  *ownExceptions // nil until the first download
	errorAdvice risk.Advice    // AskerConfig.NoAnswer; zero if not set
	question    *Question
	keys        *Keyring // the keys that the question was hashed with
	buffer      []risk.TokenLookup
}

// apply adjusts another institution's answer to match what our own node would have returned.
func (a *exceptionApplier) apply(answer *apiv1.CheckResponse, institution string) error {
	defer mergeReasonsByCase(answer)
	if answer.OtherInstitution == nil {
		answer.OtherInstitution = &apiv1.OtherInstitution{Name: institution} // first-release nodes leave it unset
	}
	exceptions := a.exceptions
	if exceptions == nil {
		return a.raiseToErrorAdvice(answer, reasonUnknownExceptions, "your institution's exceptions have not been loaded yet", "本机构自定义例外尚未获知")
	}
	if answer.OtherInstitution.OnError == "" && answer.Listed && slices.ContainsFunc(answer.Reasons, isExceptionReason) {
		// The other institution applied one of its own exceptions. That may have removed listings
		// from the answer, and we cannot restore them.
		return a.raiseToErrorAdvice(answer, reasonUnknownExceptions, "one of that institution's exceptions may have hidden some listings", "该机构的自定义例外替代了名单信息")
	}
	if _, err := risk.ParseAdvice(answer.Advice); err != nil {
		return err
	}
	now := wallclock.Now().UnixMilli()
	var newReasons []*apiv1.Reason
	var replacedSubjects []int32 // subjects whose listings are overridden
	for i := range a.question.subjects {
		subject := &a.question.subjects[i]
		if !a.keys.sendsTokens(subject) {
			continue
		}
		a.buffer = a.keys.tokensForCheck(subject.subject, a.buffer)
		for j := range a.buffer {
			lookup := &a.buffer[j]
			exception := exceptions.find(lookup, now)
			switch {
			case exception == nil, exception.reporter != "" && !exception.hasCurrentListing(answer, lookup, int32(i)):
				continue
			case exception.reporter == "" && !hasAuthorityListing(answer, int32(i)) && !slices.Contains(replacedSubjects, int32(i)):
				replacedSubjects = append(replacedSubjects, int32(i))
			}
			reason := exception.reason(int32(i))
			reason.OfPayer = a.keys.payerAdviceFirst && !subject.isOnPayeesSide()
			newReasons = append(newReasons, reason)
		}
	}
	answer.Reasons = append(answer.Reasons, newReasons...)
	if len(replacedSubjects) > 0 && answer.Listed {
		return cancelListingsOfSubjects(answer, replacedSubjects)
	}
	return addReasonsToAdvice(answer, len(newReasons))
}

// raiseToErrorAdvice is the fallback when exceptions cannot be applied. It makes the advice at
// least as strict as the advice configured for errors, and appends a reason.
func (a *exceptionApplier) raiseToErrorAdvice(answer *apiv1.CheckResponse, rule, cause, causeZH string) error {
	errorAdvice := max(a.errorAdvice, risk.StepUp)
	if name := answer.OtherInstitution.OnError; name != "" {
		var err error
		if errorAdvice, err = risk.ParseAdvice(name); err != nil {
			return err
		}
	}
	// A step_up or limit for the payer normally takes precedence over advice about the payee's money.
	// It must not replace a stricter errorAdvice, so OfPayer applies such advice to the payer too.
	answer.Reasons = append(answer.Reasons, &apiv1.Reason{Rule: rule, Advice: errorAdvice.String(), Subject: -1, OfPayer: errorAdvice > risk.Limit,
		Text:   fmt.Sprintf("the answer came from a node of %s, but %s", answer.OtherInstitution.Name, cause),
		TextZh: "由其他机构的节点作出应答，" + causeZH})
	return addReasonsToAdvice(answer, 1)
}

func isExceptionReason(r *apiv1.Reason) bool { return r.Rule == risk.ReasonOverride }

func (e *ownException) reason(subject int32) *apiv1.Reason {
	text := e.comment
	if text == "" {
		text = "this institution's own exception"
	}
	return &apiv1.Reason{Rule: risk.ReasonOverride, Advice: e.advice.String(), Text: text, TextZh: "本机构自定义例外", Subject: subject, ExpiresAtMs: e.expiresMs}
}

// hasCurrentListing reports whether the exception's listing appears in OtherInstitution.Standing,
// which holds the current listings. Nodes running the first release set neither Standing nor
// OnError, so for those nodes it searches the answer's reasons instead.
func (e *ownException) hasCurrentListing(answer *apiv1.CheckResponse, lookup *risk.TokenLookup, subject int32) bool {
	if answer.OtherInstitution.OnError == "" {
		return slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool {
			id, err := risk.ParseItemID(r.Listing)
			return err == nil && r.Subject == subject && r.Reporter == e.reporter && e.mayBelongToListing(id.Leaf, r.ReportedAtMs)
		})
	}
	return slices.ContainsFunc(answer.OtherInstitution.Standing, func(l *apiv1.StandingListing) bool {
		return string(l.Token) == string(lookup.Token[:]) && l.Reporter == e.reporter && e.mayBelongToListing(l.ReportedAtLeaf, l.ReportedAtMs)
	})
}

// mayBelongToListing reports whether a listing already existed when the exception was last changed. It compares
// ledger positions if the exception has one, and timestamps otherwise. Package check uses the same
// rule.
func (e *ownException) mayBelongToListing(leaf uint64, reportedAt int64) bool {
	if e.leaf == 0 {
		return reportedAt <= e.changedMs+maxClockSkewMillis
	}
	return leaf <= e.leaf
}

// hasAuthorityListing reports whether the subject has an authority's listing that permits the deny
// advice. Exceptions never override such a listing.
func hasAuthorityListing(answer *apiv1.CheckResponse, subject int32) bool {
	return slices.ContainsFunc(answer.Weights, func(w *apiv1.Weight) bool {
		return w.Subject == subject && w.Authority && w.AtMost == risk.Deny.String()
	})
}

// cancelListingsOfSubjects removes the effect of the given subjects' listings from an answer.
//
// Listings also affect the results of rules. OtherInstitution.Unlisted holds the results that the
// rules would return if nothing were listed, so it can be used only if no other subject is listed.
// Otherwise the results are kept, and the advice may be stricter than our own node's.
func cancelListingsOfSubjects(answer *apiv1.CheckResponse, subjects []int32) error {
	hasReplaced, hasOther := false, false
	for _, r := range answer.Reasons {
		if r.Listing == "" {
			continue
		}
		if slices.Contains(subjects, r.Subject) {
			hasReplaced, r.Advice = true, risk.Allow.String()
		} else {
			hasOther = true
		}
	}
	if hasReplaced && !hasOther && answer.OtherInstitution.OnError != "" {
		answer.Reasons = append(slices.DeleteFunc(answer.Reasons, isRuleReason), answer.OtherInstitution.Unlisted...)
	}
	for _, w := range answer.Weights {
		if slices.Contains(subjects, w.Subject) {
			w.WarnsPayer, w.DelaysSettlement, w.SettlementUntilMs = false, false, 0
		}
	}
	return recomputeAdviceAndSettlement(answer, risk.Measures{})
}

// isRuleReason reports whether a reason comes from a rule rather than from a listing, the input or
// the node's state.
func isRuleReason(r *apiv1.Reason) bool {
	switch r.Rule {
	case "", risk.ReasonStale, risk.ReasonDamage, risk.ReasonProtected, risk.ReasonOverride, risk.ReasonInput:
		return false
	default:
		return true
	}
}
