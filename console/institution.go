package console

import (
	"context"
	"errors"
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

// institutionView is the page of one institution, with the stages to which it can move.
type institutionView struct {
	institutionRow
	Title           string // name of its stage
	Steps           []stageStep
	Moves           []moveView
	NeedsTest       bool   // next, its node has to pass the conformance test
	PrecisionText   string // calculation of its precision; empty if it had no errors
	Report          string // path of the saved conformance report; empty for none
	TestFault       string // why the conformance report is not sufficient
	AllowedPurposes string // purposes for which it is allowed to use the data
	CanChange       bool   // the hub can change these purposes
	Weeks           *chart // its reports by week; nil if the ledger cannot be read
	Whole           bool   // no week is missing in the chart
	Fault           *fault
}

// moveView is a stage to which the institution can move.
type moveView struct {
	To, Title   string
	IsNextStage bool // it is the next stage on the way to live
}

func (c *Console) institutionPage(v *visit) error { return c.showInstitution(v, nil) }

func (c *Console) showInstitution(v *visit, fault error) error {
	rows, err := c.readAllInstitutions(v)
	if err != nil {
		return err
	}
	reporter := v.PathValue("reporter")
	index := slices.IndexFunc(rows, func(r institutionRow) bool { return r.Reporter == reporter })
	if index < 0 {
		return errors.New(v.translate("reporter: there is no such institution; choose one from the list"))
	}
	stage, _ := risk.ParseStage(rows[index].Stage)
	hasNode := len(rows[index].Nodes) > 0
	page := &institutionView{institutionRow: rows[index], Title: v.stageTitle(stage), Steps: v.stepsOf(stage), NeedsTest: stage == risk.StageSandbox && hasNode, Fault: v.faultOf(fault)}
	if page.Errors > 0 {
		if page.PrecisionText, err = c.precisionText(v, page.Institution); err != nil {
			return err
		}
	}
	if purposes := rows[index].Purposes; purposes != "" && purposes != "none" {
		for name := range strings.SplitSeq(purposes, "+") {
			page.AllowedPurposes += v.word(name) + " "
		}
	}
	page.CanChange = stage.CanChangePurposes() && !page.IsHub()
	if page.IsHub() {
		page.Missing, page.Steps = "", nil
	}
	next := stage.Next()
	if stage == risk.StageSuspended { // the network accepts only the stage before the suspension
		next = append(next, risk.StageLive, risk.StageQuarantined)
	}
	for _, to := range next {
		if !hasNode && (to == risk.StageShadow || to == risk.StageSigned) {
			continue // these moves need a proof about the node
		}
		page.Moves = append(page.Moves, moveView{to.String(), v.stageTitle(to), to == stage+1 && to <= risk.StageLive})
	}
	if page.NeedsTest {
		if _, err := os.Stat(c.reportFile(reporter)); err == nil {
			page.Report = c.reportFile(reporter)
			if _, err := c.conformanceProof(v, reporter); err != nil {
				page.TestFault = err.Error()
			}
		}
	}
	if id, err := risk.ParseID(reporter); err == nil {
		page.Weeks, page.Whole = c.reportsByWeek(v, id)
	}
	status := http.StatusOK
	if fault != nil {
		status = statusOf(fault)
	}
	return v.show(status, "institution.html", "Institution", "institutions/"+reporter, page)
}

// precisionText explains how the precision of an institution with errors was calculated; see
// [risk.Policy.Precision].
func (c *Console) precisionText(v *visit, institution *apiv1.Institution) (string, error) {
	policy, err := c.node.Policy(v.Context())
	if err != nil {
		return "", err
	}
	return fmt.Sprintf(v.either("Confirmed reports: %s, and %d that every institution begins with. An error counts %d times.", "已印证的报送 %s 笔，另为每家机构初始计入 %d 笔；每次误报按 %d 笔计算。"),
		explain.Many(institution.Good), policy.Trust, policy.Penalty), nil
}

// reportFile returns the path of the report about an institution's conformance test, which shows
// that its node answers checks correctly. The report's hash enters the ledger. Callers look up the
// reporting id before they read or write the file, so the path cannot lead to another directory.
func (c *Console) reportFile(reporter string) string {
	return filepath.Join(filepath.Dir(c.openings), "conformance-"+reporter+".json")
}

// openingOf returns the line of openings.txt that proves which institution has a reporting id.
func (c *Console) openingOf(v *visit, reporter string) (client.NamedOpening, error) {
	openings, err := client.LoadOpenings(c.openings)
	if err != nil {
		return client.NamedOpening{}, err
	}
	index := slices.IndexFunc(openings, func(o client.NamedOpening) bool { return o.Reporter.String() == reporter })
	if index < 0 {
		return client.NamedOpening{}, errors.New(v.translate("name: openings.txt beside the profile has no line for this institution; get the line from the colleague who has taken it in"))
	}
	return openings[index], nil
}

// nodeOf returns the institution's node, or the first one if it has several.
func (c *Console) nodeOf(v *visit, reporter string) (*apiv1.Node, error) {
	opening, err := c.openingOf(v, reporter)
	if err != nil {
		return nil, err
	}
	network, err := c.node.Network(v.Context())
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(network.Nodes, func(n *apiv1.Node) bool { return n.Institution == opening.Name })
	if index < 0 {
		return nil, errors.New(v.translate("node: %s has no node in the network yet; have one invited (risknet node invite)", opening.Name))
	}
	return c.node.ItsNode(v.Context(), opening.Opening, network.Nodes[index].Name)
}

// conformanceProof returns the proof for the move to the trial in production: the hash of the
// report of a conformance test that the institution's node has passed.
func (c *Console) conformanceProof(v *visit, reporter string) (proof risk.Hash, err error) {
	node, err := c.nodeOf(v, reporter)
	if err == nil {
		err = c.node.KnowsItsReporter(v.Context(), node.Name)
	}
	if err != nil {
		return proof, err
	}
	text, err := os.ReadFile(c.reportFile(reporter))
	if err != nil {
		return proof, errors.New(v.translate("proof: is missing; run the conformance test first"))
	}
	if proof, err = c.node.ProveNode(v.Context(), node, text); err != nil {
		err = fmt.Errorf("proof: %w", err)
	}
	return proof, err
}

// commonHead compares the ledger of the institution's node with the hub's. It returns the newest
// head (size and root of a ledger) that both have.
func (c *Console) commonHead(v *visit, reporter string) (risk.Head, error) {
	node, err := c.nodeOf(v, reporter)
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
	return audit.SameRoot(v.Context(), log, audit.Network{TLS: config}, record)
}

func (c *Console) movePage(v *visit) error {
	o, err := c.moveOrder(v, v.URL.Query())
	if err != nil {
		return c.showInstitution(v, err)
	}
	return v.showOrder(o)
}

func (c *Console) moveInstitution(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	o, err := c.moveOrder(v, v.PostForm)
	if err != nil {
		return c.showInstitution(v, err)
	}
	return c.signOrder(v, o)
}

// moveOrder reads the stage to which an institution is to move, and collects the proofs that the
// move needs.
func (c *Console) moveOrder(v *visit, values url.Values) (*hubOrder, error) {
	reporter, err := risk.ParseID(v.PathValue("reporter"))
	if err != nil {
		return nil, errNoPage
	}
	params := &risk.Advance{Reporter: reporter, Comment: strings.TrimSpace(values.Get("comment"))}
	if params.To, err = risk.ParseStage(values.Get("to")); err != nil {
		return nil, errNoPage
	}
	pageAddress := "institutions/" + reporter.String()
	order := &hubOrder{Title: "Move an institution", action: pageAddress + "/move", back: pageAddress, params: params, needsQuorum: params.To.Quorate() || values.Get("quorate") != "",
		hidden: []field{{Name: "to", Value: params.To.String()}, {Name: "comment", Value: params.Comment}},
		fields: []field{{Name: "comment", Label: "Comment for the ledger", Value: params.Comment}}}
	institution, err := c.node.FindInstitution(v.Context(), reporter.String())
	if err != nil {
		return nil, err
	}
	// The institution returns to its stage before the suspension, so it needs no new proof.
	if institution.Stage == risk.StageSuspended.String() && params.To != risk.StageExited {
		order.needsQuorum = true
		return order, nil
	}
	switch params.To {
	case risk.StageSuspended:
		order.notes, err = c.warnOfOpenProducts(v, reporter.String())
	case risk.StageShadow:
		params.Proof, err = c.conformanceProof(v, reporter.String())
	case risk.StageSigned:
		chosen := values["purposes"]
		if len(chosen) == 0 {
			chosen = []string{"transaction_screening"}
		}
		if params.Purposes, err = client.ParsePurposes(chosen); err != nil {
			return nil, fmt.Errorf("purposes: %w", err)
		}
		order.addPurposeFields(chosen)
		var head risk.Head
		head, err = c.commonHead(v, reporter.String())
		params.Size, params.Root = head.Size, head.Root
	}
	return order, err
}

// handleConformance saves the conformance report that an institution has sent, or runs the
// conformance test at its node.
func (c *Console) handleConformance(v *visit) error {
	text, _, err := v.upload("file", maxForm)
	if err != nil {
		return err
	}
	reporter := v.PathValue("reporter")
	node, err := c.nodeOf(v, reporter)
	if err != nil {
		return c.showInstitution(v, err)
	}
	if v.PostForm.Get("do") != "run" {
		if _, err = c.node.ProveNode(v.Context(), node, text); err != nil {
			return c.showInstitution(v, fmt.Errorf("file: %w", err))
		}
		if err := os.WriteFile(c.reportFile(reporter), text, 0o600); err != nil {
			return err
		}
		return v.redirect("institutions/" + reporter)
	}
	author, err := c.node.Author(v.Context())
	if err != nil {
		return err
	}
	number := c.tasks.start(func(ctx context.Context, t *task) (any, error) {
		return c.runConformance(ctx, t, v.locale, author, node, reporter)
	})
	return v.redirect("institutions/" + reporter + "/run/" + strconv.Itoa(number))
}

// conformanceWait is the longest time that an institution's node can take to receive the listings
// for the test.
const conformanceWait = time.Minute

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
	for began := time.Now(); ; {
		status, err := c.node.Status(ctx)
		if err != nil {
			return nil, err
		}
		index := slices.IndexFunc(status, func(n *apiv1.StatusRow) bool { return n.Name == node.Name })
		if index >= 0 && status[index].Size >= network.Head.GetSize() {
			break
		}
		if time.Since(began) > conformanceWait {
			return nil, errors.New(l.translate("node: %s has not caught up; see Network, and run the test again later", node.Name))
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
	return report, os.WriteFile(c.reportFile(reporter), text, 0o600)
}

// conformanceView is the result of a conformance test.
type conformanceView struct {
	*client.Conformance
	Reporter string
	File     string
}

func (c *Console) conformancePage(v *visit) error {
	report, err := resultOf[*client.Conformance](c, v, "task", "Conformance test")
	if report == nil || err != nil {
		return err
	}
	reporter := v.PathValue("reporter")
	return v.show(http.StatusOK, "conformance.html", "Conformance test", "", &conformanceView{report, reporter, c.reportFile(reporter)})
}
