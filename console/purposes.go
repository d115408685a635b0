package console

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// addPurposeFields adds a checkbox for each purpose for which an institution can use the shared data. The chosen
// purposes are ticked.
func (o *hubOrder) addPurposeFields(chosen []string) {
	for _, name := range []string{"transaction_screening", "onboarding", "aml", "investigation"} {
		f := field{Name: "purposes", Label: name, Type: "checkbox", Value: name}
		if slices.Contains(chosen, name) {
			o.hidden, f.Example = append(o.hidden, field{Name: "purposes", Value: name}), "checked"
		}
		o.fields = append(o.fields, f)
	}
}

func (c *Console) purposesPage(v *visit) error {
	o, err := c.purposesOrder(v, v.URL.Query())
	if err != nil {
		return c.showInstitution(v, err)
	}
	return v.showOrder(o)
}

func (c *Console) changePurposes(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	o, err := c.purposesOrder(v, v.PostForm)
	if err != nil {
		return c.showInstitution(v, err)
	}
	return c.signOrder(v, o)
}

// purposesOrder reads the new purposes of an institution. The order has no command until the person has chosen other
// purposes than the present ones.
func (c *Console) purposesOrder(v *visit, values url.Values) (*hubOrder, error) {
	reporter, err := risk.ParseID(v.PathValue("reporter"))
	if err != nil {
		return nil, errNoPage
	}
	institution, err := c.node.FindInstitution(v.Context(), reporter.String())
	if err != nil {
		return nil, err
	}
	network, err := c.node.Network(v.Context())
	if err != nil {
		return nil, err
	}
	if first := risk.KindSetPurposes.Protocol(); network.Protocol < first {
		return nil, newPageError("变更数据用途需要协议 %d，请先升级协议（risknet cluster protocol）", "protocol: a change of purposes needs protocol %d; raise it first (risknet cluster protocol)", first)
	}
	params, chosen := &risk.SetPurposes{Reporter: reporter, Comment: strings.TrimSpace(values.Get("comment"))}, values["purposes"]
	if !values.Has("comment") && len(chosen) == 0 { // the form was not sent yet
		chosen = strings.Split(institution.Purposes, "+")
	} else if params.To, err = client.ParsePurposes(chosen); err != nil {
		return nil, fmt.Errorf("purposes: %w", err)
	}
	if params.From, err = client.PurposesOf(institution); err != nil {
		return nil, err
	}
	pageAddress := "institutions/" + reporter.String()
	order := &hubOrder{Title: "Change the purposes", action: pageAddress + "/purposes", back: pageAddress, needsQuorum: true,
		hidden: []field{{Name: "from", Value: institution.Purposes}, {Name: "comment", Value: params.Comment}}}
	order.addPurposeFields(chosen)
	order.fields = append(order.fields, field{Name: "comment", Label: "Comment for the ledger", Value: params.Comment})
	switch {
	case len(chosen) == 0:
		order.fault = newPageError("请至少保留一种用途；如需停止该机构使用数据，请暂停该机构", "purposes: at least one must remain; to end all use of the data, suspend the institution")
	case params.To != 0 && params.To != params.From:
		order.params = params
	}
	return order, nil
}

// purposesText returns the names of purposes in the language of the page.
func (l locale) purposesText(purposes risk.Purpose) string {
	var words []string
	for name := range strings.SplitSeq(purposes.String(), "+") {
		words = append(words, l.word(name))
	}
	return strings.Join(words, l.either(", ", "、"))
}
