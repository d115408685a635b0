package release

import (
	"cmp"
	"errors"
	"fmt"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	complaintpages "github.com/risknet/risknet/console/internal/complaints"
	"github.com/risknet/risknet/console/internal/listings"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// releaseView shows what stopped a payment, and what the user can do about each cause.
type releaseView struct {
	ID, Transaction, Amount string
	Parties                 []partyView
	Obstacles, OtherReasons []causeView
	Warning                 string
	Steps                   []string // empty if there is nothing to submit
	NeedsComplaint          bool
	Ground                  web.Field
	Digest                  string
	IsDone, IsUnlisted      bool
	NeedsOutcome            bool
	MayBeOutage             bool
	Receipts                []web.Option // each receipt with its listing
	Error                   *web.ErrorView
}

type partyView struct {
	Who                 web.SubjectLink
	Listings            []listingView
	AllowedUntil, Until string // the expiry of the current exception, and of the new one
}

type listingView struct {
	*usecase.ReleasedListing
	RiskType, ReporterName, Text, URL string
}

// causeView is a cause that the release does not remove, with a link to the page that can.
type causeView struct{ Advice, Text, Remedy, URL, LinkText string }

func (h *Handlers) releasePage(pc *web.Page) error { return h.showRelease(pc, nil) }

func (h *Handlers) showRelease(pc *web.Page, formErr error) error {
	decision, err := h.payments.DecisionFromURL(pc)
	if err != nil {
		return err
	}
	page := &releaseView{
		ID:           decision.Id,
		Transaction:  decision.Payment.GetTransactionId(),
		Amount:       payments.PaymentAmount(pc.Locale, decision),
		OtherReasons: describeOtherReasons(pc.Locale, decision),
		Warning:      hidingWarning(pc.Locale),
		Ground:       complaintpages.GroundField(pc.Locale),
		NeedsOutcome: usecase.MayBeFalsePositive(decision) && decision.LastFinding() == nil,
		Receipts:     h.receipts(decision.Id),
	}
	page.Ground.Value = cmp.Or(pc.PostForm.Get("ground"), risk.WrongFacts.String())
	plan, err := h.plan(pc, decision)
	if err == nil {
		err = h.addPlan(pc, page, plan)
	}
	err = cmp.Or(formErr, err)
	page.Error = pc.ExplainError(err)
	_, page.MayBeOutage = errors.AsType[*client.CallError](err)
	return pc.Render(web.StatusOf(formErr), "release.html", "Release a false positive", "decisions/"+decision.Id+"/release", page)
}

func (h *Handlers) receipts(decisionID string) (receipts []web.Option) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, complaint := range h.filed[decisionID] {
		receipts = append(receipts, web.Option{Text: complaint.Listing.String(), Value: complaints.ReceiptText(complaint.Receipt)})
	}
	return receipts
}

func (h *Handlers) addPlan(pc *web.Page, page *releaseView, plan *usecase.ReleasePlan) error {
	names, err := h.LoadNames(pc)
	if err != nil {
		return err
	}
	page.Digest, page.IsDone = plan.Digest(), plan.IsDone()
	page.IsUnlisted = len(plan.Parties) == 0 && len(plan.Obstacles) == 0
	page.NeedsComplaint = len(plan.Undisputed()) > 0
	if plan.Err() == nil && !page.IsDone {
		page.Steps = describeSteps(pc.Locale, plan)
	}
	for _, party := range plan.Parties {
		view := partyView{Who: pc.LinkSubject(party.Subject.Kind, party.Subject.Tokens...), AllowedUntil: web.FormatTime(party.AllowedUntilMS)}
		if plan.Err() == nil && party.NeedsException() {
			view.Until = web.FormatTime(party.UntilMS)
		}
		for _, l := range party.Listings {
			view.Listings = append(view.Listings, listingView{
				ReleasedListing: l,
				RiskType:        pc.RiskTypeName(l.Code),
				ReporterName:    names.DisplayName(l.Reporter),
				Text:            cmp.Or(pc.Localize(l.Note, l.NoteZh), payments.DescribeList(pc.Locale, l.List, l.Level)),
				URL:             listings.ListingURL(l.Listing),
			})
		}
		page.Parties = append(page.Parties, view)
	}
	for _, obstacle := range plan.Obstacles {
		page.Obstacles = append(page.Obstacles, describeObstacle(pc.Locale, obstacle))
	}
	return nil
}

func describeObstacle(l web.Locale, obstacle usecase.ReleaseObstacle) causeView {
	view := causeView{Text: l.WarningLines(usecase.Warnings{obstacle.Warning})[0]}
	if obstacle.Listing != nil {
		view.URL, view.LinkText = listings.ListingURL(obstacle.Listing), l.Translate("{release}Open the listing")
	} else {
		view.URL, view.LinkText = "exceptions", l.Translate("{release}Open the exceptions")
	}
	return view
}

func describeOtherReasons(l web.Locale, decision *apiv1.Decision) (views []causeView) {
	for _, r := range (usecase.Release{Decision: decision}).OtherReasons() {
		view := causeView{Advice: r.Advice, Text: l.ReasonText(r.Text, r.TextZh), LinkText: r.Rule}
		switch usecase.StopSourceOf(r) {
		case usecase.StoppedByOwnRule:
			view.Remedy = l.Translate("This is your own rule, and it still runs after a release. Change it, or exempt the customer with a named list.")
			view.URL = "own-rules"
		case usecase.StoppedByOwnAdvice:
			view.Remedy = l.Translate("This is your own exception or list. A release does not change it.")
			view.URL, view.LinkText = "exceptions", l.Translate("{release}Open the exceptions")
		case usecase.StoppedByNetworkRule:
			view.Remedy = l.Translate("If this network rule matched because of a listing, a release resolves it too. Otherwise, ask the hub to change it.")
			view.URL = fmt.Sprintf("rules?version=%d", decision.Answer.RulesVersion)
		case usecase.StoppedByFault: // the reason's text names the fault
		}
		views = append(views, view)
	}
	return views
}

func describeSteps(l web.Locale, plan *usecase.ReleasePlan) []string {
	steps := []string{l.Translate("The payment is recorded as confirmed good.")}
	if len(plan.Undisputed()) > 0 {
		steps = append(steps, l.Translate("A complaint is filed about each listing that has none. If one is refused, no exception is added."))
	}
	return append(steps, l.Translate("An exception hides the listings at your institution until the complaint's deadline. A longer exception is kept."))
}

func hidingWarning(l web.Locale) string {
	return l.Translate("One good payment does not prove a listing wrong. The exception applies to all payments of these parties, until a listing is upheld or new evidence arrives.")
}
