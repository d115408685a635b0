package listings

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// maxComparedExceptions limits how many exceptions a page compares with the current listings.
const maxComparedExceptions = 200

type exceptionsView struct {
	web.Table[exceptionRow]
	StaleBlockCount  int // exceptions that block a subject no longer listed
	StaleAllowCount  int // exceptions that allow a subject no longer listed
	IneffectiveCount int
	IsTruncated      bool
	IsPartlyCompared bool // some exceptions were not compared with the listings
	AddForm          []web.Field
	Error            *web.ErrorView
}

// exceptionRow is one exception in the list. The subject (a merchant, for example) is identified
// only by keyed hashes called tokens.
type exceptionRow struct {
	Kind, Advice, Comment, ExtendURL, EndURL string
	ExpiresMS                                int64
	// Time of the latest withdrawal if the subject is no longer listed; otherwise 0.
	ClearedMS     int64
	IsIneffective bool // the key used to compute its tokens has been retired
	Origin        *apiv1.OverrideOrigin
	Subject       web.SubjectLink
	Overridden    []ListingRow // its current listings; only in the rows of the page

	override *apiv1.Override
}

// readExceptions returns the exceptions, sorted by [exceptionRow.rank] and then by expiry. It skips
// those created by an import, because they expire with their listings.
func (h *Handlers) readExceptions(pc *web.Page) (rows []exceptionRow, hasMore, isPartial bool, err error) {
	// Skips exceptions created by imports.
	exceptions, hasMore, err := h.Node.OverridesWithoutListing(pc.Context(), usecase.MaxExceptionsToRead)
	if err != nil {
		return nil, false, false, err
	}
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return nil, false, false, err
	}
	for _, exception := range exceptions {
		query := url.Values{"subject": {exceptionSubject(exception)}}
		rows = append(rows, exceptionRow{
			Kind:          pc.SubjectLabel("", exception.Kind),
			Advice:        exception.Advice,
			Comment:       exception.Comment,
			ExpiresMS:     exception.ExpiresAtMs,
			Origin:        exception.Origin,
			override:      exception,
			IsIneffective: client.HasEndedWithEpoch(exception, network.Epochs),
			ExtendURL:     web.URL("exceptions/extend", query),
			EndURL:        web.URL("exceptions/end", query),
		})
	}
	slices.SortStableFunc(rows, func(a, b exceptionRow) int { return cmp.Compare(a.ExpiresMS, b.ExpiresMS) })
	isPartial, err = h.compareWithListings(pc, rows)
	slices.SortStableFunc(rows, func(a, b exceptionRow) int {
		return cmp.Compare(b.rank(), a.rank())
	})
	return rows, hasMore, isPartial, err
}

// rank returns how urgently a row needs attention. Higher ranks are listed first.
func (r *exceptionRow) rank() int {
	switch {
	case r.IsIneffective:
		return 3
	case r.ClearedMS > 0 && r.Advice != risk.Allow.String():
		return 2
	case r.ClearedMS > 0:
		return 1
	}
	return 0
}

// exceptionSubject encodes an exception's subject for use in a URL.
func exceptionSubject(exception *apiv1.Override) string {
	s := &apiv1.Subject{Kind: exception.Kind}
	for _, t := range exception.Tokens {
		s.Tokens = append(s.Tokens, &apiv1.AskedToken{Epoch: t.Epoch, Token: t.Token})
	}
	return web.EncodeSubject(s)
}

// compareWithListings sets ClearedMS in each row whose subject had a listing withdrawn and is no
// longer listed. Such an exception is probably obsolete. isPartial is true if some rows were left
// unchecked because of the row limit or a timeout.
func (h *Handlers) compareWithListings(pc *web.Page, rows []exceptionRow) (isPartial bool, err error) {
	ctx, cancel := context.WithTimeout(pc.Context(), web.SlowDataTimeout)
	defer cancel()
	group, groupContext := errgroup.WithContext(ctx)
	group.SetLimit(8)
	compared := 0
	for i := range rows {
		if rows[i].IsIneffective || rows[i].Advice == risk.Observe.String() {
			continue
		}
		compared++
		if compared > maxComparedExceptions || groupContext.Err() != nil {
			isPartial = true
			break
		}
		group.Go(func() error {
			s, err := web.ParseSubject(exceptionSubject(rows[i].override))
			if err != nil {
				return err
			}
			listings, err := h.Node.ListingsOf(groupContext, s.Kind, s.Tokens)
			if err == nil {
				rows[i].ClearedMS = client.LastWithdrawalTime(listings)
			}
			return err
		})
	}
	err = group.Wait()
	if ctx.Err() != nil && pc.Context().Err() == nil {
		return true, nil
	}
	return isPartial, err
}

func (h *Handlers) exceptionsPage(pc *web.Page) error { return h.showExceptions(pc, nil) }

func (h *Handlers) showExceptions(pc *web.Page, formErr error) error {
	page := &exceptionsView{AddForm: exceptionForm(pc.Locale)}
	for i, prefill := 0, h.SubjectFromURL(pc.URL.Query()); i < len(page.AddForm); i++ { // prefill the subject given in the URL
		page.AddForm[i].Value = cmp.Or(prefill.Get(page.AddForm[i].Name), page.AddForm[i].Value)
	}
	rows, hasMore, isPartial, err := h.readExceptions(pc)
	if err != nil {
		return err
	}
	page.IsTruncated = hasMore
	page.IsPartlyCompared = isPartial
	for _, r := range rows {
		switch {
		case r.IsIneffective:
			page.IneffectiveCount++
		case r.ClearedMS > 0 && r.Advice == risk.Allow.String():
			page.StaleAllowCount++
		case r.ClearedMS > 0:
			page.StaleBlockCount++
		}
	}
	page.Table = web.NewTable(pc, "exceptions", rows)
	page.SelectFromOffset(web.RowsPerPage)
	for i := range page.Rows {
		if err := h.addOverridden(pc, &page.Rows[i]); err != nil {
			return err
		}
	}
	status := http.StatusOK
	if formErr != nil {
		status = web.StatusOf(formErr)
		page.Error = pc.ExplainError(formErr)
		for i := range page.AddForm {
			page.AddForm[i].Value = pc.PostForm.Get(page.AddForm[i].Name)
		}
	}
	return pc.Render(status, "exceptions.html", "Exceptions", web.URL("exceptions", pc.URL.Query()), page)
}

func (h *Handlers) addOverridden(pc *web.Page, row *exceptionRow) error {
	subject, _ := web.ParseSubject(exceptionSubject(row.override))
	if row.IsIneffective || subject == nil { // its tokens lead nowhere
		row.Subject = pc.LinkSubject(row.override.Kind)
		return nil
	}
	row.Subject = pc.LinkSubject(subject.Kind, subject.Tokens...)
	listings, err := h.Node.ListingsOf(pc.Context(), subject.Kind, subject.Tokens)
	for _, listing := range listings {
		if !ListingHasEnded(listing) {
			row.Overridden = append(row.Overridden, h.NewListingRow(pc, listing, nil))
		}
	}
	return err
}

func exceptionForm(l web.Locale) []web.Field {
	return []web.Field{
		{Name: "kind", Label: "Kind", Options: l.KindOptions()[1:], Value: risk.KindMerchant.String()},
		{Name: "value", Label: "Identifier"},
		{Name: "advice", Label: "Advice at your own nodes", Terms: web.AdviceNames()},
		{Name: "until", Label: "Valid through (default: 30 days for allow and observe, otherwise 180)", Type: "date"},
		{Name: "comment", Label: "Reason (shown in the decision)"},
	}
}

// readException plans the exception that the form asks for.
func (h *Handlers) readException(pc *web.Page) (_ *usecase.PutExceptionPlan, err error) {
	var request usecase.PutException
	request.Value, request.Comment = strings.TrimSpace(pc.PostForm.Get("value")), pc.PostForm.Get("comment")
	var errs [3]error
	request.Kind, errs[0] = risk.ParseKind(pc.PostForm.Get("kind"))
	request.Advice, errs[1] = risk.ParseAdvice(pc.PostForm.Get("advice"))
	request.Until = usecase.DefaultExceptionEnd(request.Advice, defaultListingPeriod)
	if lastDay := pc.PostForm.Get("until"); lastDay != "" {
		request.Until, errs[2] = web.EndOfDay(lastDay)
	}
	if err := errors.Join(errs[:]...); err != nil {
		return nil, err
	}
	if request.Subject, err = pc.TypedSubject(request.Kind.String(), request.Value); err != nil {
		return nil, err
	}
	plan, err := request.Plan(pc.Context(), h.Node)
	if err != nil {
		return nil, err
	}
	return plan, pc.VerifyUnchanged(exceptionValues(plan.Replaced...))
}

// withAuthor names the user to the node. A desk has already named its two persons.
func (h *Handlers) withAuthor(pc *web.Page) context.Context {
	if name := h.UserName(); h.Desk == nil && name != "" {
		return client.WithPerson(pc.Context(), name)
	}
	return pc.Context()
}

func (h *Handlers) addException(pc *web.Page) error {
	exception, err := h.readException(pc)
	if err != nil {
		return err
	}
	if _, err := exception.Apply(h.withAuthor(pc), h.Node); err != nil {
		return err
	}
	h.RememberIdentifier(exception.Subject, exception.Value) // for an approver
	return pc.Redirect("exceptions")
}

// exceptionFromURL returns the exception for the subject given in the URL.
func (h *Handlers) exceptionFromURL(pc *web.Page) (*apiv1.Override, error) {
	subject := pc.URL.Query().Get("subject")
	if _, err := web.ParseSubject(subject); err != nil || subject == "" {
		return nil, web.ErrInvalidSubject
	}
	exceptions, _, err := h.Node.OverridesWithoutListing(pc.Context(), usecase.MaxExceptionsToRead)
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(exceptions, func(o *apiv1.Override) bool { return exceptionSubject(o) == subject })
	if index < 0 {
		return nil, web.Errorf("exception: this exception has expired or was removed; no action is needed")
	}
	return exceptions[index], nil
}

func (h *Handlers) findCardCopies(pc *web.Page, exception *apiv1.Override) ([]*apiv1.Override, error) {
	all, _, err := h.Node.OverridesWithoutListing(pc.Context(), usecase.MaxExceptionsToRead)
	return usecase.CardCopiesOf(exception, all), err
}

func (h *Handlers) extendExceptionPage(pc *web.Page) error { return h.showExtendException(pc, nil) }

func (h *Handlers) showExtendException(pc *web.Page, formErr error) error {
	exception, err := h.exceptionFromURL(pc)
	if err != nil {
		return err
	}
	pc.StartEdit(exceptionValues(exception))
	lastPossibleDay := pc.Now().AddDate(0, 0, -1).UnixMilli() + risk.RetentionMillis
	return pc.ShowConfirm(&web.ConfirmView{
		Title: "Extend an exception",
		Texts: []string{
			pc.Translate("%s, %s: %s.", pc.SubjectLabel("", exception.Kind), pc.TermLabel(exception.Advice), exception.Comment),
			pc.Translate("The exception expires on %s. If you extend it, all your institution's nodes give this advice until the date you choose, whether or not the subject is listed.",
				web.FormatTime(exception.ExpiresAtMs)),
		},
		Fields: []web.Field{
			{
				Name:  "until",
				Label: "Valid through",
				Type:  "date",
				Value: time.UnixMilli(min(exception.ExpiresAtMs+defaultListingPeriod.Milliseconds(), lastPossibleDay)).Format(time.DateOnly),
			},
		},
		ButtonText: pc.Translate("Confirm extension"),
		BackURL:    "exceptions",
	}, formErr)
}

func readExceptionExtension(pc *web.Page, exception *apiv1.Override, copies ...*apiv1.Override) (*usecase.ExtendExceptionPlan, error) {
	until, err := web.EndOfDay(pc.PostForm.Get("until"))
	if err != nil {
		return nil, err
	}
	return usecase.ExtendException{Exception: exception, Copies: copies, Until: until}.Plan()
}

func (h *Handlers) extendException(pc *web.Page) error {
	exception, err := h.unchangedException(pc)
	if err != nil {
		return err
	}
	copies, err := h.findCardCopies(pc, exception)
	if err != nil {
		return err
	}
	extension, err := readExceptionExtension(pc, exception, copies...)
	if err != nil {
		return err
	}
	if err := extension.Apply(h.withAuthor(pc), h.Node); err != nil {
		return err
	}
	return pc.Redirect("exceptions")
}

func (h *Handlers) endExceptionPage(pc *web.Page) error {
	exception, err := h.exceptionFromURL(pc)
	if err != nil {
		return err
	}
	pc.StartEdit(exceptionValues(exception))
	return pc.ShowConfirm(&web.ConfirmView{
		Title: "Remove an exception",
		Texts: []string{
			pc.Translate("%s, %s: %s.", pc.SubjectLabel("", exception.Kind), pc.TermLabel(exception.Advice), exception.Comment),
			pc.Translate("Without the exception, your institution's nodes apply the listings to this subject again, as they do for all others."),
		},
		ButtonText: pc.Translate("Remove exception"),
		BackURL:    "exceptions",
	}, nil)
}

func (h *Handlers) endException(pc *web.Page) error {
	exception, err := h.unchangedException(pc)
	if err != nil {
		return err
	}
	copies, err := h.findCardCopies(pc, exception)
	if err != nil {
		return err
	}
	var ended []*apiv1.Override
	for _, o := range append(copies, exception) {
		ended = append(ended, &apiv1.Override{Kind: o.Kind, Tokens: o.Tokens})
	}
	if _, err := h.Node.EndOverrides(pc.Context(), ended); err != nil {
		return err
	}
	return pc.Redirect("exceptions")
}

func (h *Handlers) exceptionsCSV(pc *web.Page) error {
	rows, hasMore, _, err := h.readExceptions(pc)
	if err != nil {
		return err
	}
	table := web.NewTable(pc, "exceptions", rows)
	table.AddColumn("Kind", func(r exceptionRow) string { return r.Kind })
	table.AddColumn("Advice", func(r exceptionRow) string { return r.Advice })
	table.AddColumn("Ends", func(r exceptionRow) string { return web.FormatTime(r.ExpiresMS) })
	table.AddColumn("Why", func(r exceptionRow) string { return r.Comment })
	table.AddColumn("Listing taken back", func(r exceptionRow) string { return web.FormatTime(r.ClearedMS) })
	table.AddColumn("Without effect", func(r exceptionRow) string {
		if r.IsIneffective {
			return pc.Translate("yes")
		}
		return ""
	})
	table.AddColumn("Changed by", func(r exceptionRow) string { return r.Origin.Author() })
	table.AddColumn("Time", func(r exceptionRow) string { return web.FormatTime(r.Origin.GetAtMs()) })
	table.AddColumn("Overrides", func(r exceptionRow) string {
		var listings []string
		for _, l := range r.Overridden {
			listings = append(listings, l.ID+" "+l.RiskType)
		}
		return strings.Join(listings, "; ")
	})
	table.AddMerchantColumns(func(r exceptionRow) *apiv1.Subject {
		subject, _ := web.ParseSubject(exceptionSubject(r.override)) // nil if it has no tokens
		return subject
	})
	name := "exceptions"
	if hasMore {
		name = "exceptions-of-the-first-10000"
	}
	return table.SendCSV(name)
}
