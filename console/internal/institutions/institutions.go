package institutions

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/console/internal/network"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// institutionsPerPage is the page size of the list of institutions.
const institutionsPerPage = 50

// institutionsView lists the institutions, grouped by admission stage.
type institutionsView struct {
	web.Table[institutionRow]
	Stages      []stageView
	StageFilter string // empty shows all stages
}

// stageView is a stage with its institutions.
type stageView struct {
	Stage, Title string
	Count        int
	Rows         []institutionRow // only the rows on the current page
}

// institutionRow is one institution in the list. Its name comes from openings.txt, which maps
// pseudonymous reporter ids to names.
type institutionRow struct {
	*apiv1.Institution
	Name         string
	Requirements string // what the institution needs for its next stage
	Accuracy     string // reporting accuracy in percent; "–" without reports
	Nodes        []network.NodeView
}

// stagesInOrder lists the admission stages in order, followed by the stages that can come after
// going live.
var stagesInOrder = []risk.Stage{
	risk.StageApplied, risk.StageVetted, risk.StageSandbox, risk.StageShadow, risk.StageSigned, risk.StageLive,
	risk.StageQuarantined, risk.StageSuspended, risk.StageExited,
}

// describeMissingRequirements describes what an institution still needs for its next stage. hasName
// reports whether openings.txt contains the institution's name, which is needed to find its nodes.
func describeMissingRequirements(l web.Locale, institution *apiv1.Institution, hasName bool, nodes []network.NodeView) string {
	stage, _ := risk.ParseStage(institution.Stage)
	nodeProblem := ""
	switch {
	case !hasName:
		nodeProblem = l.Translate("Its name is not in openings.txt, so its node is unknown.")
	case len(nodes) == 0:
		nodeProblem = l.Translate("It has no node yet. Ask an operator to invite one (risknet node invite).")
	case nodes[0].IsDown:
		nodeProblem = l.Translate("Its node %s is not responding.", nodes[0].Name)
	case nodes[0].ReporterMissing:
		nodeProblem = l.Translate("Its node %s has no reporter id. Ask the node's operator to add the id to node.yaml.", nodes[0].Name)
	}
	switch stage {
	case risk.StageApplied:
		return l.Translate("Review and approve its license and documents.")
	case risk.StageVetted:
		return l.JoinSentences(l.Translate("Enable its conformance test."), nodeProblem)
	case risk.StageSandbox:
		return l.JoinSentences(l.Translate("Its node must pass the conformance test."), nodeProblem)
	case risk.StageShadow:
		return strings.TrimSpace(l.Translate("A contract that specifies what the institution may use the data for. Two people must sign.") +
			" " + nodeProblem)
	case risk.StageSigned:
		return l.Translate("Two people must sign. The institution then goes live.")
	case risk.StageQuarantined:
		return l.Translate("In quarantine, it cannot submit new reports. Two people must sign to end the quarantine.")
	case risk.StageSuspended:
		return l.Translate("The suspension can be undone within a day.")
	}
	return ""
}

// readInstitutionsExceptHub returns the institutions, sorted by stage and then by name.
func (h *Handlers) readInstitutionsExceptHub(pc *web.Page) ([]institutionRow, error) {
	rows, err := h.readAllInstitutions(pc)
	return slices.DeleteFunc(rows, institutionRow.IsHub), err
}

// IsHub reports whether the row describes the hub. The hub can submit listings like a member, but
// does not go through admission.
func (r institutionRow) IsHub() bool { return r.Role == risk.RoleHub.String() }

func (h *Handlers) readAllInstitutions(pc *web.Page) ([]institutionRow, error) {
	institutions, err := h.Node.Institutions(pc.Context())
	if err != nil {
		return nil, err
	}
	names, err := h.LoadNames(pc)
	if err != nil {
		return nil, err
	}
	openings, err := admin.LoadOpenings(h.InstitutionNamesPath)
	if err != nil {
		return nil, err
	}
	status, err := h.Node.Status(pc.Context())
	if err != nil {
		return nil, err
	}
	nodesByInstitution := map[string][]*apiv1.StatusRow{}
	for _, node := range status {
		nodesByInstitution[node.Institution] = append(nodesByInstitution[node.Institution], node)
	}
	var rows []institutionRow
	for _, institution := range institutions {
		name := admin.InstitutionName(openings, institution)
		row := institutionRow{Institution: institution, Name: names.DisplayName(institution.Reporter), Accuracy: "–"}
		if institution.Reported > 0 {
			row.Accuracy = formatPerMille(institution.Precision)
		}
		if name != "" {
			row.Nodes = network.NewNodeViews(nodesByInstitution[name], pc.Now())
		}
		row.Requirements = describeMissingRequirements(pc.Locale, institution, name != "", row.Nodes)
		rows = append(rows, row)
	}
	stageIndex := func(r institutionRow) int {
		stage, _ := risk.ParseStage(r.Stage)
		return slices.Index(stagesInOrder, stage)
	}
	slices.SortFunc(rows, func(a, b institutionRow) int {
		return cmp.Or(cmp.Compare(stageIndex(a), stageIndex(b)), strings.Compare(a.Name, b.Name),
			strings.Compare(a.Reporter, b.Reporter))
	})
	return rows, nil
}

// formatPerMille formats thousandths as a percentage, such as "83.3%".
func formatPerMille(perMille uint32) string { return fmt.Sprintf("%d.%d%%", perMille/10, perMille%10) }

func (h *Handlers) institutionsPage(pc *web.Page) error {
	rows, err := h.readInstitutionsExceptHub(pc)
	if err != nil {
		return err
	}
	query := pc.URL.Query()
	page := &institutionsView{StageFilter: query.Get("stage")}
	counts := map[string]int{}
	for _, row := range rows {
		counts[row.Stage]++
	}
	page.Table = web.NewTable(pc, "institutions", inStage(rows, page.StageFilter))
	if err := page.SelectPage(institutionsPerPage); err != nil {
		return err
	}
	for _, stage := range stagesInOrder {
		view := stageView{Stage: stage.String(), Title: pc.StageTitle(stage), Count: counts[stage.String()]}
		for _, row := range page.Rows {
			if row.Stage == view.Stage {
				view.Rows = append(view.Rows, row)
			}
		}
		if view.Count > 0 || stage <= risk.StageLive {
			page.Stages = append(page.Stages, view)
		}
	}
	return pc.Render(http.StatusOK, "institutions.html", "Institutions", web.URL("institutions", pc.URL.Query()), page)
}

func (h *Handlers) institutionsCSV(pc *web.Page) error {
	rows, err := h.readInstitutionsExceptHub(pc)
	if err != nil {
		return err
	}
	table := web.NewTable(pc, "institutions", inStage(rows, pc.URL.Query().Get("stage")))
	table.AddColumn("Institution", func(r institutionRow) string { return r.Name })
	table.AddColumn("Reporting id", func(r institutionRow) string { return r.Reporter })
	table.AddColumn("Institution's role", func(r institutionRow) string { return r.Role })
	table.AddColumn("Stage", func(r institutionRow) string { return r.Stage })
	table.AddColumn("Missing for the next stage", func(r institutionRow) string { return r.Requirements })
	table.AddColumn("Reports", func(r institutionRow) string { return web.NumberCell(r.Reported) })
	table.AddColumn("Lifted as an error", func(r institutionRow) string { return web.NumberCell(r.Errors) })
	table.AddColumn("Weight of its reports", func(r institutionRow) string { return r.Accuracy })
	return table.SendCSV("institutions")
}

// inStage returns the rows of the given stage. An empty stage matches all rows.
func inStage(rows []institutionRow, stage string) []institutionRow {
	return slices.DeleteFunc(rows, func(r institutionRow) bool { return stage != "" && r.Stage != stage })
}
