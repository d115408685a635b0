package console

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
)

// noticeView is the notice that explains an appeal to a merchant whose payment was stopped. It is
// printed in the language of the merchant, and does not name the reporter.
type noticeView struct {
	Language  string // language of the notice, as a BCP 47 tag
	Title     string
	Sections  []noticeSection
	Other     string // address of this page in the other language
	Objection string // address of the form for an objection, or empty
	Forbidden bool   // the law forbids a notice
}

type noticeSection struct {
	Heading  string
	Receipts []string
	Lines    []string
}

// showNotice shows the page with the notice about an answer. Only the notice is printed, with the
// receipts of an objection. The address noticeAddress opens this page now. The address
// sharedAddress also works later and for colleagues; it is empty if there is none.
func (d *complaintDesk) showNotice(v *visit, decision *apiv1.Decision, noticeAddress, sharedAddress string) error {
	query := v.URL.Query()
	noticeLocale := localeOf(query.Get("in"))
	if !query.Has("in") {
		noticeLocale = v.locale
	}
	otherQuery := url.Values{"in": {noticeLocale.other().tag()}}
	var receipts []string
	if number := query.Get("objection"); number != "" {
		otherQuery.Set("objection", number)
		receipts = d.objections.receiptsOf(number)
	}
	page := &noticeView{Language: noticeLocale.tag(), Other: address(noticeAddress, otherQuery)}
	notice, err := client.NoticeOf(decision, d.node.Profile().Institution, receipts, noticeLocale.chinese)
	if errors.Is(err, client.ErrNoNotice) {
		page.Forbidden = true
		return v.show(http.StatusOK, "wayout.html", "Notice for the person", sharedAddress, page)
	}
	if err != nil {
		return v.show(http.StatusOK, "wayout.html", "Notice for the person", sharedAddress, page)
	}
	page.Title = notice.Title
	for _, s := range notice.Sections {
		section := noticeSection{Heading: s.Heading}
		for _, line := range s.Lines {
			if slices.Contains(receipts, line) {
				section.Receipts = append(section.Receipts, line)
			} else {
				section.Lines = append(section.Lines, line)
			}
		}
		page.Sections = append(page.Sections, section)
	}
	if _, err := client.OpenListings(decision); err == nil && decision.Id != "" && len(receipts) == 0 {
		page.Objection = address("complaints/new", url.Values{"decision": {decision.Id}})
	}
	return v.show(http.StatusOK, "wayout.html", "Notice for the person", sharedAddress, page)
}

// answerNotice shows the notice about a check that the console remembers. If the node has stored
// the answer, the notice uses this record, because it has more details.
func (d *complaintDesk) answerNotice(v *visit) error {
	number, err := strconv.Atoi(v.PathValue("number"))
	if err != nil {
		return errNoPage
	}
	a := d.checks.get(number)
	if a == nil || a.answer == nil {
		return errForgottenCheck
	}
	decision := &apiv1.Decision{Answer: a.answer, AtMs: wallclock.Now().UnixMilli(), Payment: &apiv1.Payment{}}
	for _, f := range a.form.Payment {
		if f.Name == "transaction_id" {
			decision.Payment.TransactionId = f.Value
		}
	}
	if a.answer.DecisionId != "" {
		if storedDecision, err := d.node.Decision(v.Context(), a.answer.DecisionId); err == nil {
			decision = storedDecision
		}
	}
	return d.showNotice(v, decision, "ask/"+v.PathValue("number")+"/appeal", "")
}

// decisionNotice shows the notice about an earlier answer.
func (d *complaintDesk) decisionNotice(v *visit) error {
	decision, err := d.decisionInAddress(v)
	if err != nil {
		return err
	}
	noticeAddress := "decisions/" + decision.Id + "/appeal"
	return d.showNotice(v, decision, noticeAddress, noticeAddress)
}
