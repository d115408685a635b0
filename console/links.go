package console

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

// linkNode is the part of the node API for links. A merchant reported for fraud may move to another
// acquirer and get a new merchant number. A link ties that number to the original fraud case. The
// new acquirer confirms the merchant's identity, and the hub then records the link.
//
// linkNode is not part of [Node], so that implementations of Node from earlier releases stay valid.
type linkNode interface {
	AnswerLink(ctx context.Context, id, answer string) (*apiv1.MerchantLink, error)
	// EnterLink records the link that an acquirer requested. Only the hub may call it.
	EnterLink(ctx context.Context, id string) (*apiv1.MerchantLink, error)
	RefuseLink(ctx context.Context, id, reason string) (*apiv1.MerchantLink, error)
	// ReadWatched parses a table of customers to watch, including any company credit codes.
	ReadWatched(ctx context.Context, kind risk.Kind, rows *client.RowReader, exact bool, reject func(line int, err error)) ([]risk.TokenLookup, *client.CreditCodes, error)
	WatchCreditCodes(ctx context.Context, list *client.CreditCodes) ([]*apiv1.MerchantLink, client.IdentifiersByToken, error)
}

var _ linkNode = (*client.Client)(nil)

// linkChoices returns the decision buttons for a link's inbox entry.
func (l locale) linkChoices(link *apiv1.MerchantLink) (choices []option) {
	yes, no := option{"yes", l.translate("Yes, it belongs to the case")}, option{"no", l.translate("No, it does not")}
	switch state := link.GetState(); {
	case link.GetInstitution() != "" && state == "yes": // only the hub's copy names the requesting institution
		choices = []option{{"enter", l.translate("Enter the link")}}
		for _, reason := range []string{"other_merchant", "evidence_missing", "not_your_merchant"} {
			choices = append(choices, option{reason, l.translate("Refuse: ") + l.format(explain.LinkReason(reason))})
		}
	case link.GetInstitution() != "": // the hub has nothing to decide
	case state == "asked":
		choices = []option{yes, no}
	case state == "yes":
		choices = []option{{"no", l.translate("Withdraw the answer")}}
	case state == "no" || state == "refused":
		choices = []option{yes}
	}
	return choices
}

// decideMerchantLink handles a click on one of the buttons from [locale.linkChoices].
func (c *Console) decideMerchantLink(pc *pageContext) error {
	node, hasLinks := c.node.(linkNode)
	if !hasLinks {
		return errPageNotFound
	}
	err := pc.ParseForm()
	if err != nil {
		return errUnreadableForm
	}
	switch id, choice := pc.PathValue("id"), pc.PostForm.Get("choice"); choice {
	case "yes", "no":
		_, err = node.AnswerLink(pc.Context(), id, choice)
	case "enter":
		_, err = node.EnterLink(pc.Context(), id)
	default:
		_, err = node.RefuseLink(pc.Context(), id, choice)
	}
	if err != nil {
		return c.showInboxError(pc, httpStatus(err), err)
	}
	return pc.redirect(pageURL("inbox", url.Values{"all": {"yes"}, "what": {linkTopic.name}}))
}

// watchCreditCodes sends the credit codes (company registration numbers) of the watched merchants
// to the node, and shows the inbox. It ignores invalid lines in the form, because the caller has
// already handled them.
func (c *Console) watchCreditCodes(pc *pageContext, page *inboxView) error {
	node, hasLinks := c.node.(linkNode)
	if !hasLinks {
		return c.showInbox(pc, http.StatusOK, page)
	}
	var err error
	list := &client.CreditCodes{}
	if pc.PostForm.Get("none") == "" {
		var rows *client.RowReader
		rows, err = client.SubjectRows(strings.NewReader(pc.PostForm.Get("values")), risk.KindMerchant, client.RowOptions{Format: client.FormatValues, Guess: true})
		if err == nil {
			_, list, err = node.ReadWatched(pc.Context(), risk.KindMerchant, rows, false, func(int, error) {})
		}
	}
	if err == nil {
		_, _, err = node.WatchCreditCodes(pc.Context(), list)
	}
	// list.Unreadable is the number of credit codes that could not be parsed.
	if page.Error = pc.explainError(err); err == nil && list.Unreadable > 0 {
		page.Confirmation += " " + pc.withCount(phrase("Invalid credit codes (not checked against fraud cases): %d."), list.Unreadable)
	}
	return c.showInbox(pc, http.StatusOK, page)
}
