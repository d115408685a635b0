package listings

import (
	"bytes"
	"slices"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// AdviceNow is how each page about a subject begins.
type AdviceNow struct {
	web.Verdict
	IsFromListings bool            // and not from an exception or a rule
	HasOwnAdvice   bool            // an exception or a private list names the subject
	Escrows        []*apiv1.Escrow // that have not ended
	Error          *web.ErrorView
}

// ReadAdviceNow never guesses: without the node's answer, it says that the advice is not known. listings are all
// listings of the subject. If nothing affects payments, the verdict describes those that concern only onboarding.
func (h *Handlers) ReadAdviceNow(pc *web.Page, subject *apiv1.Subject, listings []*apiv1.Listing) AdviceNow {
	now := AdviceNow{Verdict: web.Verdict{Badge: "?", Text: pc.Translate("Your node cannot determine the current advice.")}}
	isAllowed := false
	if preview, err := h.previewAdvice(pc, withScopes(subject, listings)); err != nil {
		now.Explanation = pc.ExplainError(err).Text
	} else {
		now.Verdict = describePreview(pc, subject.Kind, preview)
		hasOtherCause := slices.ContainsFunc(preview.Reasons, func(r *apiv1.Reason) bool { return r.Rule != "" })
		now.IsFromListings = len(preview.Reasons) > 0 && !hasOtherCause
		now.HasOwnAdvice = slices.ContainsFunc(preview.Reasons, func(r *apiv1.Reason) bool { return r.Rule == risk.ReasonOverride })
		isAllowed = preview.Advice == risk.Allow.String() && preview.Settlement == ""
	}
	if found := web.OnboardingListings(listings); len(found) > 0 && isAllowed && !now.HasOwnAdvice {
		now.Verdict, now.IsFromListings = pc.OnboardingVerdict(found), false
	} else if len(found) > 0 {
		now.Notices = append(now.Notices, pc.OnboardingVerdict(found).Text)
	}
	for _, listing := range listings {
		if web.StartsLater(listing) {
			now.Notices = append(now.Notices, pc.Translate("Listing %s comes into force on %s.", listing.Id, web.FormatTime(listing.EffectiveMs)))
		}
	}
	if subject.Kind != risk.KindMerchant.String() || h.Role == web.RoleAuditor {
		return now
	}
	escrows, err := h.Node.Escrows(pc.Context(), "")
	if err != nil {
		now.Error = pc.ExplainError(err)
	}
	for _, escrow := range escrows {
		isSame := func(t *apiv1.AskedToken) bool { return bytes.Equal(t.Token, escrow.Token.GetToken()) }
		if escrow.EndedAtMs == 0 && slices.ContainsFunc(subject.Tokens, isSame) {
			now.Escrows = append(now.Escrows, escrow)
		}
	}
	return now
}

// unlistedScopes are valid for the kinds that need a scope. Without a listing it does not matter which.
var unlistedScopes = map[string]*apiv1.Scope{
	risk.KindIP.String():     {Family: uint32(risk.FamilyIPv4), Length: 32},
	risk.KindDomain.String(): {Family: uint32(risk.FamilyDomain), Length: 2},
}

// withScopes takes the scope of an address or domain from its listings, because a page's URL has none.
func withScopes(subject *apiv1.Subject, listings []*apiv1.Listing) *apiv1.Subject {
	if unlistedScopes[subject.Kind] == nil {
		return subject
	}
	scoped := proto.CloneOf(subject)
	for _, token := range scoped.Tokens {
		token.Scope = unlistedScopes[subject.Kind]
		for _, listing := range listings {
			if bytes.Equal(listing.Token, token.Token) {
				token.Scope = listing.Scope
			}
		}
	}
	return scoped
}

// previewAdvice returns the advice from listings, exceptions and private lists, unless a rule makes a check stricter.
// A subject that can pay is checked as the payer, and any other as the payee.
func (h *Handlers) previewAdvice(pc *web.Page, subject *apiv1.Subject) (*apiv1.PreviewAdviceResponse, error) {
	preview, err := h.Node.PreviewAdvice(pc.Context(), subject)
	if err != nil {
		return nil, err
	}
	party := &apiv1.Subject{Role: risk.RolePayee.String(), Kind: subject.Kind, Tokens: subject.Tokens}
	if kind, _ := risk.ParseKind(subject.Kind); payment.IdentifiesPayer(kind) || kind == risk.KindDevice || kind == risk.KindIP {
		party.Role = risk.RolePayer.String()
	}
	answer := pc.LookUp(&apiv1.CheckRequest{Subjects: []*apiv1.Subject{party}})
	previewed, _ := risk.ParseAdvice(preview.Advice)
	checked, _ := risk.ParseAdvice(answer.GetAdvice())
	isDecidingRule := func(r *apiv1.Reason) bool {
		return r.Rule != "" && r.Advice == answer.Advice && usecase.StopSourceOf(r) != usecase.StoppedByFault
	}
	if i := slices.IndexFunc(answer.GetReasons(), isDecidingRule); i >= 0 && checked > previewed {
		preview.Advice = answer.Advice
		preview.Reasons = slices.Insert(preview.Reasons, 0, answer.Reasons[i])
	}
	return preview, nil
}

func describePreview(pc *web.Page, kind string, preview *apiv1.PreviewAdviceResponse) web.Verdict {
	verdict := web.Verdict{Advice: preview.Advice, Text: causeOf(pc, preview)}
	if preview.Settlement != "" && preview.Settlement != preview.Advice {
		verdict.Explanation = pc.Translate("Settlement advice: %s.", pc.TermLabel(preview.Settlement))
	}
	verdict.Explanation = pc.JoinSentences(verdict.Explanation, pc.Translate("Rules can make the advice for a payment stricter."))
	if slices.Contains([]string{"ip", "domain", "url", "email"}, kind) {
		verdict.Explanation = pc.JoinSentences(verdict.Explanation, pc.Translate("This page does not look up IP ranges or parent domains. To include them, run a payment check."))
	}
	return verdict
}

func causeOf(pc *web.Page, preview *apiv1.PreviewAdviceResponse) string {
	for _, reason := range preview.Reasons {
		if reason.Rule == "" || reason.Advice != preview.Advice {
			continue
		}
		return payments.ReasonSentence(pc.Locale, reason.Rule, pc.Localize(reason.Text, reason.TextZh), reason.ExpiresAtMs)
	}
	if len(preview.Reasons) == 0 {
		return pc.Translate("No listing currently affects payments that involve this subject.")
	}
	return pc.Translate("This advice is based on the subject's current listings, and reflects the number and weight of independent reports.")
}
