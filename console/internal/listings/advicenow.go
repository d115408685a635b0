package listings

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// AdviceNow is how each page about a subject begins.
type AdviceNow struct {
	web.Verdict
	IsFromListings bool            // and not from an exception
	Escrows        []*apiv1.Escrow // that have not ended
	Error          *web.ErrorView
}

// ReadAdviceNow never guesses: without the node's answer, it says that the advice is not known. If nothing
// affects payments, the verdict describes those of the subject's listings that concern only onboarding.
func (h *Handlers) ReadAdviceNow(pc *web.Page, subject *apiv1.Subject, listings ...*apiv1.Listing) AdviceNow {
	now := AdviceNow{Verdict: web.Verdict{Badge: "?", Text: pc.Translate("Your node cannot determine the current advice.")}}
	if preview, err := h.previewAdvice(pc, subject); err != nil {
		now.Explanation = pc.ExplainError(err).Text
	} else {
		now.Verdict = describePreview(pc, subject.Kind, preview)
		hasOtherCause := slices.ContainsFunc(preview.Reasons, func(r *apiv1.Reason) bool { return r.Rule != "" })
		now.IsFromListings = len(preview.Reasons) > 0 && !hasOtherCause
		if found := web.OnboardingListings(listings); len(found) > 0 && preview.Advice == risk.Allow.String() && preview.Settlement == "" {
			now.Verdict, now.IsFromListings = pc.OnboardingVerdict(found), false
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

// previewAdvice takes the scope of an address or domain from its listings, because a page's URL has none.
func (h *Handlers) previewAdvice(pc *web.Page, subject *apiv1.Subject) (*apiv1.PreviewAdviceResponse, error) {
	if unlistedScopes[subject.Kind] == nil {
		return h.Node.PreviewAdvice(pc.Context(), subject)
	}
	listings, err := h.Node.ListingsOf(pc.Context(), subject.Kind, subject.Tokens)
	if err != nil {
		return nil, err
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
	return h.Node.PreviewAdvice(pc.Context(), scoped)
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
		text := reason.Text
		if pc.Chinese {
			text = cmp.Or(reason.TextZh, text)
		}
		if reason.Rule != risk.ReasonOverride {
			return text
		}
		return pc.Translate("Your institution has set this advice until %s: %s", pc.FormatDay(time.UnixMilli(reason.ExpiresAtMs), pc.Now()), text)
	}
	if len(preview.Reasons) == 0 {
		return pc.Translate("No listing currently affects payments that involve this subject.")
	}
	return pc.Translate("This advice is based on the subject's current listings, and reflects the number and weight of independent reports.")
}
