package institutions

import (
	"net/url"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// addPurposeFields adds one checkbox for each permitted use of the shared data, and preselects the
// chosen ones.
func addPurposeFields(cmd *signing.Command, chosen []string) {
	for _, name := range []string{"transaction_screening", "onboarding", "aml", "investigation"} {
		f := web.Field{Name: "purposes", Label: name, Type: "checkbox", Value: name}
		if slices.Contains(chosen, name) {
			cmd.HiddenFields = append(cmd.HiddenFields, web.Field{Name: "purposes", Value: name})
			f.Example = "checked" // for a checkbox, Example holds the initial state
		}
		cmd.EditableFields = append(cmd.EditableFields, f)
	}
}

// buildPurposesCommand builds the command that changes the purposes for which an institution may
// use the shared data. The command's params stay nil until the selection differs from the current
// purposes.
func (h *Handlers) buildPurposesCommand(pc *web.Page, values url.Values) (*signing.Command, error) {
	reporter, err := risk.ParseID(pc.PathValue("reporter"))
	if err != nil {
		return nil, web.ErrPageNotFound
	}
	institution, err := h.Node.FindInstitution(pc.Context(), reporter.String())
	if err != nil {
		return nil, err
	}
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return nil, err
	}
	if minProtocol := risk.KindSetPurposes.Protocol(); network.Protocol < minProtocol {
		return nil, web.Errorf("protocol: changing purposes requires protocol %d; upgrade the network first with `risknet cluster protocol`", minProtocol)
	}
	params := &risk.SetPurposes{Reporter: reporter, Comment: strings.TrimSpace(values.Get("comment"))}
	chosen := values["purposes"]
	if !values.Has("comment") && len(chosen) == 0 { // the form has not been submitted yet
		chosen = strings.Split(institution.Purposes, "+")
	} else if params.To, err = client.ParsePurposes(chosen); err != nil {
		return nil, problem.InField("purposes", err)
	}
	if params.From, err = client.PurposesOf(institution); err != nil {
		return nil, err
	}
	institutionURL := "institutions/" + reporter.String()
	cmd := &signing.Command{
		Title:        "Change the purposes",
		FormURL:      institutionURL + "/purposes",
		ResultURL:    institutionURL,
		NeedsQuorum:  true,
		HiddenFields: []web.Field{{Name: "from", Value: institution.Purposes}, {Name: "comment", Value: params.Comment}},
	}
	addPurposeFields(cmd, chosen)
	cmd.EditableFields = append(cmd.EditableFields, web.Field{
		Name:  "comment",
		Label: "Comment for the ledger",
		Value: params.Comment,
	})
	switch {
	case len(chosen) == 0:
		cmd.Err = web.Errorf("purposes: at least one must remain; to stop the institution from using any data, suspend it")
	case params.To != 0 && params.To != params.From:
		cmd.Params = params
	}
	return cmd, nil
}
