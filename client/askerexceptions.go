package client

import (
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// An exception is an institution's own advice about an identifier. Nodes of other institutions do
// not have it. So the client applies the exceptions of its own institution to the answers of such
// nodes. It uses the same rules as the institution's own nodes; see package check.

// reasonUnknownExceptions is the reason that the client adds to an answer if it could not apply the exceptions.
const reasonUnknownExceptions = "exceptions_unknown"

// coverMillis is one hour, as in package check. An exception covers the listings that existed when
// it was last changed. If the ledger leaf of the exception is unknown, it covers listings that were
// reported up to an hour after this change.
const coverMillis = int64(time.Hour / time.Millisecond)

// applyOwnExceptions applies the exceptions of the own institution to an answer from another institution's node.
// The node's certificate or the answer itself shows that the node belongs to another institution.
func (s *pendingCheck) applyOwnExceptions(answer *apiv1.CheckResponse, l *lane) error {
	institution := l.foreign.Load()
	name := ""
	switch {
	case institution != nil:
		name = *institution
	case answer.OtherInstitution == nil:
		return nil
	}
	e := exceptionApplier{exceptions: s.asker.exceptions.Load(), errorAdvice: s.asker.cfg.NoAnswer, question: s.question, keys: s.keys, buffer: s.call.buffer}
	err := e.apply(answer, name)
	s.call.buffer = e.buffer
	return err
}

// exceptionApplier applies the exceptions of the own institution to the answer to one question.
type exceptionApplier struct {
	exceptions  *ownExceptions // nil until the client has copied them
	errorAdvice risk.Advice    // AskerConfig.NoAnswer; zero if not set
	question    *Question
	keys        *Keyring // the keys that made the tokens of the question
	buffer      []risk.Asked
}

// apply changes the answer of another institution's node in the same way as a node of the own
// institution would have changed it.
func (s *exceptionApplier) apply(answer *apiv1.CheckResponse, institution string) error {
	defer foldCases(answer)
	if answer.OtherInstitution == nil {
		answer.OtherInstitution = &apiv1.OtherInstitution{Name: institution} // nodes of the first release do not set it
	}
	exceptions := s.exceptions
	if exceptions == nil {
		return s.raiseToErrorAdvice(answer, reasonUnknownExceptions, "this institution's own exceptions are not known yet", "本机构自定义例外尚未获知")
	}
	if answer.OtherInstitution.OnError == "" && answer.Listed && slices.ContainsFunc(answer.Reasons, isExceptionReason) {
		// The answering node has applied an exception of its own institution. This may have removed
		// listings from the answer, and the client cannot restore them.
		return s.raiseToErrorAdvice(answer, reasonUnknownExceptions, "an exception of that institution may have hidden listings", "该机构的自定义例外替代了名单信息")
	}
	advice, err := risk.ParseAdvice(answer.Advice)
	if err != nil {
		return err
	}
	now := wallclock.Now().UnixMilli()
	var newReasons []*apiv1.Reason
	var replacedSubjects []int32 // indexes of subjects whose exception replaces their listings
	for i := range s.question.subjects {
		subject := &s.question.subjects[i]
		if subject.unread != "" {
			continue
		}
		s.buffer = s.keys.checkTokens(subject.subject, s.buffer)
		for j := range s.buffer {
			asked := &s.buffer[j]
			e := exceptions.find(asked, now)
			switch {
			case e == nil, e.reporter != "" && !e.hasCurrentListing(answer, asked, int32(i)):
				continue
			case e.reporter == "" && !hasHardListing(answer, int32(i)) && !slices.Contains(replacedSubjects, int32(i)):
				replacedSubjects = append(replacedSubjects, int32(i))
			}
			newReasons = append(newReasons, e.reason(int32(i)))
			advice = max(advice, e.advice)
		}
	}
	answer.Reasons = append(answer.Reasons, newReasons...)
	if len(replacedSubjects) > 0 && answer.Listed {
		return replaceListings(answer, replacedSubjects)
	}
	answer.Advice = advice.String()
	return nil
}

// raiseToErrorAdvice handles an answer to which an exception could not be applied. It raises the
// advice at least to the advice that is configured for errors, and adds the reason.
func (s *exceptionApplier) raiseToErrorAdvice(answer *apiv1.CheckResponse, rule, cause, causeZH string) error {
	advice, err := risk.ParseAdvice(answer.Advice)
	if err != nil {
		return err
	}
	errorAdvice := max(s.errorAdvice, risk.StepUp)
	if name := answer.OtherInstitution.OnError; name != "" {
		if errorAdvice, err = risk.ParseAdvice(name); err != nil {
			return err
		}
	}
	answer.Advice = max(advice, errorAdvice).String()
	answer.Reasons = append(answer.Reasons, &apiv1.Reason{Rule: rule, Advice: errorAdvice.String(), Subject: -1,
		Text:   fmt.Sprintf("a node of %s has answered, but %s", answer.OtherInstitution.Name, cause),
		TextZh: "由其他机构的节点作出应答，" + causeZH})
	return nil
}

func isExceptionReason(r *apiv1.Reason) bool { return r.Rule == risk.ReasonOverride }

func (e *ownException) reason(subject int32) *apiv1.Reason {
	text := e.comment
	if text == "" {
		text = "this institution's own exception"
	}
	return &apiv1.Reason{Rule: risk.ReasonOverride, Advice: e.advice.String(), Text: text, TextZh: "本机构自定义例外", Subject: subject, ExpiresAtMs: e.expiresMs}
}

// hasCurrentListing reports whether the listing for which the exception was set is still current. A node of the first
// release returns only listings in force, and not their tokens.
func (e *ownException) hasCurrentListing(answer *apiv1.CheckResponse, asked *risk.Asked, subject int32) bool {
	if answer.OtherInstitution.OnError == "" {
		return slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool {
			id, err := risk.ParseItemID(r.Listing)
			return err == nil && r.Subject == subject && r.Reporter == e.reporter && e.covers(id.Leaf, r.ReportedAtMs)
		})
	}
	return slices.ContainsFunc(answer.OtherInstitution.Standing, func(l *apiv1.StandingListing) bool {
		return string(l.Token) == string(asked.Token[:]) && l.Reporter == e.reporter && e.covers(l.ReportedAtLeaf, l.ReportedAtMs)
	})
}

// covers reports whether a listing is so old that the exception covers it. Package check has the
// same rule.
func (e *ownException) covers(leaf uint64, reportedAt int64) bool {
	if e.leaf == 0 {
		return reportedAt <= e.changedMs+coverMillis
	}
	return leaf <= e.leaf
}

// hasHardListing reports whether the listing of an authority can deny a check of the subject. No
// exception replaces such a listing.
func hasHardListing(answer *apiv1.CheckResponse, subject int32) bool {
	return slices.ContainsFunc(answer.Weights, func(w *apiv1.Weight) bool {
		return w.Subject == subject && w.Authority && w.AtMost == risk.Deny.String()
	})
}

// replaceListings removes the effect of the listings of some subjects from an answer. The advice of
// a listing itself can be removed in any case. Its effect on the rules can be removed only if no
// other subject is listed, because the answer contains the results of the rules only for a check
// without any listing. If another subject is listed, the results of the rules stay, so the advice
// may be stricter than the advice of an own node.
func replaceListings(answer *apiv1.CheckResponse, subjects []int32) error {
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
	advice := risk.Allow
	for _, r := range answer.Reasons {
		reasonAdvice, err := risk.ParseAdvice(r.Advice)
		if err != nil {
			return err
		}
		advice = max(advice, reasonAdvice)
	}
	answer.Advice = advice.String()
	return nil
}

// isRuleReason reports whether a reason comes from a rule, and not from a listing, the question or the node itself.
func isRuleReason(r *apiv1.Reason) bool {
	switch r.Rule {
	case "", risk.ReasonStale, risk.ReasonDamage, risk.ReasonProtected, risk.ReasonOverride, risk.ReasonInput:
		return false
	default:
		return true
	}
}
