package listings

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/desk/team"
	"github.com/risknet/risknet/internal/desk/trail"
	"github.com/risknet/risknet/risk"
)

func (h *Handlers) planException(pc *web.Page) (*web.Plan, error) {
	exception, err := submittedException(pc)
	if err != nil {
		return nil, err
	}
	if err := validateExceptionEnd(pc, exception.Until); err != nil {
		return nil, err
	}
	plan := &web.Plan{Fields: []string{"kind", "advice", "until"}, Notes: []string{"comment"}}
	if plan.Subject, err = pc.TypedSubject(exception.Kind.String(), exception.Value); err != nil {
		return nil, err
	}
	plan.Add(pc.Translate("Advice at your own nodes"), pc.TermLabel(exception.Advice.String()))
	plan.Add(pc.Translate("Until the end of"), pc.PostForm.Get("until"))
	plan.Add(pc.Translate("Why"), exception.Comment)
	plan.Lines = []string{pc.Translate("With an exception, your own nodes give the advice that you choose for this identifier, whether it is listed or not. Other institutions do not see the exception.")}
	existing, _, err := h.Node.OverridesWithoutListing(pc.Context(), MaxExceptionsToRead)
	for _, other := range existing {
		if isAbout(other, plan.Subject) {
			plan.Add(pc.Translate("The exception until now"), describeException(pc.Locale, other))
		}
	}
	return plan, err
}

// validateExceptionEnd tells the proposer what the node would tell the approver.
func validateExceptionEnd(pc *web.Page, until time.Time) error {
	if left := until.Sub(pc.Now()).Milliseconds(); left <= 0 || left > risk.RetentionMillis {
		return web.Errorf("until: must be within the next 180 days; choose another day")
	}
	return nil
}

func isAbout(exception *apiv1.Override, subject *apiv1.Subject) bool {
	return slices.ContainsFunc(exception.Tokens, func(a *apiv1.AskedListing) bool {
		return slices.ContainsFunc(subject.Tokens, func(b *apiv1.AskedToken) bool { return bytes.Equal(a.Token, b.Token) })
	})
}

func describeException(l web.Locale, e *apiv1.Override) string {
	return l.Translate("%s until %s: %s", l.TermLabel(e.Advice), web.FormatTime(e.ExpiresAtMs), e.Comment)
}

// planOfException begins a plan about the exception in the URL.
func (h *Handlers) planOfException(pc *web.Page) (*web.Plan, *apiv1.Override, error) {
	exception, err := h.exceptionFromURL(pc)
	if err != nil {
		return nil, nil, err
	}
	plan := &web.Plan{}
	plan.Add(pc.Translate("The exception until now"), describeException(pc.Locale, exception))
	plan.Subject, err = web.ParseSubject(exceptionSubject(exception))
	return plan, exception, err
}

func (h *Handlers) planExceptionExtension(pc *web.Page) (*web.Plan, error) {
	plan, exception, err := h.planOfException(pc)
	if err != nil {
		return nil, err
	}
	until, err := laterEndOf(pc, exception)
	if err != nil {
		return nil, err
	}
	plan.Fields = []string{"until"}
	plan.Add(pc.Translate("Until the end of"), pc.PostForm.Get("until"))
	return plan, validateExceptionEnd(pc, until)
}

func (h *Handlers) planExceptionEnd(pc *web.Page) (*web.Plan, error) {
	plan, _, err := h.planOfException(pc)
	if err != nil {
		return nil, err
	}
	plan.Lines = []string{pc.Translate("Without the exception, the nodes of your institution use the listings for this subject again, as they do for all others.")}
	return plan, nil
}

// planOfListing begins a plan about the listing in the URL.
func (h *Handlers) planOfListing(pc *web.Page) (*web.Plan, *apiv1.Listing, error) {
	listing, err := h.listingFromURL(pc)
	if err != nil {
		return nil, nil, err
	}
	if !h.isOursAndCurrent(listing) {
		return nil, nil, web.Errorf("listing: has ended, or is another institution's; choose one of your current listings")
	}
	plan := &web.Plan{}
	plan.Add(pc.Translate("Listing"), listing.Id+" · "+pc.RiskTypeName(listing.Code))
	plan.Add(pc.Translate("Number of the case"), listing.Reference)
	plan.Add(pc.Translate("Other identifiers of the same case"), OtherIdentifiers(pc.Locale, listing))
	plan.Subject, err = web.ParseSubject(listingSubject(listing))
	return plan, listing, err
}

func (h *Handlers) isOursAndCurrent(listing *apiv1.Listing) bool {
	return listing.Reporter == h.Node.Profile().Reporter && !ListingHasEnded(listing)
}

// unsent is a [client.Sender] that lets a command be built, and so validated.
type unsent struct{}

func (unsent) Do(context.Context, risk.Params, []risk.Item, []risk.Body) (*apiv1.Receipt, error) {
	return &apiv1.Receipt{}, nil
}

func (h *Handlers) planExtension(pc *web.Page) (*web.Plan, error) {
	plan, listing, err := h.planOfListing(pc)
	if err != nil {
		return nil, err
	}
	until, err := web.EndOfDay(pc.PostForm.Get("until"))
	if err != nil {
		return nil, err
	}
	plan.Fields = []string{"until"}
	plan.Add(pc.Translate("Listed until the end of"), pc.PostForm.Get("until"))
	_, err = client.Extend(pc.Context(), unsent{}, listing, until)
	return plan, err
}

func (h *Handlers) planLift(pc *web.Page) (*web.Plan, error) {
	plan, _, err := h.planOfListing(pc)
	if err != nil {
		return nil, err
	}
	reasons := liftReasons(pc.Locale)
	chosen := slices.IndexFunc(reasons, func(o web.Option) bool { return o.Value == pc.PostForm.Get("reason") })
	if chosen < 0 {
		return nil, web.Errorf("reason: is missing; choose one")
	}
	plan.Fields, plan.Notes = []string{"reason"}, []string{"note"}
	plan.Add(pc.Translate("The reason"), reasons[chosen].Text)
	plan.Add(pc.Translate("Note"), pc.PostForm.Get("note"))
	plan.Lines = []string{pc.Translate("The listing ends at all institutions.")}
	return plan, nil
}

// planReport lets one person report one subject. A report that makes an exception needs two, and so does
// one about a subject that we list already, because it could weaken that listing.
func (h *Handlers) planReport(pc *web.Page) (*web.Plan, error) {
	r, err := h.triedReport(pc)
	if err != nil {
		return nil, err
	}
	if _, isSent := r.newestTask(); isSent {
		return nil, nil // the button was pressed twice
	}
	tried, plan := r.dryRun.Result.(*importResult), &web.Plan{}
	if r.file == nil {
		if plan.Subject, err = pc.TypedSubject(r.values.Get("kind"), r.values.Get("value")); err != nil {
			return nil, err
		}
		found, err := h.Node.ListingsOf(pc.Context(), plan.Subject.Kind, plan.Subject.Tokens)
		isPlain := tried.Read == 1 && r.values.Get("here") == "" && !slices.ContainsFunc(found, h.isOursAndCurrent)
		if err != nil || isPlain && pc.Proposal == nil {
			return nil, err
		}
	} else {
		plan.Add(pc.Translate("{field}A file"), r.file.Name)
	}
	describeImport(pc.Locale, plan, tried)
	describeReportForm(pc, plan, r)
	if pc.Proposal == nil {
		plan.Upload, err = r.copyForProposal()
		return plan, err
	}
	network, err := h.Node.Network(pc.Context())
	plan.IfInterrupted = trail.Details{"range": fmt.Sprint(network.GetHead().GetSize(), "-")}
	return plan, err
}

func describeImport(l web.Locale, plan *web.Plan, tried *importResult) {
	plan.Add(l.Translate("Lines read"), strconv.Itoa(tried.Read))
	plan.Add(l.Translate("Would be listed"), strconv.Itoa(tried.Accepted))
	plan.Add(l.Translate("Left out because of errors"), strconv.Itoa(tried.Rejected))
	plan.Lines = importNotes(l, tried)
}

func describeReportForm(pc *web.Page, plan *web.Plan, r *report) {
	mainFields, otherFields := reportForm(pc.Locale, r.triedAt)
	columns := r.dryRun.Result.(*importResult).Columns
	for _, field := range slices.Concat(mainFields, otherFields) {
		text := pc.ValueText(field, r.values.Get(field.Name))
		if slices.ContainsFunc(columns, func(c client.Column) bool { return c.Field == field.Name }) {
			text = strings.TrimSpace(text + " " + pc.Translate("(unless the file says otherwise)"))
		}
		plan.Add(pc.Translate(field.Label), text)
	}
}

// copyForProposal copies the file too, because the session closes its own when it has too many.
func (r *report) copyForProposal() (upload *team.Upload, err error) {
	proposed := &report{submittedReport: r.submittedReport, dryRun: r.dryRun, triedAt: r.triedAt}
	upload = &team.Upload{Form: r.values, Prepared: proposed}
	if r.file != nil {
		proposed.file, err = newUpload(r.file.Name, r.file.open())
		upload.Name, upload.Open = r.file.Name, proposed.file.open
	}
	return upload, err
}

func importDetails(result any) trail.Details {
	r := result.(*importResult)
	return trail.Details{
		"listed": strconv.Itoa(r.Accepted), "unchanged": strconv.Itoa(r.Unchanged), "changed": strconv.Itoa(r.Changed()),
		"rejected": strconv.Itoa(r.Rejected), "range": r.LedgerRange(),
	}
}

func (h *Handlers) planInspections(pc *web.Page) (plan *web.Plan, err error) {
	page := submittedInspection(pc)
	plan = &web.Plan{Upload: pc.WholeForm()}
	if len(pc.File.Content) > 0 {
		plan.Add(pc.Translate("{field}A file"), pc.File.Name)
		err = pc.CountUpload()
	} else if page.Merchant != "" {
		plan.Add(pc.Translate("Result"), pc.TermLabel(page.Result))
		plan.Add(pc.Translate("Next inspection, if the merchant failed"), page.Next)
		plan.Subject, err = pc.TypedSubject(risk.KindMerchant.String(), page.Merchant)
	}
	plan.Add(pc.Translate("Note"), page.Note)
	if err == nil {
		err = h.importInspections(pc, page, true)
	}
	if err != nil {
		return nil, err
	}
	if tried := page.Imported; tried.Rejected > 0 && tried.Rejected == tried.Read {
		return nil, errors.New(pc.RejectReason(&tried.Rejects[0]))
	}
	describeImport(pc.Locale, plan, page.Imported)
	return plan, nil
}
