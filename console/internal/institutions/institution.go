package institutions

import (
	"net/url"
	"os"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/columnchart"
	"github.com/risknet/risknet/console/internal/ledgercount"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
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
	WeeklyChart       *columnchart.Chart // reports per week; nil if the ledger is unreadable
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
		return web.Errorf("reporter: institution not found; select one from the list")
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
	candidate := h.candidate(reporter)
	if _, err := os.Stat(candidate.ReportPath()); err == nil && page.NeedsTest {
		page.ReportPath = candidate.ReportPath()
		if _, err := candidate.Proof(pc.Context(), h.Node); err != nil {
			page.ReportProblem = pc.ErrorText(err)
		}
	}
	page.WeeklyChart, page.IsChartComplete = h.reportsByWeek(pc, candidate.Reporter)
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

// candidate returns the institution with this reporting id. No institution has a malformed one.
func (h *Handlers) candidate(reporter string) usecase.AdmissionCandidate {
	id, _ := risk.ParseID(reporter)
	return usecase.AdmissionCandidate{Reporter: id, NamesFile: h.InstitutionNamesPath}
}

// buildStageCommand builds the command that moves an institution to the requested stage.
func (h *Handlers) buildStageCommand(pc *web.Page, values url.Values) (*signing.Command, error) {
	reporter, err := risk.ParseID(pc.PathValue("reporter"))
	if err != nil {
		return nil, web.ErrPageNotFound
	}
	comment := strings.TrimSpace(values.Get("comment"))
	request := usecase.MoveInstitution{Institution: h.candidate(reporter.String()), Comment: comment, Prepares: true}
	if request.To, err = risk.ParseStage(values.Get("to")); err != nil {
		return nil, web.ErrPageNotFound
	}
	institution, err := h.Node.FindInstitution(pc.Context(), reporter.String())
	if err != nil {
		return nil, err
	}
	institutionURL := "institutions/" + reporter.String()
	cmd := &signing.Command{
		Title:          "Change admission stage",
		FormURL:        institutionURL + "/move",
		ResultURL:      institutionURL,
		HiddenFields:   []web.Field{{Name: "to", Value: request.To.String()}, {Name: "comment", Value: comment}},
		EditableFields: []web.Field{{Name: "comment", Label: "Ledger comment", Value: comment}},
	}
	if request.To == risk.StageSigned && institution.Stage == risk.StageShadow.String() {
		request.Purposes = values["purposes"]
		if len(request.Purposes) == 0 && !values.Has("comment") { // the form has not been submitted yet
			request.Purposes = []string{"transaction_screening"}
		}
		addPurposeFields(cmd, request.Purposes)
	}
	plan, err := request.Plan(pc.Context(), h.Node)
	if problem.KindOf(err) == problem.Usage { // the person can correct the form
		cmd.Err = err
		return cmd, nil
	}
	if err != nil {
		return nil, err
	}
	cmd.Params, cmd.Apply = plan.Params, plan.Apply
	cmd.NeedsQuorum = plan.NeedsQuorum || values.Get("quorate") != ""
	if request.To == risk.StageSuspended || request.To == risk.StageExited {
		cmd.ExtraWarnings, err = h.warnAboutRemainingPermits(pc, reporter.String())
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
func (h *Handlers) reportsByWeek(pc *web.Page, reporter risk.ID) (result *columnchart.Chart, isComplete bool) {
	thisWeek := ledgercount.StartOfWeek(pc.Now())
	since := thisWeek.AddDate(0, 0, -7*(displayedWeeks-1)).UnixMilli()
	h.weeklyCounter.StartReading(h.Tasks.Context, h.Tasks.Running.Go, since, h.OpenLedgerReader)
	counts := h.weeklyCounter.WaitForCounts(since, web.SlowDataTimeout)
	if counts.Err != nil {
		return nil, true
	}
	result = &columnchart.Chart{Height: 84, HasScale: true}
	var reported uint64
	var falseReports uint64
	for i := range displayedWeeks {
		weekStart := thisWeek.AddDate(0, 0, 7*(i-displayedWeeks+1))
		week := counts.Weeks[ledgercount.ReporterWeek{Reporter: reporter, StartMs: weekStart.UnixMilli()}]
		reported += week.Reported
		falseReports += week.Errors
		// "stop" and "all" are CSS classes.
		weekColumn := columnchart.Column{
			Parts: []columnchart.ColumnPart{{Class: "stop", Count: week.Errors}, {Class: "all", Count: week.Reported}},
			Tooltip: pc.Translate("week of %s: %d reported, %d lifted as errors", pc.FormatDay(weekStart, thisWeek),
				week.Reported, week.Errors),
		}
		if i%3 == 0 {
			weekColumn.AxisLabel = weekStart.Format(pc.Translate("2 Jan"))
		}
		result.Columns = append(result.Columns, weekColumn)
	}
	result.Label = pc.Translate("Last 12 weeks: %d reported, %d lifted as errors", reported, falseReports)
	return result, counts.ReachedOldest && counts.ReachedNewest
}
