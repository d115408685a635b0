package inbox

import (
	"errors"
	"net/http"
	"net/url"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

var errInvalidCustomerLines = web.Errorf("values: some lines cannot be read, so nothing was changed; fix them, or check the box below to skip them")

// watchCustomers replaces the list of watched customers for one kind of identifier. The inbox
// gets an entry whenever a listing of a watched customer begins or ends.
func (h *Handlers) watchCustomers(pc *web.Page) error {
	kind, err := risk.ParseKind(pc.PostForm.Get("kind"))
	if err != nil {
		return err
	}
	var identifiers client.IdentifiersByToken
	var tokens []*apiv1.AskedToken
	if pc.PostForm.Get("none") == "" {
		if identifiers, tokens, err = h.readCustomers(pc, kind); err != nil {
			return h.Show(pc, http.StatusBadRequest, &View{Error: pc.ExplainError(err), CustomerForm: pc.PostForm})
		}
	}
	n, err := h.Node.WatchSubjects(pc.Context(), kind, tokens)
	if err != nil {
		return err
	}
	h.Identifiers.Add(identifiers)
	page := &View{Confirmation: pc.Translate("Customers of this kind now being watched: %d.", n)}
	page.Confirmation = pc.JoinSentences(page.Confirmation, unwatchedKindsText(pc, kind))
	if kind == risk.KindMerchant {
		return h.watchCreditCodes(pc, page)
	}
	return h.Show(pc, http.StatusOK, page)
}

// unwatchedKindsText names the other kinds in the form's table. It returns "" if there are none.
func unwatchedKindsText(pc *web.Page, kind risk.Kind) string {
	rows, err := client.SubjectRows(strings.NewReader(pc.PostForm.Get("values")), kind, client.RowOptions{Format: client.FormatValues, Guess: true})
	if err != nil || pc.PostForm.Get("none") != "" {
		return ""
	}
	var titles []string
	for _, name := range usecase.UnwatchedKinds(rows, kind) {
		titles = append(titles, pc.KindTitle(name))
	}
	if len(titles) == 0 {
		return ""
	}
	return pc.Translate("The table's other kinds are left out: %s. To watch one, choose it and submit the table again.", strings.Join(titles, ", "))
}

// readCustomers parses the customer list in the form. Invalid lines are an error unless the user
// chose to skip them, because a silently shortened list would look complete.
func (h *Handlers) readCustomers(pc *web.Page, kind risk.Kind) (client.IdentifiersByToken, []*apiv1.AskedToken, error) {
	var lineErrors []error
	// NameSubjects parses the identifiers and converts them to keyed hashes, called tokens.
	identifiers, tokens, err := h.Node.NameSubjects(pc.Context(), kind, strings.NewReader(pc.PostForm.Get("values")),
		func(line int, err error) {
			lineErrors = append(lineErrors, web.Errorf("{console}line %d: %w", line, err))
		})
	if err == nil && len(lineErrors) > 0 && (pc.PostForm.Get("partial") == "" || len(tokens) == 0) {
		err = errors.Join(errInvalidCustomerLines, errors.Join(lineErrors[:min(len(lineErrors), 5)]...))
	}
	return identifiers, tokens, err
}

// linkChoices returns the decision buttons for a link's inbox entry.
func linkChoices(l web.Locale, link *apiv1.MerchantLink) (choices []web.Option) {
	yes := web.Option{Value: "yes", Text: l.Translate("Yes, it belongs to the case")}
	no := web.Option{Value: "no", Text: l.Translate("No, it does not")}
	switch state := link.GetState(); {
	case link.GetInstitution() != "" && state == "yes": // only the hub's copy names the requesting institution
		choices = []web.Option{{Value: "enter", Text: l.Translate("Record the link")}}
		for _, reason := range []string{"other_merchant", "evidence_missing", "not_your_merchant"} {
			choices = append(choices, web.Option{
				Value: reason,
				Text:  l.Translate("Reject: %s", l.Format(explain.LinkReason(reason))),
			})
		}
	case link.GetInstitution() != "": // the hub has nothing to decide
	case state == "asked":
		choices = []web.Option{yes, no}
	case state == "yes":
		choices = []web.Option{{Value: "no", Text: l.Translate("Withdraw the response")}}
	case state == "no" || state == "refused":
		choices = []web.Option{yes}
	}
	return choices
}

// decideMerchantLink handles a click on one of the buttons from [linkChoices].
func (h *Handlers) decideMerchantLink(pc *web.Page) error {
	var err error
	switch id, choice := pc.PathValue("id"), pc.PostForm.Get("choice"); choice {
	case "yes", "no":
		_, err = h.Node.AnswerLink(pc.Context(), id, choice)
	case "enter":
		_, err = h.Node.EnterLink(pc.Context(), id)
	default:
		_, err = h.Node.RefuseLink(pc.Context(), id, choice)
	}
	if err != nil {
		return err
	}
	return pc.Redirect(web.URL("inbox", url.Values{"all": {"yes"}, "what": {linkTopic.name}}))
}

// watchCreditCodes sends the credit codes (company registration numbers) of the watched merchants
// to the node, and shows the inbox. It ignores invalid lines in the form, because the caller has
// already handled them.
func (h *Handlers) watchCreditCodes(pc *web.Page, page *View) error {
	var err error
	list := &client.CreditCodes{}
	if pc.PostForm.Get("none") == "" {
		var rows *client.RowReader
		rows, err = client.SubjectRows(strings.NewReader(pc.PostForm.Get("values")), risk.KindMerchant,
			client.RowOptions{Format: client.FormatValues, Guess: true})
		if err == nil {
			_, list, err = h.Node.ReadWatched(pc.Context(), risk.KindMerchant, rows, false, func(int, error) {})
		}
	}
	if err == nil {
		_, _, err = h.Node.WatchCreditCodes(pc.Context(), list)
	}
	// list.Unreadable is the number of credit codes that could not be parsed.
	page.Error = pc.ExplainError(err)
	if err == nil && list.Unreadable > 0 {
		page.Confirmation += " " +
			pc.WithCount(web.Phrase("Invalid credit codes (not checked against fraud cases): %d."), list.Unreadable)
	}
	return h.Show(pc, http.StatusOK, page)
}
