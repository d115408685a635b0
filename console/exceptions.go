package console

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

const (
	// maxExceptionsToRead limits how many exceptions a page reads. An exception overrides the
	// network's advice about one identifier, on the institution's own nodes only.
	maxExceptionsToRead = 10_000
	// maxComparedExceptions limits how many exceptions a page compares with the current listings.
	maxComparedExceptions = 200
)

type exceptionsView struct {
	Rows             []exceptionRow
	StaleBlockCount  int // exceptions that block a subject no longer listed
	StaleAllowCount  int // exceptions that allow a subject no longer listed
	IneffectiveCount int
	IsTruncated      bool
	IsPartlyCompared bool // some exceptions were not compared with the listings
	NextPageURL      string
	AddForm          []field
	Error            *errorView
}

// exceptionRow is one exception in the list. The subject (a merchant, for example) is identified
// only by keyed hashes called tokens.
type exceptionRow struct {
	Kind, Advice, Comment, ExtendURL, EndURL string
	ExpiresMS                                int64
	ClearedMS                                int64 // time of the latest withdrawal if the subject is no longer listed; otherwise 0
	IsIneffective                            bool  // the key used to compute its tokens has been retired

	override *apiv1.Override
}

// readExceptions returns the exceptions, sorted by [exceptionRow.rank] and then by expiry. It skips
// those created by an import, because they expire with their listings.
func (c *Console) readExceptions(pc *pageContext) (rows []exceptionRow, hasMore, isPartial bool, err error) {
	exceptions, hasMore, err := c.node.OverridesWithoutListing(pc.Context(), maxExceptionsToRead) // skips exceptions created by imports
	if err != nil {
		return nil, false, false, err
	}
	network, err := c.node.Network(pc.Context())
	if err != nil {
		return nil, false, false, err
	}
	for _, exception := range exceptions {
		query := url.Values{"subject": {exceptionSubject(exception)}}
		rows = append(rows, exceptionRow{Kind: pc.subjectLabel("", exception.Kind), Advice: exception.Advice, Comment: exception.Comment, ExpiresMS: exception.ExpiresAtMs, override: exception,
			IsIneffective: client.HasEndedWithEpoch(exception, network.Epochs),
			ExtendURL:     pageURL("exceptions/extend", query), EndURL: pageURL("exceptions/end", query)})
	}
	slices.SortStableFunc(rows, func(a, b exceptionRow) int { return cmp.Compare(a.ExpiresMS, b.ExpiresMS) })
	isPartial, err = c.compareWithListings(pc, rows)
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
	return encodeSubject(s)
}

// compareWithListings sets ClearedMS in each row whose subject had a listing withdrawn and is no
// longer listed. Such an exception is probably obsolete. isPartial is true if some rows were left
// unchecked because of the row limit or a timeout.
func (c *Console) compareWithListings(pc *pageContext, rows []exceptionRow) (isPartial bool, err error) {
	ctx, cancel := context.WithTimeout(pc.Context(), slowDataTimeout)
	defer cancel()
	group, groupContext := errgroup.WithContext(ctx)
	group.SetLimit(8)
	compared := 0
	for i := range rows {
		if rows[i].IsIneffective || rows[i].Advice == risk.Observe.String() {
			continue
		}
		if compared++; compared > maxComparedExceptions || groupContext.Err() != nil {
			isPartial = true
			break
		}
		group.Go(func() error {
			s, err := parseSubject(exceptionSubject(rows[i].override))
			if err != nil {
				return err
			}
			listings, err := c.node.ListingsOf(groupContext, s.Kind, s.Tokens)
			if err == nil {
				rows[i].ClearedMS = client.LastWithdrawalTime(listings)
			}
			return err
		})
	}
	if err = group.Wait(); ctx.Err() != nil && pc.Context().Err() == nil {
		return true, nil
	}
	return isPartial, err
}

func (c *Console) exceptionsPage(pc *pageContext) error { return c.showExceptions(pc, nil) }

func (c *Console) showExceptions(pc *pageContext, formErr error) error {
	page := &exceptionsView{AddForm: pc.exceptionForm()}
	for i, prefill := 0, c.subjectFromURL(pc.URL.Query()); i < len(page.AddForm); i++ { // prefill the subject given in the URL
		page.AddForm[i].Value = cmp.Or(prefill.Get(page.AddForm[i].Name), page.AddForm[i].Value)
	}
	rows, hasMore, isPartial, err := c.readExceptions(pc)
	if err != nil {
		return err
	}
	page.IsTruncated, page.IsPartlyCompared = hasMore, isPartial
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
	offset, _ := strconv.Atoi(pc.URL.Query().Get("from")) // defaults to the first page
	offset = max(0, min(offset, len(rows)))
	page.Rows = rows[offset:min(offset+rowsPerPage, len(rows))]
	if offset+rowsPerPage < len(rows) {
		page.NextPageURL = "exceptions?from=" + strconv.Itoa(offset+rowsPerPage)
	}
	status := http.StatusOK
	if formErr != nil {
		status, page.Error = httpStatus(formErr), pc.explainError(formErr)
		for i := range page.AddForm {
			page.AddForm[i].Value = pc.PostForm.Get(page.AddForm[i].Name)
		}
	}
	return pc.render(status, "exceptions.html", "Exceptions", pageURL("exceptions", pc.URL.Query()), page)
}

func (l locale) exceptionForm() []field {
	return []field{{Name: "kind", Label: "Kind", Options: l.kindOptions()[1:], Value: risk.KindMerchant.String()}, {Name: "value", Label: "Identifier"},
		{Name: "advice", Label: "Advice at your own nodes", Terms: adviceNames()},
		{Name: "until", Label: "Until the end of", Type: "date", Value: wallclock.Now().Add(defaultListingPeriod).Format(time.DateOnly)}, {Name: "comment", Label: "Reason; shown with the answer"}}
}

func (c *Console) addException(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	exception := client.Exception{Value: strings.TrimSpace(pc.PostForm.Get("value")), Comment: strings.TrimSpace(pc.PostForm.Get("comment"))}
	var errs [3]error
	exception.Kind, errs[0] = risk.ParseKind(pc.PostForm.Get("kind"))
	exception.Advice, errs[1] = risk.ParseAdvice(pc.PostForm.Get("advice"))
	exception.Until, errs[2] = endOfDay(pc.PostForm.Get("until"))
	err := errors.Join(errs[:]...)
	if err == nil && exception.Comment == "" {
		err = newPageError("comment: is missing; enter a reason, which will be shown with the check result")
	}
	if err == nil {
		_, err = c.node.PutOverride(pc.Context(), exception)
	}
	if err != nil {
		return c.showExceptions(pc, err)
	}
	return pc.redirect("exceptions")
}

// exceptionFromURL returns the exception for the subject given in the URL.
func (c *Console) exceptionFromURL(pc *pageContext) (*apiv1.Override, error) {
	subject := pc.URL.Query().Get("subject")
	if _, err := parseSubject(subject); err != nil || subject == "" {
		return nil, errInvalidSubject
	}
	exceptions, _, err := c.node.OverridesWithoutListing(pc.Context(), maxExceptionsToRead)
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(exceptions, func(o *apiv1.Override) bool { return exceptionSubject(o) == subject })
	if index < 0 {
		return nil, newPageError("exception: this exception has already ended; no action is needed")
	}
	return exceptions[index], nil
}

func (c *Console) extendExceptionPage(pc *pageContext) error { return c.showExtendException(pc, nil) }

func (c *Console) showExtendException(pc *pageContext, formErr error) error {
	exception, err := c.exceptionFromURL(pc)
	if err != nil {
		return err
	}
	return pc.showConfirm(&confirmView{Title: "Extend an exception", Texts: []string{pc.translate("%s, %s: %s.", pc.subjectLabel("", exception.Kind), pc.termLabel(exception.Advice), exception.Comment),
		pc.translate("The exception ends on %s. If you extend it, all nodes of your institution give this advice until the day that you choose, whether the subject is listed or not.", formatTime(exception.ExpiresAtMs))},
		Fields:     []field{{Name: "until", Label: "Until the end of", Type: "date", Value: time.UnixMilli(exception.ExpiresAtMs).Add(defaultListingPeriod).Format(time.DateOnly)}},
		ButtonText: pc.translate("Extend it"), BackURL: "exceptions"}, formErr)
}

func (c *Console) extendException(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	exception, err := c.exceptionFromURL(pc)
	if err != nil {
		return err
	}
	until, err := endOfDay(pc.PostForm.Get("until"))
	if err == nil && until.UnixMilli() <= exception.ExpiresAtMs {
		err = newPageError("until: the exception already lasts that long; choose a later date")
	}
	if err == nil {
		exception.ExpiresAtMs = until.UnixMilli()
		_, err = c.node.PutOverrides(pc.Context(), []*apiv1.Override{exception})
	}
	if err != nil {
		return c.showExtendException(pc, err)
	}
	return pc.redirect("exceptions")
}

func (c *Console) endExceptionPage(pc *pageContext) error {
	exception, err := c.exceptionFromURL(pc)
	if err != nil {
		return err
	}
	return pc.showConfirm(&confirmView{Title: "Take back an exception", Texts: []string{pc.translate("%s, %s: %s.", pc.subjectLabel("", exception.Kind), pc.termLabel(exception.Advice), exception.Comment),
		pc.translate("Without the exception, the nodes of your institution use the listings for this subject again, as they do for all others.")},
		ButtonText: pc.translate("Take it back"), BackURL: "exceptions"}, nil)
}

func (c *Console) endException(pc *pageContext) error {
	exception, err := c.exceptionFromURL(pc)
	if err == nil {
		_, err = c.node.EndOverrides(pc.Context(), []*apiv1.Override{{Kind: exception.Kind, Tokens: exception.Tokens}})
	}
	if err != nil {
		return err
	}
	return pc.redirect("exceptions")
}

func (c *Console) exceptionsCSV(pc *pageContext) error {
	rows, hasMore, _, err := c.readExceptions(pc)
	if err != nil {
		return err
	}
	table := [][]string{{pc.translate("Kind"), pc.translate("Advice"), pc.translate("Ends"), pc.translate("Why"), pc.translate("Listing taken back"), pc.translate("Without effect")}}
	for _, r := range rows {
		withoutEffect := ""
		if r.IsIneffective {
			withoutEffect = pc.translate("yes")
		}
		table = append(table, []string{r.Kind, r.Advice, formatTime(r.ExpiresMS), r.Comment, formatTime(r.ClearedMS), withoutEffect})
	}
	name := "exceptions"
	if hasMore {
		name = "exceptions-of-the-first-10000"
	}
	return pc.sendCSV(name, table)
}
