package usecase

import (
	"context"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// SetPurposes changes the purposes for which an institution may use the shared data.
type SetPurposes struct {
	Reporter risk.ID
	// Name finds the institution's nodes. Without it, the plan warns about the nodes of all institutions.
	Name        string
	Add, Remove risk.Purpose
	Comment     string // for the ledger
}

// PurposesPlan is a change that the network would accept now.
type PurposesPlan struct {
	Caveats
	Params  *risk.SetPurposes
	Removed risk.Purpose // the institution's nodes will refuse checks for these
}

// WarnPurposesNotEnforced says that a node of the institution may go on answering for a removed purpose.
const WarnPurposesNotEnforced WarningKind = "purposes not enforced"

// purposesHub is the hub's node, as far as a change of purposes needs it.
type purposesHub interface {
	FindInstitution(ctx context.Context, reporter string) (*apiv1.Institution, error)
	Status(ctx context.Context) ([]*apiv1.StatusRow, error)
}

// Plan fails with the kind [problem.Exists] if the institution has the wanted purposes already.
func (r SetPurposes) Plan(ctx context.Context, hub purposesHub) (*PurposesPlan, error) {
	institution, err := hub.FindInstitution(ctx, r.Reporter.String())
	if err != nil {
		return nil, err
	}
	from, err := client.PurposesOf(institution)
	if err != nil {
		return nil, err
	}
	params := &risk.SetPurposes{Reporter: r.Reporter, From: from, To: (from | r.Add) &^ r.Remove, Comment: strings.TrimSpace(r.Comment)}
	if err := validatePurposes(params, institution); err != nil {
		return nil, err
	}
	plan := &PurposesPlan{Params: params, Removed: from &^ params.To}
	if plan.Removed != 0 {
		plan.NeedsConfirmation = true
		plan.warnOfNodesWithoutReporter(ctx, hub, r.Name)
	}
	return plan, nil
}

func validatePurposes(params *risk.SetPurposes, institution *apiv1.Institution) error {
	err := client.ValidatePurposes(params, institution)
	switch {
	case err == nil || problem.FieldOf(err) != "purposes":
		return err
	case params.To == 0:
		return problem.Errorf("purposes: at least one must remain; %s", problem.Remedy(
			"to end all use of the data, see risknet institution suspend", "to stop the institution from using any data, suspend it"))
	case params.To == params.From:
		return problem.Exists.Wrap(err)
	}
	return err
}

// warnOfNodesWithoutReporter finds the nodes that cannot tell which purposes are theirs.
func (p *PurposesPlan) warnOfNodesWithoutReporter(ctx context.Context, hub purposesHub, institution string) {
	rows, err := hub.Status(ctx)
	if err != nil {
		p.Warnings.add(WarnPurposesNotEnforced, i18n.Textf("warning: cannot tell whether all nodes of the institution enforce its purposes: %v", CauseText(err)))
	}
	for _, row := range rows {
		if row.ReporterMissing && (institution == "" || row.Institution == institution) {
			p.Warnings.add(WarnPurposesNotEnforced, i18n.Textf("warning: %s (%s) does not know its institution's reporter id, so it serves checks for all purposes; set `reporter` in its node.yaml",
				row.Name, row.Institution))
		}
	}
}

// Apply signs the command, and sends it unless the author writes a draft.
func (p *PurposesPlan) Apply(ctx context.Context, author *client.Author) (*apiv1.Receipt, error) {
	return author.Do(ctx, p.Params, nil, nil)
}
