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
	// maxReadExceptions is the largest number of exceptions (the institution's own advice about
	// identifiers) that a page reads. Exceptions that an import has made are not read, because they
	// end together with their listings.
	maxReadExceptions = 10_000
	// maxComparedExceptions is the largest number of exceptions that a page compares with the
	// listings of their subjects.
	maxComparedExceptions = 200
)

type exceptionsView struct {
	Rows          []exceptionRow
	StoppingCount int  // exceptions that stop subjects whose listings were taken back
	UnneededCount int  // exceptions for subjects that are not listed any more
	Ended         int  // exceptions that have no effect any more
	More          bool // there are more exceptions than the page has read
	Partly        bool // some exceptions were not compared with the listings
	Next          string
	New           []field
	Fault         *fault
}

type exceptionRow struct {
	Kind, Advice, Comment, Extend, End string
	ExpiresMS                          int64
	ClearedMS                          int64 // when the last listing was taken back; 0: none, or one is current
	Ended                              bool  // it has no effect any more, because its token key is closed

	message *apiv1.Override
}

// readExceptions returns the exceptions that did not come with an import. Exceptions without
// effect come first, then exceptions for subjects whose listings were taken back. All others are
// sorted by their end.
func (c *Console) readExceptions(v *visit) (rows []exceptionRow, hasMore, isPartial bool, err error) {
	list, hasMore, err := c.node.OverridesWithoutListing(v.Context(), maxReadExceptions)
	if err != nil {
		return nil, false, false, err
	}
	network, err := c.node.Network(v.Context())
	if err != nil {
		return nil, false, false, err
	}
	for _, exception := range list {
		query := url.Values{"subject": {exceptionSubject(exception)}}
		rows = append(rows, exceptionRow{Kind: v.subject("", exception.Kind), Advice: exception.Advice, Comment: exception.Comment, ExpiresMS: exception.ExpiresAtMs, message: exception,
			Ended:  client.HasEndedWithEpoch(exception, network.Epochs),
			Extend: address("exceptions/extend", query), End: address("exceptions/end", query)})
	}
	slices.SortStableFunc(rows, func(a, b exceptionRow) int { return cmp.Compare(a.ExpiresMS, b.ExpiresMS) })
	isPartial, err = c.compareWithListings(v, rows)
	slices.SortStableFunc(rows, func(a, b exceptionRow) int {
		return cmp.Compare(b.rank(), a.rank())
	})
	return rows, hasMore, isPartial, err
}

// rank returns how much a row needs attention. Rows with a higher rank come first.
func (r *exceptionRow) rank() int {
	switch {
	case r.Ended:
		return 3
	case r.ClearedMS > 0 && r.Advice != risk.Allow.String():
		return 2
	case r.ClearedMS > 0:
		return 1
	}
	return 0
}

// exceptionSubject writes the subject of an exception for an address, as subjectText does.
func exceptionSubject(exception *apiv1.Override) string {
	s := &apiv1.Subject{Kind: exception.Kind}
	for _, t := range exception.Tokens {
		s.Tokens = append(s.Tokens, &apiv1.AskedToken{Epoch: t.Epoch, Token: t.Token})
	}
	return subjectText(s)
}

// compareWithListings finds exceptions for subjects whose listings were taken back. Such an
// exception stops a subject that is not listed any more, or allows a subject that needs no
// exception. IsPartial is true if some exceptions were not compared.
func (c *Console) compareWithListings(v *visit, rows []exceptionRow) (isPartial bool, err error) {
	ctx, stop := context.WithTimeout(v.Context(), briefWait)
	defer stop()
	group, groupContext := errgroup.WithContext(ctx)
	group.SetLimit(8)
	compared := 0
	for i := range rows {
		if rows[i].Ended || rows[i].Advice == risk.Observe.String() {
			continue
		}
		if compared++; compared > maxComparedExceptions || groupContext.Err() != nil {
			isPartial = true
			break
		}
		group.Go(func() error {
			s, err := parseSubject(exceptionSubject(rows[i].message))
			if err != nil {
				return err
			}
			list, err := c.node.ListingsOf(groupContext, s.Kind, s.Tokens)
			if err == nil {
				rows[i].ClearedMS = client.LastWithdrawalTime(list)
			}
			return err
		})
	}
	if err = group.Wait(); ctx.Err() != nil && v.Context().Err() == nil {
		return true, nil
	}
	return isPartial, err
}

func (c *Console) exceptionsPage(v *visit) error { return c.showExceptions(v, nil) }

func (c *Console) showExceptions(v *visit, fault error) error {
	page := &exceptionsView{New: v.exceptionForm()}
	for i, entered := 0, c.subjectInAddress(v.URL.Query()); i < len(page.New); i++ { // fill in the subject that the address names
		page.New[i].Value = cmp.Or(entered.Get(page.New[i].Name), page.New[i].Value)
	}
	rows, hasMore, isPartial, err := c.readExceptions(v)
	if err != nil {
		return err
	}
	page.More, page.Partly = hasMore, isPartial
	for _, r := range rows {
		switch {
		case r.Ended:
			page.Ended++
		case r.ClearedMS > 0 && r.Advice == risk.Allow.String():
			page.UnneededCount++
		case r.ClearedMS > 0:
			page.StoppingCount++
		}
	}
	from, _ := strconv.Atoi(v.URL.Query().Get("from")) // no number means the first page
	from = max(0, min(from, len(rows)))
	page.Rows = rows[from:min(from+pageRows, len(rows))]
	if from+pageRows < len(rows) {
		page.Next = "exceptions?from=" + strconv.Itoa(from+pageRows)
	}
	status := http.StatusOK
	if fault != nil {
		status, page.Fault = statusOf(fault), v.faultOf(fault)
		for i := range page.New {
			page.New[i].Value = v.PostForm.Get(page.New[i].Name)
		}
	}
	return v.show(status, "exceptions.html", "Exceptions", address("exceptions", v.URL.Query()), page)
}

func (l locale) exceptionForm() []field {
	return []field{{Name: "kind", Label: "Kind", Options: l.kinds()[1:], Value: risk.KindMerchant.String()}, {Name: "value", Label: "Identifier"},
		{Name: "advice", Label: "Your own nodes answer", Words: advices()},
		{Name: "until", Label: "Until the end of", Type: "date", Value: wallclock.Now().Add(defaultListingPeriod).Format(time.DateOnly)}, {Name: "comment", Label: "Why; it is shown with the answer"}}
}

func (c *Console) addException(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	e := client.Exception{Value: strings.TrimSpace(v.PostForm.Get("value")), Comment: strings.TrimSpace(v.PostForm.Get("comment"))}
	var errs [3]error
	e.Kind, errs[0] = risk.ParseKind(v.PostForm.Get("kind"))
	e.Advice, errs[1] = risk.ParseAdvice(v.PostForm.Get("advice"))
	e.Until, errs[2] = endOfDay(v.PostForm.Get("until"))
	err := errors.Join(errs[:]...)
	if err == nil && e.Comment == "" {
		err = newPageError("请填写原因，供查看查询结果的同事参考", "comment: is missing; give the reason, which is shown with the answer")
	}
	if err == nil {
		_, err = c.node.PutOverride(v.Context(), e)
	}
	if err != nil {
		return c.showExceptions(v, err)
	}
	return v.redirect("exceptions")
}

// exceptionInAddress finds the exception that the address names.
func (c *Console) exceptionInAddress(v *visit) (*apiv1.Override, error) {
	subject := v.URL.Query().Get("subject")
	if _, err := parseSubject(subject); err != nil || subject == "" {
		return nil, errSubject
	}
	list, _, err := c.node.OverridesWithoutListing(v.Context(), maxReadExceptions)
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(list, func(o *apiv1.Override) bool { return exceptionSubject(o) == subject })
	if index < 0 {
		return nil, newPageError("该例外已到期，无需操作", "exception: has ended; nothing has to be done")
	}
	return list[index], nil
}

func (c *Console) extendExceptionPage(v *visit) error { return c.showExtendException(v, nil) }

func (c *Console) showExtendException(v *visit, fault error) error {
	exception, err := c.exceptionInAddress(v)
	if err != nil {
		return err
	}
	return v.showConfirm(&confirmView{Title: "Extend an exception", Texts: []string{v.translate("%s, %s: %s.", v.subject("", exception.Kind), v.word(exception.Advice), exception.Comment),
		v.translate("It ends on %s. If you extend it, all nodes of your institution give this answer until the day that you choose, whatever is listed.", formatTime(exception.ExpiresAtMs))},
		Fields: []field{{Name: "until", Label: "Until the end of", Type: "date", Value: time.UnixMilli(exception.ExpiresAtMs).Add(defaultListingPeriod).Format(time.DateOnly)}},
		Action: v.translate("Extend it"), Back: "exceptions"}, fault)
}

func (c *Console) extendException(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	exception, err := c.exceptionInAddress(v)
	if err != nil {
		return err
	}
	until, err := endOfDay(v.PostForm.Get("until"))
	if err == nil && until.UnixMilli() <= exception.ExpiresAtMs {
		err = newPageError("该例外的到期日已不早于所选日期，请选择更晚的日期", "until: the exception lasts that long already; choose a later day")
	}
	if err == nil {
		exception.ExpiresAtMs = until.UnixMilli()
		_, err = c.node.PutOverrides(v.Context(), []*apiv1.Override{exception})
	}
	if err != nil {
		return c.showExtendException(v, err)
	}
	return v.redirect("exceptions")
}

func (c *Console) endExceptionPage(v *visit) error {
	exception, err := c.exceptionInAddress(v)
	if err != nil {
		return err
	}
	return v.showConfirm(&confirmView{Title: "Take back an exception", Texts: []string{v.translate("%s, %s: %s.", v.subject("", exception.Kind), v.word(exception.Advice), exception.Comment),
		v.translate("The nodes of your institution then answer by the listings again, as they do for all other subjects.")},
		Action: v.translate("Take it back"), Back: "exceptions"}, nil)
}

func (c *Console) endException(v *visit) error {
	exception, err := c.exceptionInAddress(v)
	if err == nil {
		_, err = c.node.EndOverrides(v.Context(), []*apiv1.Override{{Kind: exception.Kind, Tokens: exception.Tokens}})
	}
	if err != nil {
		return err
	}
	return v.redirect("exceptions")
}

func (c *Console) exceptionsSheet(v *visit) error {
	rows, hasMore, _, err := c.readExceptions(v)
	if err != nil {
		return err
	}
	sheet := [][]string{{v.translate("Kind"), v.translate("Advice"), v.translate("Ends"), v.translate("Why"), v.translate("Listing taken back"), v.translate("Without effect")}}
	for _, r := range rows {
		ended := ""
		if r.Ended {
			ended = v.translate("yes")
		}
		sheet = append(sheet, []string{r.Kind, r.Advice, formatTime(r.ExpiresMS), r.Comment, formatTime(r.ClearedMS), ended})
	}
	name := "exceptions"
	if hasMore {
		name = "exceptions-of-the-first-10000"
	}
	return v.sendSheet(name, sheet)
}
