package institutions

import (
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/ledgercount"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

// institutionView is the page of one institution. It shows the institution's admission stage and
// the stages it can move to.
type institutionView struct {
	institutionRow
	Title        string // name of the current stage
	Steps        []stageStep
	StageChanges []stageChangeView
	NeedsTest    bool // the node must pass the conformance test next
	// PrecisionText explains how the institution's precision (its reporting accuracy) was
	// computed. It is empty if the institution has made no false reports.
	PrecisionText     string
	ReportPath        string // path of the saved conformance report, if any
	ReportProblem     string // why the conformance report is not sufficient
	AllowedPurposes   string // permitted uses of the network's data
	CanChangePurposes bool
	WeeklyChart       *web.Chart // reports per week; nil if the ledger is unreadable
	IsChartComplete   bool
	Error             *web.ErrorView
}

// stageChangeView is a stage to which the institution can be moved.
type stageChangeView struct {
	To, Title   string
	IsNextStage bool // the regular next step towards going live
}

func (h *Handlers) institutionPage(pc *web.Page) error { return h.showInstitution(pc, nil) }

func (h *Handlers) showInstitution(pc *web.Page, formErr error) error {
	rows, err := h.readAllInstitutions(pc)
	if err != nil {
		return err
	}
	reporter := pc.PathValue("reporter")
	index := slices.IndexFunc(rows, func(r institutionRow) bool { return r.Reporter == reporter })
	if index < 0 {
		return web.Errorf("reporter: there is no such institution; choose one from the list")
	}
	stage, _ := risk.ParseStage(rows[index].Stage)
	hasNode := len(rows[index].Nodes) > 0
	page := &institutionView{
		institutionRow: rows[index],
		Title:          pc.StageTitle(stage),
		Steps:          admissionSteps(pc.Locale, stage),
		NeedsTest:      stage == risk.StageSandbox && hasNode,
		Error:          pc.ExplainError(formErr),
	}
	if page.Errors > 0 {
		if page.PrecisionText, err = h.precisionText(pc, page.Institution); err != nil {
			return err
		}
	}
	if purposes := rows[index].Purposes; purposes != "" && purposes != "none" {
		for name := range strings.SplitSeq(purposes, "+") {
			page.AllowedPurposes += pc.TermLabel(name) + " "
		}
	}
	page.CanChangePurposes = stage.CanChangePurposes() && !page.IsHub()
	if page.IsHub() {
		page.Requirements, page.Steps = "", nil
	}
	nextStages := stage.Next()
	if stage == risk.StageSuspended { // the institution may have been live or quarantined before
		nextStages = append(nextStages, risk.StageLive, risk.StageQuarantined)
	}
	for _, to := range nextStages {
		if !hasNode && (to == risk.StageShadow || to == risk.StageSigned) {
			continue // these stages require a node
		}
		page.StageChanges = append(page.StageChanges, stageChangeView{
			to.String(),
			pc.StageTitle(to),
			to == stage+1 && to <= risk.StageLive,
		})
	}
	if page.NeedsTest {
		if _, err := os.Stat(h.conformanceReportPath(reporter)); err == nil {
			page.ReportPath = h.conformanceReportPath(reporter)
			if _, err := h.conformanceProof(pc, reporter); err != nil {
				page.ReportProblem = pc.ErrorText(err)
			}
		}
	}
	if id, err := risk.ParseID(reporter); err == nil {
		page.WeeklyChart, page.IsChartComplete = h.reportsByWeek(pc, id)
	}
	return pc.Render(web.StatusOf(formErr), "institution.html", "Institution", "institutions/"+reporter, page)
}

// precisionText explains how an institution's reporting accuracy was computed; see
// [risk.Policy.Precision].
func (h *Handlers) precisionText(pc *web.Page, institution *apiv1.Institution) (string, error) {
	policy, err := h.Node.Policy(pc.Context())
	if err != nil {
		return "", err
	}
	return pc.Translate("Confirmed reports: %s. Every institution also starts with a credit of %d confirmed reports. A false report counts %d times as much as a confirmed report.",
		explain.FormatNumber(institution.Good), policy.Trust, policy.Penalty), nil
}

// findOpening returns an institution's opening: the line of openings.txt that links its
// pseudonymous reporter id to its name.
func (h *Handlers) findOpening(pc *web.Page, reporter string) (client.NamedCommitmentOpening, error) {
	openings, err := client.LoadOpenings(h.InstitutionNamesPath)
	if err != nil {
		return client.NamedCommitmentOpening{}, err
	}
	index := slices.IndexFunc(openings, func(o client.NamedCommitmentOpening) bool {
		return o.Reporter.String() == reporter
	})
	if index < 0 {
		return client.NamedCommitmentOpening{}, web.Errorf("name: openings.txt beside the profile has no line for this institution; get the line from the colleague who has taken it in")
	}
	return openings[index], nil
}

// findInstitutionNode returns the institution's first node.
func (h *Handlers) findInstitutionNode(pc *web.Page, reporter string) (*apiv1.Node, error) {
	opening, err := h.findOpening(pc, reporter)
	if err != nil {
		return nil, err
	}
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(network.Nodes, func(n *apiv1.Node) bool { return n.Institution == opening.Name })
	if index < 0 {
		return nil, web.Errorf("node: %s has no node in the network yet; ask an operator to invite one (risknet node invite)", opening.Name)
	}
	// Verifies that the node belongs to the institution.
	return h.Node.ItsNode(pc.Context(), opening.Opening, network.Nodes[index].Name)
}

// commonLedgerHead returns the latest ledger size and root hash on which the institution's node and
// the hub agree.
func (h *Handlers) commonLedgerHead(pc *web.Page, reporter string) (risk.Head, error) {
	node, err := h.findInstitutionNode(pc, reporter)
	if err != nil {
		return risk.Head{}, err
	}
	record, err := client.NodeRecord(node)
	if err != nil {
		return risk.Head{}, err
	}
	profile := h.Node.Profile()
	config, err := profile.TLS()
	if err != nil {
		return risk.Head{}, err
	}
	log, err := audit.OpenLog(profile.HTTP, profile.LogKey, config)
	if err != nil {
		return risk.Head{}, err
	}
	defer log.Close()
	return audit.SameRoot(pc.Context(), log, audit.Network{TLS: config}, record)
}

// buildStageCommand builds the command that moves an institution to the requested stage, including
// any proofs that the stage requires.
func (h *Handlers) buildStageCommand(pc *web.Page, values url.Values) (*signing.Command, error) {
	reporter, err := risk.ParseID(pc.PathValue("reporter"))
	if err != nil {
		return nil, web.ErrPageNotFound
	}
	params := &risk.ChangeStage{Reporter: reporter, Comment: strings.TrimSpace(values.Get("comment"))}
	if params.To, err = risk.ParseStage(values.Get("to")); err != nil {
		return nil, web.ErrPageNotFound
	}
	institutionURL := "institutions/" + reporter.String()
	cmd := &signing.Command{
		Title:          "Move an institution",
		FormURL:        institutionURL + "/move",
		ResultURL:      institutionURL,
		Params:         params,
		NeedsQuorum:    params.To.NeedsThreshold() || values.Get("quorate") != "",
		HiddenFields:   []web.Field{{Name: "to", Value: params.To.String()}, {Name: "comment", Value: params.Comment}},
		EditableFields: []web.Field{{Name: "comment", Label: "Comment for the ledger", Value: params.Comment}},
	}
	institution, err := h.Node.FindInstitution(pc.Context(), reporter.String())
	if err != nil {
		return nil, err
	}
	// Ending a suspension restores the previous stage and needs no new proof.
	if institution.Stage == risk.StageSuspended.String() && params.To != risk.StageExited {
		cmd.NeedsQuorum = true
		return cmd, nil
	}
	switch params.To {
	case risk.StageSuspended:
		cmd.ExtraWarnings, err = h.warnAboutRemainingPermits(pc, reporter.String())
	case risk.StageShadow:
		params.Proof, err = h.conformanceProof(pc, reporter.String())
	case risk.StageSigned:
		purposes := values["purposes"]
		if len(purposes) == 0 {
			purposes = []string{"transaction_screening"}
		}
		if params.Purposes, err = client.ParsePurposes(purposes); err != nil {
			return nil, fmt.Errorf("purposes: %w", err)
		}
		addPurposeFields(cmd, purposes)
		var head risk.Head
		head, err = h.commonLedgerHead(pc, reporter.String())
		params.Size, params.Root = head.Size, head.Root
	}
	return cmd, err
}

// stageStep is one step of an institution's admission, from applying to going live.
type stageStep struct {
	Title               string
	IsCurrent, IsFuture bool
}

// admissionSteps returns the admission steps and marks the current one. It returns nil for stages
// that come after going live, such as suspended.
func admissionSteps(l web.Locale, current risk.Stage) (steps []stageStep) {
	if current > risk.StageLive {
		return nil
	}
	for stage := risk.StageApplied; stage <= risk.StageLive; stage++ {
		steps = append(steps, stageStep{l.StageTitle(stage), stage == current, stage > current})
	}
	return steps
}

// displayedWeeks is the number of weeks charted on an institution's page, including the current
// week.
const displayedWeeks = 12

// reportsByWeek returns a chart of an institution's reports, or nil if the ledger cannot be read.
// isComplete is false while the ledger is still being read.
func (h *Handlers) reportsByWeek(pc *web.Page, reporter risk.ID) (result *web.Chart, isComplete bool) {
	thisWeek := ledgercount.StartOfWeek(pc.Now())
	since := thisWeek.AddDate(0, 0, -7*(displayedWeeks-1)).UnixMilli()
	h.weeklyCounter.StartReading(h.Tasks.Context, h.Tasks.Running.Go, since, h.OpenLedgerReader)
	counts := h.weeklyCounter.WaitForCounts(since, web.SlowDataTimeout)
	if counts.Err != nil {
		return nil, true
	}
	result = &web.Chart{Height: 84, HasScale: true}
	var reported uint64
	var falseReports uint64
	for i := range displayedWeeks {
		weekStart := thisWeek.AddDate(0, 0, 7*(i-displayedWeeks+1))
		week := counts.Weeks[ledgercount.ReporterWeek{Reporter: reporter, StartMs: weekStart.UnixMilli()}]
		reported += week.Reported
		falseReports += week.Errors
		// "stop" and "all" are CSS classes.
		weekColumn := web.Column{
			Parts: []web.ColumnPart{{Class: "stop", Count: week.Errors}, {Class: "all", Count: week.Reported}},
			Tooltip: pc.Translate("week of %s: %d reported, %d withdrawn as false reports", pc.FormatDay(weekStart, thisWeek),
				week.Reported, week.Errors),
		}
		if i%3 == 0 {
			weekColumn.AxisLabel = weekStart.Format(pc.Translate("2 Jan"))
		}
		result.Columns = append(result.Columns, weekColumn)
	}
	result.Label = pc.Translate("Last 12 weeks: %d reported, %d withdrawn as false reports", reported, falseReports)
	return result, counts.ReachedOldest && counts.ReachedNewest
}
