package complaints

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

// noticeView is a printable notice that explains how to appeal a stopped payment. It is written in
// the language of the affected person, such as a merchant, and does not reveal the reporter. Its
// template is wayout.html.
type noticeView struct {
	Language         string // language of the notice, as a BCP 47 tag
	Title            string
	Sections         []noticeSection
	OtherLanguageURL string
	ObjectionURL     string // empty if no objection is possible
	IsForbidden      bool   // the law forbids notifying the person
}

type noticeSection struct {
	Heading  string
	Receipts []string
	Lines    []string
}

// showNotice renders the appeal notice for a decision. If an objection was filed, the notice
// includes the receipt numbers for tracking it. noticeURL is the URL of this page in the current
// session. sharedURL, if not empty, is a permanent URL that can be shared with colleagues.
func (h *Handlers) showNotice(pc *web.Page, decision *apiv1.Decision, noticeURL, sharedURL string) error {
	query := pc.URL.Query()
	noticeLocale := web.ParseLocale(query.Get("in"))
	if !query.Has("in") {
		noticeLocale = pc.Locale
	}
	otherQuery := url.Values{"in": {noticeLocale.OtherLanguage().LanguageTag()}}
	var receipts []string
	if number := query.Get("objection"); number != "" {
		otherQuery.Set("objection", number)
		receipts = h.objections.receipts(number)
	}
	page := &noticeView{Language: noticeLocale.LanguageTag(), OtherLanguageURL: web.URL(noticeURL, otherQuery)}
	notice, err := complaints.NoticeOf(decision, h.Node.Profile().Institution, receipts, noticeLocale.Chinese)
	if errors.Is(err, complaints.ErrNoticeForbidden) {
		page.IsForbidden = true
		return pc.Render(http.StatusOK, "wayout.html", "Customer notice", sharedURL, page)
	}
	if err != nil {
		return pc.Render(http.StatusOK, "wayout.html", "Customer notice", sharedURL, page)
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
	if _, err := complaints.DisclosableListings(decision); err == nil && decision.Id != "" && len(receipts) == 0 {
		page.ObjectionURL = web.URL("complaints/new", url.Values{"decision": {decision.Id}})
	}
	return pc.Render(http.StatusOK, "wayout.html", "Customer notice", sharedURL, page)
}

// recentCheckNoticePage shows the notice for a check made in this session. It prefers the decision
// stored on the node, which has more details.
func (h *Handlers) recentCheckNoticePage(pc *web.Page) error {
	number, err := strconv.Atoi(pc.PathValue("number"))
	if err != nil {
		return web.ErrPageNotFound
	}
	check := h.payments.RecentChecks.Get(number)
	if check == nil || check.Answer == nil {
		return payments.ErrCheckExpired
	}
	decision := &apiv1.Decision{Answer: check.Answer, AtMs: wallclock.Now().UnixMilli(), Payment: &apiv1.Payment{}}
	for _, f := range check.Form.Payment {
		if f.Name == "transaction_id" {
			decision.Payment.TransactionId = f.Value
		}
	}
	if check.Answer.DecisionId != "" {
		if storedDecision, err := h.Node.Decision(pc.Context(), check.Answer.DecisionId); err == nil {
			decision = storedDecision
		}
	}
	return h.showNotice(pc, decision, "ask/"+pc.PathValue("number")+"/appeal", "")
}

// decisionNoticePage shows the notice for a stored decision.
func (h *Handlers) decisionNoticePage(pc *web.Page) error {
	decision, err := h.payments.DecisionFromURL(pc)
	if err != nil {
		return err
	}
	noticeURL := "decisions/" + decision.Id + "/appeal"
	return h.showNotice(pc, decision, noticeURL, noticeURL)
}
