package console

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// addPurposeFields adds one checkbox for each permitted use of the shared data, and ticks the
// chosen ones.
func (cmd *hubCommand) addPurposeFields(chosen []string) {
	for _, name := range []string{"transaction_screening", "onboarding", "aml", "investigation"} {
		f := field{Name: "purposes", Label: name, Type: "checkbox", Value: name}
		if slices.Contains(chosen, name) {
			cmd.hidden, f.Example = append(cmd.hidden, field{Name: "purposes", Value: name}), "checked"
		}
		cmd.fields = append(cmd.fields, f)
	}
}

func (c *Console) purposesPage(v *visit) error {
	cmd, err := c.buildPurposesCommand(v, v.URL.Query())
	if err != nil {
		return c.showInstitution(v, err)
	}
	return v.showHubCommand(cmd)
}

func (c *Console) changePurposes(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	cmd, err := c.buildPurposesCommand(v, v.PostForm)
	if err != nil {
		return c.showInstitution(v, err)
	}
	return c.signHubCommand(v, cmd)
}

// buildPurposesCommand builds the command that changes the purposes for which an institution may
// use the shared data. The command's params stay nil until the selection differs from the current
// purposes.
func (c *Console) buildPurposesCommand(v *visit, values url.Values) (*hubCommand, error) {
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
	if minProtocol := risk.KindSetPurposes.Protocol(); network.Protocol < minProtocol {
		return nil, newPageError("变更数据用途需要协议 %d，请先升级协议（risknet cluster protocol）", "protocol: a change of purposes needs protocol %d; raise it first (risknet cluster protocol)", minProtocol)
	}
	params, chosen := &risk.SetPurposes{Reporter: reporter, Comment: strings.TrimSpace(values.Get("comment"))}, values["purposes"]
	if !values.Has("comment") && len(chosen) == 0 { // the form has not been submitted yet
		chosen = strings.Split(institution.Purposes, "+")
	} else if params.To, err = client.ParsePurposes(chosen); err != nil {
		return nil, fmt.Errorf("purposes: %w", err)
	}
	if params.From, err = client.PurposesOf(institution); err != nil {
		return nil, err
	}
	sharedURL := "institutions/" + reporter.String()
	cmd := &hubCommand{Title: "Change the purposes", action: sharedURL + "/purposes", resultURL: sharedURL, needsQuorum: true,
		hidden: []field{{Name: "from", Value: institution.Purposes}, {Name: "comment", Value: params.Comment}}}
	cmd.addPurposeFields(chosen)
	cmd.fields = append(cmd.fields, field{Name: "comment", Label: "Comment for the ledger", Value: params.Comment})
	switch {
	case len(chosen) == 0:
		cmd.err = newPageError("请至少保留一种用途；如需停止该机构使用数据，请暂停该机构", "purposes: at least one must remain; to end all use of the data, suspend the institution")
	case params.To != 0 && params.To != params.From:
		cmd.params = params
	}
	return cmd, nil
}

// purposesText lists purposes in the page's language.
func (l locale) purposesText(purposes risk.Purpose) string {
	var words []string
	for name := range strings.SplitSeq(purposes.String(), "+") {
		words = append(words, l.word(name))
	}
	return strings.Join(words, l.either(", ", "、"))
}
