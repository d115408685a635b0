package console

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/client"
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
	WeeklyChart       *chart // reports per week; nil if the ledger is unreadable
	IsChartComplete   bool
	Error             *errorView
}

// stageChangeView is a stage to which the institution can be moved.
type stageChangeView struct {
	To, Title   string
	IsNextStage bool // the regular next step towards going live
}

func (c *Console) institutionPage(pc *pageContext) error { return c.showInstitution(pc, nil) }

func (c *Console) showInstitution(pc *pageContext, formErr error) error {
	rows, err := c.readAllInstitutions(pc)
	if err != nil {
		return err
	}
	reporter := pc.PathValue("reporter")
	index := slices.IndexFunc(rows, func(r institutionRow) bool { return r.Reporter == reporter })
	if index < 0 {
		return newPageError("reporter: there is no such institution; choose one from the list")
	}
	stage, _ := risk.ParseStage(rows[index].Stage)
	hasNode := len(rows[index].Nodes) > 0
	page := &institutionView{institutionRow: rows[index], Title: pc.stageTitle(stage), Steps: pc.admissionSteps(stage), NeedsTest: stage == risk.StageSandbox && hasNode, Error: pc.explainError(formErr)}
	if page.Errors > 0 {
		if page.PrecisionText, err = c.precisionText(pc, page.Institution); err != nil {
			return err
		}
	}
	if purposes := rows[index].Purposes; purposes != "" && purposes != "none" {
		for name := range strings.SplitSeq(purposes, "+") {
			page.AllowedPurposes += pc.termLabel(name) + " "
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
		page.StageChanges = append(page.StageChanges, stageChangeView{to.String(), pc.stageTitle(to), to == stage+1 && to <= risk.StageLive})
	}
	if page.NeedsTest {
		if _, err := os.Stat(c.conformanceReportPath(reporter)); err == nil {
			page.ReportPath = c.conformanceReportPath(reporter)
			if _, err := c.conformanceProof(pc, reporter); err != nil {
				page.ReportProblem = pc.errorText(err)
			}
		}
	}
	if id, err := risk.ParseID(reporter); err == nil {
		page.WeeklyChart, page.IsChartComplete = c.reportsByWeek(pc, id)
	}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return pc.render(status, "institution.html", "Institution", "institutions/"+reporter, page)
}

// precisionText explains how an institution's reporting accuracy was computed; see
// [risk.Policy.Precision].
func (c *Console) precisionText(pc *pageContext, institution *apiv1.Institution) (string, error) {
	policy, err := c.node.Policy(pc.Context())
	if err != nil {
		return "", err
	}
	return pc.translate("Confirmed reports: %s. Every institution also starts with a credit of %d confirmed reports. A false report counts %d times as much as a confirmed report.",
		explain.FormatNumber(institution.Good), policy.Trust, policy.Penalty), nil
}

// conformanceReportPath returns the path of an institution's conformance report, which shows that
// its node answers checks correctly. The report's hash is recorded in the ledger. To prevent
// path traversal, callers must verify that reporter is a known id before they use the file.
func (c *Console) conformanceReportPath(reporter string) string {
	return filepath.Join(filepath.Dir(c.institutionNamesPath), "conformance-"+reporter+".json")
}

// findOpening returns an institution's opening: the line of openings.txt that links its
// pseudonymous reporter id to its name.
func (c *Console) findOpening(pc *pageContext, reporter string) (client.NamedCommitmentOpening, error) {
	openings, err := client.LoadOpenings(c.institutionNamesPath)
	if err != nil {
		return client.NamedCommitmentOpening{}, err
	}
	index := slices.IndexFunc(openings, func(o client.NamedCommitmentOpening) bool { return o.Reporter.String() == reporter })
	if index < 0 {
		return client.NamedCommitmentOpening{}, newPageError("name: openings.txt beside the profile has no line for this institution; get the line from the colleague who has taken it in")
	}
	return openings[index], nil
}

// findInstitutionNode returns the institution's first node.
func (c *Console) findInstitutionNode(pc *pageContext, reporter string) (*apiv1.Node, error) {
	opening, err := c.findOpening(pc, reporter)
	if err != nil {
		return nil, err
	}
	network, err := c.node.Network(pc.Context())
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(network.Nodes, func(n *apiv1.Node) bool { return n.Institution == opening.Name })
	if index < 0 {
		return nil, newPageError("node: %s has no node in the network yet; ask an operator to invite one (risknet node invite)", opening.Name)
	}
	return c.node.ItsNode(pc.Context(), opening.Opening, network.Nodes[index].Name) // verifies that the node belongs to the institution
}

// conformanceProof returns the hash of the institution's conformance report, or an error if the
// node has not passed the test. Moving an institution to [risk.StageShadow] requires this hash.
func (c *Console) conformanceProof(pc *pageContext, reporter string) (proof risk.Hash, err error) {
	node, err := c.findInstitutionNode(pc, reporter)
	if err == nil {
		err = c.node.KnowsItsReporter(pc.Context(), node.Name) // fails if the node lacks the reporter id
	}
	if err != nil {
		return proof, err
	}
	text, err := os.ReadFile(c.conformanceReportPath(reporter))
	if err != nil {
		return proof, newPageError("proof: is missing; run the conformance test first")
	}
	if proof, err = c.node.ProveNode(pc.Context(), node, text); err != nil {
		err = fmt.Errorf("proof: %w", err)
	}
	return proof, err
}

// commonLedgerHead returns the latest ledger size and root hash on which the institution's node and
// the hub agree.
func (c *Console) commonLedgerHead(pc *pageContext, reporter string) (risk.Head, error) {
	node, err := c.findInstitutionNode(pc, reporter)
	if err != nil {
		return risk.Head{}, err
	}
	record, err := client.NodeRecord(node)
	if err != nil {
		return risk.Head{}, err
	}
	profile := c.node.Profile()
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

func (c *Console) stageChangePage(pc *pageContext) error {
	cmd, err := c.buildStageCommand(pc, pc.URL.Query())
	if err != nil {
		return c.showInstitution(pc, err)
	}
	return pc.showHubCommand(cmd)
}

func (c *Console) changeStage(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	cmd, err := c.buildStageCommand(pc, pc.PostForm)
	if err != nil {
		return c.showInstitution(pc, err)
	}
	return c.signHubCommand(pc, cmd)
}

// buildStageCommand builds the command that moves an institution to the requested stage, including
// any proofs that the stage requires.
func (c *Console) buildStageCommand(pc *pageContext, values url.Values) (*hubCommand, error) {
	reporter, err := risk.ParseID(pc.PathValue("reporter"))
	if err != nil {
		return nil, errPageNotFound
	}
	params := &risk.ChangeStage{Reporter: reporter, Comment: strings.TrimSpace(values.Get("comment"))}
	if params.To, err = risk.ParseStage(values.Get("to")); err != nil {
		return nil, errPageNotFound
	}
	institutionURL := "institutions/" + reporter.String()
	cmd := &hubCommand{Title: "Move an institution", formURL: institutionURL + "/move", resultURL: institutionURL, params: params, needsQuorum: params.To.NeedsThreshold() || values.Get("quorate") != "",
		hiddenFields:   []field{{Name: "to", Value: params.To.String()}, {Name: "comment", Value: params.Comment}},
		editableFields: []field{{Name: "comment", Label: "Comment for the ledger", Value: params.Comment}}}
	institution, err := c.node.FindInstitution(pc.Context(), reporter.String())
	if err != nil {
		return nil, err
	}
	// Ending a suspension restores the previous stage and needs no new proof.
	if institution.Stage == risk.StageSuspended.String() && params.To != risk.StageExited {
		cmd.needsQuorum = true
		return cmd, nil
	}
	switch params.To {
	case risk.StageSuspended:
		cmd.extraWarnings, err = c.warnAboutRemainingPermits(pc, reporter.String())
	case risk.StageShadow:
		params.Proof, err = c.conformanceProof(pc, reporter.String())
	case risk.StageSigned:
		purposes := values["purposes"]
		if len(purposes) == 0 {
			purposes = []string{"transaction_screening"}
		}
		if params.Purposes, err = client.ParsePurposes(purposes); err != nil {
			return nil, fmt.Errorf("purposes: %w", err)
		}
		cmd.addPurposeFields(purposes)
		var head risk.Head
		head, err = c.commonLedgerHead(pc, reporter.String())
		params.Size, params.Root = head.Size, head.Root
	}
	return cmd, err
}

// handleConformance either saves an uploaded conformance report or runs the test against the
// institution's node.
func (c *Console) handleConformance(pc *pageContext) error {
	text, _, err := pc.readFormFile("file", maxFormBytes)
	if err != nil {
		return err
	}
	reporter := pc.PathValue("reporter")
	node, err := c.findInstitutionNode(pc, reporter)
	if err != nil {
		return c.showInstitution(pc, err)
	}
	if pc.PostForm.Get("do") != "run" {
		if _, err = c.node.ProveNode(pc.Context(), node, text); err != nil {
			return c.showInstitution(pc, fmt.Errorf("file: %w", err))
		}
		if err := os.WriteFile(c.conformanceReportPath(reporter), text, 0o600); err != nil {
			return err
		}
		return pc.redirect("institutions/" + reporter)
	}
	author, err := c.node.Author(pc.Context())
	if err != nil {
		return err
	}
	number := c.tasks.start(func(ctx context.Context, t *task) (any, error) {
		return c.runConformance(ctx, t, pc.locale, author, node, reporter)
	})
	return pc.redirect("institutions/" + reporter + "/run/" + strconv.Itoa(number))
}

// conformanceTimeout is how long to wait for the test listings to reach the institution's node.
const conformanceTimeout = time.Minute

func (c *Console) runConformance(ctx context.Context, t *task, l locale, author *client.Author, node *apiv1.Node, reporter string) (*client.Conformance, error) {
	t.setProgress(progress{Text: l.translate("Identifiers that only the test uses are being listed.")})
	keys, err := c.node.FreshKeyring(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := client.PublishConformance(ctx, author, keys); err != nil {
		return nil, err
	}
	network, err := c.node.Network(ctx)
	if err != nil {
		return nil, err
	}
	t.setProgress(progress{Text: l.translate("The node of the institution is catching up.")})
	for start := time.Now(); ; {
		status, err := c.node.Status(ctx)
		if err != nil {
			return nil, err
		}
		index := slices.IndexFunc(status, func(n *apiv1.StatusRow) bool { return n.Name == node.Name })
		if index >= 0 && status[index].Size >= network.Head.GetSize() {
			break
		}
		if time.Since(start) > conformanceTimeout {
			return nil, newPageError("node: %s has not caught up; see Network, and run the test again later", node.Name)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(time.Second / 2):
		}
	}
	t.setProgress(progress{Text: l.translate("The node of the institution is being tested.")})
	report, text, err := c.node.ConformanceAt(ctx, node, reporter)
	if err != nil {
		return nil, err
	}
	return report, os.WriteFile(c.conformanceReportPath(reporter), text, 0o600)
}

// conformanceView is the result of a conformance test.
type conformanceView struct {
	*client.Conformance
	Reporter string
	File     string
}

func (c *Console) conformancePage(pc *pageContext) error {
	report, err := taskResult[*client.Conformance](pc, "task", "Conformance test")
	if report == nil || err != nil {
		return err
	}
	reporter := pc.PathValue("reporter")
	return pc.render(http.StatusOK, "conformance.html", "Conformance test", "", &conformanceView{report, reporter, c.conformanceReportPath(reporter)})
}
