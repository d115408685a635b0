package payments

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// addState sets what has become of a payment since its decision, and removes the buttons for steps that are done.
func (h *Handlers) addState(pc *web.Page, page *paymentView, decision *apiv1.Decision, p *stored.Payment) error {
	last := p.Last().Source
	result := cmp.Or(p.Finding().Result, p.Dispute(), p.Authorization())
	var now *apiv1.CheckResponse
	if usecase.MayBeFalsePositive(decision) && !p.IsFraud() {
		now = pc.LookUp(repeatedCheck(decision))
	}
	switch {
	case result != outcome.None:
		page.State = &web.Verdict{Badge: pc.TermLabel(result.String()), Tone: outcomeTones[result.String()]}
		page.State.Text = pc.Translate("Recorded outcome: %s.", page.State.Badge)
	case last.Answer.GetAdvice() != decision.Answer.GetAdvice():
		page.State = &web.Verdict{Advice: last.Answer.GetAdvice(), Text: pc.Translate("This advice comes from the payment's latest check.")}
	}
	isVerified := slices.ContainsFunc(stored.Decisions(p.Checks), func(d *apiv1.Decision) bool { return hasVerification(d.Answer) })
	if !isVerified && hasVerification(now) { // a node does not store when the payer was verified
		isVerified = true
		verified := pc.Translate("The payer was verified.")
		page.Events = append(page.Events, web.TimelineEvent{Tone: "good", Text: verified})
		page.State = cmp.Or(page.State, &web.Verdict{Badge: pc.Translate("{payment}verified"), Tone: "good", Text: verified})
	}
	if page.State != nil {
		page.State.Label = pc.Translate("Current state")
	}
	page.CanVerify = page.Answer.CanRecordIdentityCheck() && !isVerified && !p.IsFraud() && p.Authorization() != outcome.Approved
	page.CanRelease = page.CanRelease && !p.IsFraud()
	if now != nil && page.State != nil {
		page.State.Explanation = pc.Translate("A check now advises: %s.", pc.TermLabel(now.Advice))
	}
	if result != outcome.ConfirmedGood || !usecase.MayBeFalsePositive(decision) {
		return nil
	}
	return h.addRelease(pc, page, decision, now)
}

// addRelease adds the release of a payment that is confirmed good. now shows whether its exception still applies.
// It is nil if the node was too slow.
func (h *Handlers) addRelease(pc *web.Page, page *paymentView, decision *apiv1.Decision, now *apiv1.CheckResponse) error {
	isException := func(r *apiv1.Reason) bool { return r.Rule == risk.ReasonOverride && r.Advice == risk.Allow.String() }
	if now != nil && !slices.ContainsFunc(now.Reasons, isException) {
		return nil
	}
	exceptions, _, err := h.Node.OverridesWithoutListing(pc.Context(), usecase.MaxExceptionsToRead)
	for _, e := range exceptions {
		released := &apiv1.Subject{Kind: e.Kind}
		for _, t := range e.Tokens {
			released.Tokens = append(released.Tokens, &apiv1.AskedToken{Epoch: t.Epoch, Token: t.Token})
		}
		isParty := slices.ContainsFunc(decision.Subjects, func(s *apiv1.Subject) bool { return activity.AreSame(released, s) })
		if !isParty || e.Advice != risk.Allow.String() {
			continue
		}
		text := pc.Translate("Released as a false positive until %s.", web.FormatTime(e.ExpiresAtMs))
		event := web.TimelineEvent{AtMS: e.Origin.GetAtMs(), Tone: "good", Text: text, Actor: e.Origin.GetPerson()}
		page.Events = append(page.Events, event)
		page.State.Badge, page.State.Text = pc.Translate("{payment}released"), text
		advice, _ := risk.ParseAdvice(now.GetAdvice())
		page.CanRelease = page.CanRelease && payment.Stops(advice)
		break
	}
	return err
}

// repeatedCheck returns the request that led to a decision, as if it were sent now.
func repeatedCheck(d *apiv1.Decision) *apiv1.CheckRequest {
	request := &apiv1.CheckRequest{Payment: proto.CloneOf(d.Payment), Subjects: d.Subjects, Facts: map[string]*structpb.Value{}}
	if request.Payment != nil {
		request.Payment.TimeMs = 0
	}
	for name, value := range d.OwnFacts {
		if value != "" {
			request.Facts[name] = structpb.NewStringValue(value)
		}
	}
	return request
}

func hasVerification(answer *apiv1.CheckResponse) bool {
	return slices.ContainsFunc(answer.GetReasons(), func(r *apiv1.Reason) bool { return r.Rule == risk.ReasonIdentity })
}

var outcomeTones = map[string]string{"confirmed_fraud": "bad", "charged_back": "bad", "confirmed_good": "good", "approved": "good"}
