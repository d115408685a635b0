package institutions

import (
	"net/url"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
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
	comment := strings.TrimSpace(values.Get("comment"))
	chosen := values["purposes"]
	wanted, err := admin.ParsePurposes(chosen)
	if !values.Has("comment") && len(chosen) == 0 { // the form has not been submitted yet
		chosen = strings.Split(institution.Purposes, "+")
		wanted, err = client.PurposesOf(institution)
	}
	if err != nil {
		return nil, problem.InField("purposes", err)
	}
	institutionURL := "institutions/" + reporter.String()
	cmd := &signing.Command{
		Title:        "Change data purposes",
		FormURL:      institutionURL + "/purposes",
		ResultURL:    institutionURL,
		NeedsQuorum:  true,
		HiddenFields: []web.Field{{Name: "from", Value: institution.Purposes}, {Name: "comment", Value: comment}},
	}
	addPurposeFields(cmd, chosen)
	cmd.EditableFields = append(cmd.EditableFields, web.Field{
		Name:  "comment",
		Label: "Ledger comment",
		Value: comment,
	})
	opening, _ := h.candidate(reporter.String()).Opening() // without a name, the plan warns about all nodes
	request := usecase.SetPurposes{Reporter: reporter, Name: opening.Name, Add: wanted, Remove: risk.AllPurposes &^ wanted, Comment: comment}
	plan, err := request.Plan(pc.Context(), h.Node)
	switch {
	case err == nil:
		cmd.Params, cmd.Apply = plan.Params, plan.Apply
		cmd.ExtraWarnings = pc.WarningLines(plan.Warnings)
	case problem.KindOf(err) != problem.Exists:
		cmd.Err = err
	}
	return cmd, nil
}
