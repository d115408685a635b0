package serving

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

// reply is a reusable answer. It embeds buffers for some fields to save allocations.
type reply struct {
	message         apiv1.CheckResponse
	root, rulesHash risk.Hash
	id              decisions.IDText
}

// fill copies a verdict into the answer. A caller from another institution gets one reason per
// listing; see reasonMessages.
func (r *reply) fill(v *risk.Verdict, isForeignCaller bool) {
	m := &r.message
	m.Reset()
	r.root, r.rulesHash = v.Head.Root, v.RulesHash
	m.Advice, m.Listed, m.Reporters = v.Advice.String(), v.Listed, uint32(v.Reporters)
	m.RulesVersion, m.Size, m.Root = v.RulesVersion, v.Head.Size, r.root[:]
	m.AgeMs, m.Stale = v.AgeMillis, v.Stale
	if v.RulesVersion != 0 {
		m.RulesHash = r.rulesHash[:]
	}
	if v.Settlement != 0 {
		m.Settlement, m.SettlementUntilMs = v.Settlement.String(), v.SettlementUntil
	}
	if v.OwnRules != "" {
		m.OwnRules, m.NetworkAdvice = v.OwnRules, v.NetworkAdvice.String()
	}
	m.LimitAmount = amountMessage(v.Limit)
	if v.WarnsOfScam {
		m.PayerWarning, m.PayerWarningZh = duty.ScamWarning, duty.ScamWarningZH
	} else if v.WarnsPayer {
		m.PayerWarning, m.PayerWarningZh = risk.PayerWarning, risk.PayerWarningZH
	}
	if len(v.Shadow) > 0 {
		m.Shadow = append([]string(nil), v.Shadow...)
	}
	for i := range v.Weights {
		m.Weights = append(m.Weights, weightMessage(&v.Weights[i]))
	}
	m.Reasons = reasonMessages(v.Reasons, isForeignCaller)
}

// foreignMessage returns the extra details for a caller from another institution. With them, the
// caller can apply its own overrides. institution is the institution that runs this node.
func foreignMessage(institution string, f *check.ForeignDetails) *apiv1.OtherInstitution {
	m := &apiv1.OtherInstitution{Name: institution, OnError: f.OnError.String()}
	for i := range f.Unlisted { // the reasons that would apply if no subject were listed
		m.Unlisted = append(m.Unlisted, reasonMessage(&f.Unlisted[i], true))
	}
	for _, listing := range f.Standing { // Standing holds the subjects' current listings
		m.Standing = append(m.Standing, &apiv1.StandingListing{Token: listing.Token[:], Reporter: listing.Reporter.String(), ReportedAtMs: listing.ReportedAt, ReportedAtLeaf: listing.Leaf})
	}
	return m
}

func weightMessage(w *risk.SubjectWeight) *apiv1.Weight {
	return &apiv1.Weight{Subject: int32(w.Subject), Confidence: uint32(w.Confidence), Origins: uint32(w.Origins),
		Authority: w.Authority, AtMost: w.AtMost.String(), ReviewDue: w.ReviewDue, Policy: w.Policy, Text: w.String(), NameOnly: w.Named,
		WarnsPayer: w.Prepayments.WarnsPayer, DelaysSettlement: w.Prepayments.Delays, SettlementUntilMs: w.Prepayments.Until, Witnesses: uint32(w.Witnesses)}
}

func reasonMessage(r *risk.Reason, isForeign bool) *apiv1.Reason {
	m := &apiv1.Reason{
		Rule: r.Rule, Code: uint32(r.Code), Level: uint32(r.Level),
		// Exit holds the instructions for appealing against a listing.
		Text: r.Text, TextZh: r.TextZH, Exit: wire.AppealInstructions(r.Exit), Subject: int32(r.Subject),
		ExpiresAtMs: r.Expires, OfPayer: isForeign && r.AppliesToPayer,
		Own: r.IsOwn, LimitAmount: amountMessage(r.Limit), PublicText: r.PublicText, PublicTextZh: r.PublicTextZH,
	}
	setAdvice(m, r)
	if r.Rule == "" {
		m.Listing, m.List, m.Role = r.Listing.String(), r.List.String(), r.Part.String()
		m.Reporter, m.ReportedAtMs, m.State = r.Reporter.String(), r.ReportedAt, r.State.String()
		m.Taken = wire.CountsByMeasure(&r.Taken) // how often institutions acted on the listing, by type of action
		m.Witnesses = uint32(r.Witnesses)
	}
	return m
}

// setAdvice copies a reason's advice. A satisfied reason says allow, so that the caller does not verify the payer again.
func setAdvice(m *apiv1.Reason, r *risk.Reason) {
	m.Advice, m.Satisfied = r.Advice.String(), r.IsSatisfied
	if r.IsSatisfied {
		m.Advice = risk.Allow.String()
	}
}

func amountMessage(limit risk.AmountLimit) *int64 {
	if !limit.IsSet {
		return nil
	}
	return new(limit.Amount)
}
