package console

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// addPurposeFields adds one checkbox for each permitted use of the shared data, and preselects the
// chosen ones.
func (cmd *hubCommand) addPurposeFields(chosen []string) {
	for _, name := range []string{"transaction_screening", "onboarding", "aml", "investigation"} {
		f := field{Name: "purposes", Label: name, Type: "checkbox", Value: name}
		if slices.Contains(chosen, name) {
			cmd.hiddenFields, f.Example = append(cmd.hiddenFields, field{Name: "purposes", Value: name}), "checked" // for a checkbox, Example holds the initial state
		}
		cmd.editableFields = append(cmd.editableFields, f)
	}
}

func (c *Console) purposesPage(pc *pageContext) error {
	cmd, err := c.buildPurposesCommand(pc, pc.URL.Query())
	if err != nil {
		return c.showInstitution(pc, err)
	}
	return pc.showHubCommand(cmd)
}

func (c *Console) changePurposes(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	cmd, err := c.buildPurposesCommand(pc, pc.PostForm)
	if err != nil {
		return c.showInstitution(pc, err)
	}
	return c.signHubCommand(pc, cmd)
}

// buildPurposesCommand builds the command that changes the purposes for which an institution may
// use the shared data. The command's params stay nil until the selection differs from the current
// purposes.
func (c *Console) buildPurposesCommand(pc *pageContext, values url.Values) (*hubCommand, error) {
	reporter, err := risk.ParseID(pc.PathValue("reporter"))
	if err != nil {
		return nil, errPageNotFound
	}
	institution, err := c.node.FindInstitution(pc.Context(), reporter.String())
	if err != nil {
		return nil, err
	}
	network, err := c.node.Network(pc.Context())
	if err != nil {
		return nil, err
	}
	if minProtocol := risk.KindSetPurposes.Protocol(); network.Protocol < minProtocol {
		return nil, newPageError("protocol: changing purposes requires protocol %d; upgrade the network first with `risknet cluster protocol`", minProtocol)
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
	institutionURL := "institutions/" + reporter.String()
	cmd := &hubCommand{Title: "Change the purposes", formURL: institutionURL + "/purposes", resultURL: institutionURL, needsQuorum: true,
		hiddenFields: []field{{Name: "from", Value: institution.Purposes}, {Name: "comment", Value: params.Comment}}}
	cmd.addPurposeFields(chosen)
	cmd.editableFields = append(cmd.editableFields, field{Name: "comment", Label: "Comment for the ledger", Value: params.Comment})
	switch {
	case len(chosen) == 0:
		cmd.err = newPageError("purposes: at least one must remain; to stop the institution from using any data, suspend it")
	case params.To != 0 && params.To != params.From:
		cmd.params = params
	}
	return cmd, nil
}

// purposesText lists purposes in the page's language.
func (l locale) purposesText(purposes risk.Purpose) string {
	var words []string
	for name := range strings.SplitSeq(purposes.String(), "+") {
		words = append(words, l.termLabel(name))
	}
	return strings.Join(words, l.translate("{cases}, "))
}
