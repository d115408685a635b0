package listings

import (
	"cmp"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
)

func (h *Handlers) planException(pc *web.Page) (*web.Plan, error) {
	exception, err := h.readException(pc)
	if err != nil {
		return nil, err
	}
	plan := &web.Plan{Subject: exception.Subject, Fields: []string{"kind", "advice", "until"}, Notes: []string{"comment"}}
	plan.Add(pc.Translate("Advice at your own nodes"), pc.TermLabel(exception.Advice.String()))
	plan.Add(pc.Translate("Valid through"), cmp.Or(pc.PostForm.Get("until"), exception.Until.Format(time.DateOnly)))
	plan.Add(pc.Translate("Why"), exception.Comment)
	plan.Lines = []string{pc.Translate("With an exception, your own nodes give the advice you choose for this identifier, whether or not it is listed. Other institutions cannot see the exception.")}
	plan.Lines = append(plan.Lines, pc.WarningLines(exception.Warnings)...)
	for _, other := range exception.Replaced {
		plan.Add(pc.Translate("Current exception"), describeException(pc.Locale, other))
	}
	return plan, nil
}

// confirmReplacement asks before an exception replaces one with other advice.
func (h *Handlers) confirmReplacement(pc *web.Page) (*web.Confirmation, error) {
	exception, err := h.readException(pc)
	if err != nil || !exception.NeedsConfirmation {
		return nil, err
	}
	plan, err := h.planException(pc)
	return &web.Confirmation{Plan: plan, Title: "Add an exception", ButtonText: pc.Translate("Replace the exception"), BackURL: "exceptions"}, err
}

// exceptionValues returns what an edit of the exceptions starts from.
func exceptionValues(exceptions ...*apiv1.Override) (values []any) {
	for _, e := range exceptions {
		values = append(values, e.Advice, e.ExpiresAtMs, e.Comment)
	}
	return values
}

// unchangedException returns the exception in the URL, if it is still the one that the user has seen.
func (h *Handlers) unchangedException(pc *web.Page) (*apiv1.Override, error) {
	exception, err := h.exceptionFromURL(pc)
	if err != nil {
		return nil, err
	}
	return exception, pc.VerifyUnchanged(exceptionValues(exception))
}

func describeException(l web.Locale, e *apiv1.Override) string {
	return l.Translate("%s until %s: %s", l.TermLabel(e.Advice), web.FormatTime(e.ExpiresAtMs), e.Comment)
}

// planOfException begins a plan about the exception in the URL.
func (h *Handlers) planOfException(pc *web.Page) (*web.Plan, *apiv1.Override, error) {
	exception, err := h.unchangedException(pc)
	if err != nil {
		return nil, nil, err
	}
	plan := &web.Plan{}
	plan.Add(pc.Translate("Current exception"), describeException(pc.Locale, exception))
	plan.Subject, err = web.ParseSubject(exceptionSubject(exception))
	return plan, exception, err
}

func (h *Handlers) planExceptionExtension(pc *web.Page) (*web.Plan, error) {
	plan, exception, err := h.planOfException(pc)
	if err != nil {
		return nil, err
	}
	if _, err := readExceptionExtension(pc, exception); err != nil {
		return nil, err
	}
	plan.Fields = []string{"until"}
	plan.Add(pc.Translate("Valid through"), pc.PostForm.Get("until"))
	return plan, nil
}

func (h *Handlers) planExceptionEnd(pc *web.Page) (*web.Plan, error) {
	plan, _, err := h.planOfException(pc)
	if err != nil {
		return nil, err
	}
	plan.Lines = []string{pc.Translate("Without the exception, your institution's nodes apply the listings to this subject again, as they do for all others.")}
	return plan, nil
}

// planOfListing begins a plan about a listing.
func planOfListing(pc *web.Page, listing *apiv1.Listing) (plan *web.Plan, err error) {
	plan = &web.Plan{}
	plan.Add(pc.Translate("Listing"), listing.Id+" · "+pc.RiskTypeName(listing.Code))
	plan.Add(pc.Translate("Case number"), listing.Reference)
	plan.Add(pc.Translate("Other identifiers in this case"), OtherIdentifiers(pc.Locale, listing))
	plan.Subject, err = web.ParseSubject(listingSubject(listing))
	return plan, err
}

func (h *Handlers) isOursAndCurrent(listing *apiv1.Listing) bool {
	return listing.Reporter == h.Node.Profile().Reporter && !ListingHasEnded(listing)
}

func (h *Handlers) planLift(pc *web.Page) (*web.Plan, error) {
	lift, err := h.readLift(pc)
	if err != nil {
		return nil, err
	}
	plan, err := planOfListing(pc, lift.Listings[0])
	plan.Fields, plan.Notes = []string{"reason"}, []string{"note"}
	plan.Add(pc.Translate("{field}Reason"), liftReasonText(pc.Locale, lift.Reason))
	plan.Add(pc.Translate("Note"), pc.PostForm.Get("note"))
	plan.Lines = []string{pc.Translate("The listing is lifted at all institutions.")}
	plan.Lines = append(plan.Lines, pc.WarningLines(slices.Concat(lift.Warnings, lift.Afterwards))...)
	return plan, err
}
