package auditor

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/jobs/explain"
)

// verifyView is the page where an auditor verifies the ledger and the data stored on each node. It
// shows the latest report.
type verifyView struct {
	Error           *web.ErrorView      // why the last verification did not finish
	Report          *verificationReport // nil if nothing has been verified yet
	IsClean         bool
	Verdict         web.Verdict
	Aspects         []verifiedAspect
	UnreadableNodes string
	SignedBy        string
	Cosigners       []string
	Problems        []problemView
	Nodes           []nodeResult
	ResultsDir      string
	Task            *web.Todo     // the auditor's next to-do item, or nil
	IsComplete      bool          // the whole ledger is verified
	Headline        *web.Headline // nil if the ledger cannot be read
	IsLoading       bool          // the newest entries are still loading
}

// verifiedAspect is the result of one aspect of a verification, such as the signatures.
type verifiedAspect struct{ Tone, Text, Explanation string }

// nodeResult is the result for one node. Explanation is set if the node failed.
type nodeResult struct {
	verifiedNode
	Explanation string
}

// nodeResults returns the result to show for each node. It replaces connection errors with a plain
// explanation, and leaves other errors as they are.
func nodeResults(l web.Locale, nodes []verifiedNode) (results []nodeResult) {
	for _, n := range nodes {
		result := nodeResult{n, n.Error}
		if n.Answer == nodeUnreadable && n.hasNotResponded() {
			result.Explanation = l.Translate("The node did not respond. Repeat the verification when the node is running again.")
		}
		results = append(results, result)
	}
	return results
}

type problemView struct{ Text, Detail, Evidence string }

var errNotAuditor = web.Errorf("profile: this is a member profile, but only the auditor and the hub may read a node's records; open the console with an auditor or hub profile")

func (h *Handlers) verifyPage(pc *web.Page) error {
	if h.resultsDir == "" {
		return errNotAuditor
	}
	h.mu.Lock()
	taskID := h.verifyTask
	h.mu.Unlock()
	var taskErr error
	if t := h.Tasks.Get(taskID); t != nil {
		if !t.HasEnded() {
			return pc.ShowProgress("Verify the ledger", t)
		}
		taskErr = t.Err
	}
	lastReport, err := loadLastReport(h.resultsDir)
	page := &verifyView{Report: lastReport, Error: explainAuditError(pc, cmp.Or(taskErr, err)), ResultsDir: h.resultsDir}
	size, sizeErr := h.ledgerSize(pc.Context())
	if sizeErr == nil {
		page.Task = verificationTodo(pc, lastReport, size)
		page.IsComplete = lastReport.countUnverified(size) == 0
		if newest := h.cachedNewestEntries(lastReport, size); newest == nil {
			page.IsLoading = true
		} else if reporterNames, err := h.LoadNames(pc); err == nil {
			page.Headline = ledgerHeadline(pc, lastReport, newest, reporterNames)
		} else {
			return err
		}
	}
	if lastReport != nil {
		page.IsClean = lastReport.hasNoProblems()
		page.UnreadableNodes = formatNodes(pc.Locale, lastReport.UnreadableNodes())
		page.SignedBy = FormatNode(pc.Locale, lastReport.SignedBy)
		page.Nodes = nodeResults(pc.Locale, lastReport.Nodes)
		page.Verdict = verificationVerdict(pc.Locale, lastReport, lastReport.countUnverified(size), sizeErr == nil)
		page.Aspects = verifiedAspects(pc.Locale, lastReport)
		for _, cosigner := range lastReport.Cosigned {
			page.Cosigners = append(page.Cosigners,
				pc.Translate("%s at %s", FormatNode(pc.Locale, cosigner), web.FormatTime(cosigner.AtMS)))
		}
		for _, p := range lastReport.Problems {
			page.Problems = append(page.Problems, problemView{problemText(pc.Locale, &p), pc.Localize(p.Text, p.TextZH), p.Evidence})
		}
	}
	return pc.Render(http.StatusOK, "verify.html", "Verify the ledger", "verify", page)
}

// verificationVerdict summarizes a verification in one sentence. On success, it also
// mentions any nodes and newer entries that were not checked. unverifiedCount is meaningful only if
// isSizeKnown is true.
func verificationVerdict(l web.Locale, r *verificationReport, unverifiedCount uint64, isSizeKnown bool) web.Verdict {
	if !r.hasNoProblems() {
		return web.Verdict{
			Text:        l.Translate("Problems found."),
			Explanation: l.Translate("The problems and the affected nodes are listed below."),
		}
	}
	result := web.Verdict{
		Text:        l.Translate("No problems found."),
		Explanation: describeIntactLedger(l, r.Size),
	}
	switch unreadable, nodeCount := len(r.UnreadableNodes()), len(r.Nodes); {
	case unreadable == 0 && nodeCount > 0 && (unverifiedCount > 0 || !isSizeKnown):
		result.Explanation = l.JoinSentences(result.Explanation, l.Translate("The copies on all %d nodes were also verified.", nodeCount))
	case unreadable == 0 && nodeCount > 0:
		result.Explanation = l.JoinSentences(result.Explanation, l.Translate("Everything was verified, including the copies on all %d nodes.", nodeCount))
	case unreadable > 0:
		result.Text = l.JoinSentences(result.Text, l.Translate("Copies that could not be verified: %d of %d.", unreadable, nodeCount))
	}
	if !isSizeKnown {
		result.Explanation = l.JoinSentences(result.Explanation, l.Translate("There may be newer entries; the node did not report the current ledger size."))
	} else if unverifiedCount > 0 {
		result.Text = l.JoinSentences(result.Text, l.Translate("Newer entries, not verified yet: %s.", explain.FormatNumber(unverifiedCount)))
	}
	return result
}

// describeIntactLedger says that a ledger of the given size is intact. Its entries are numbered from 0.
func describeIntactLedger(l web.Locale, size uint64) string {
	count := explain.FormatNumber(size)
	if size < 2 {
		return l.Translate("%s entries since the network was created. No entry has been changed, removed or inserted.", count)
	}
	return l.Translate("%s entries since the network was created (numbers 0 to %d). No entry has been changed, removed or inserted.",
		count, size-1)
}

func describeEntryCount(l web.Locale, size uint64) string {
	if size < 2 {
		return l.Translate("{ledger}Entries: %d.", size)
	}
	return l.Translate("{ledger}Entries: %d (numbers 0 to %d).", size, size-1)
}

// verifiedAspects returns the result of each aspect of a verification, or nil if the ledger did not
// pass.
func verifiedAspects(l web.Locale, r *verificationReport) []verifiedAspect {
	if !r.Passed {
		return nil
	}
	historyText := l.Translate("Nodes that signed this same ledger: %d.", 1+len(r.Cosigned))
	if r.Before > 0 { // Before: the number of entries verified earlier
		historyText = l.JoinSentences(historyText, l.Translate("The ledger still begins with the %s entries verified earlier.", explain.FormatNumber(r.Before)))
	}
	matchingCopies, tone := 0, "good"
	for _, n := range r.Nodes {
		if n.Answer == nodeMatches {
			matchingCopies++
		}
	}
	if matchingCopies < len(r.Nodes) {
		tone = "warn"
	}
	return []verifiedAspect{
		{
			"good", l.Translate("{verified}%s signatures", explain.FormatNumber(r.Size)),
			l.Translate("Each entry was signed by an authorized institution, with a key that was valid at the time."),
		},
		{
			"good", l.Translate("{verified}%s results", explain.FormatNumber(r.Size)),
			l.Translate("Each result was recomputed on this machine and follows from the preceding entries."),
		},
		{"good", l.Translate("Single history"), historyText},
		{
			tone, l.Translate("%d of %d copies", matchingCopies, len(r.Nodes)),
			l.Translate("The data stored at these nodes matches the ledger."),
		},
	}
}

// startVerification starts a verification, unless one is already running.
func (h *Handlers) startVerification(pc *web.Page) error {
	if h.resultsDir == "" {
		return errNotAuditor
	}
	fromScratch := pc.PostForm.Get("anew") != ""
	h.mu.Lock()
	defer h.mu.Unlock()
	if t := h.Tasks.Get(h.verifyTask); t == nil || t.HasEnded() {
		lang := pc.Locale
		h.verifyTask = h.Tasks.Start(func(ctx context.Context, t *web.Task) (any, error) {
			return nil, h.runVerification(ctx, t, lang, fromScratch)
		})
	}
	return pc.Redirect("verify")
}

func (h *Handlers) runVerification(ctx context.Context, t *web.Task, lang web.Locale, fromScratch bool) error {
	ledger, err := h.openLedger()
	if err != nil {
		return err
	}
	defer ledger.Close()
	nodes, _ := ledger.Nodes(ctx) // needed only for names, so errors are ignored
	audit.LimitMemory()
	report := &verificationReport{BeganMS: wallclock.Now().UnixMilli()}
	showEntryProgress := func(done, total uint64) {
		t.SetProgress(web.Progress{Text: lang.Translate("Verifying each ledger entry."), Done: done, Total: total})
	}
	showNodeProgress := func(done, total int) {
		t.SetProgress(web.Progress{
			Text:  lang.Translate("The ledger passed verification. Now verifying the data stored at each node, which can take several minutes."),
			Done:  uint64(done),
			Total: uint64(total),
		})
	}
	showEntryProgress(0, 0)
	// Verify the ledger first, then the data stored on each node (States). The Passed callback runs
	// between the two steps. The results are saved in h.resultsDir.
	outcome, err := ledger.Verify(ctx, audit.Verification{
		States:   true,
		Evidence: true,
		Passed:   func() { showNodeProgress(0, len(nodes)) },
		Options: audit.Options{
			Keep:     h.resultsDir,
			Anew:     fromScratch,
			Progress: showEntryProgress,
			Checked:  showNodeProgress,
		},
	})
	if err != nil {
		if _, isFinding := problemFromError(err); !isFinding || outcome == nil || ctx.Err() != nil {
			return err
		}
	}
	report.addResults(outcome, err, nodes, h.Node.Profile().HTTP)
	report.EndedMS = wallclock.Now().UnixMilli()
	if lastReport, err := loadLastReport(h.resultsDir); err == nil && lastReport != nil {
		report.Earlier = append([]earlierReport{
			{lastReport.EndedMS, lastReport.Size, lastReport.Before == 0, lastReport.hasNoProblems()},
		}, lastReport.Earlier...)
		report.Earlier = report.Earlier[:min(len(report.Earlier), maxEarlierReports)]
	}
	return errors.Join(report.saveEvidence(h.resultsDir, outcome.Alarms), report.save(h.resultsDir))
}

// lastReport returns the latest report, or an error if there is none.
func (h *Handlers) lastReport() (*verificationReport, error) {
	if h.resultsDir == "" {
		return nil, errNotAuditor
	}
	lastReport, err := loadLastReport(h.resultsDir)
	if err == nil && lastReport == nil {
		err = web.Errorf("path: nothing has been verified yet; start on the Verify page")
	}
	return lastReport, err
}

func (h *Handlers) verifyCSV(pc *web.Page) error {
	report, err := h.lastReport()
	if err != nil {
		return err
	}
	type finding struct{ node, institution, size, records, result, details string }
	var rows []finding
	for _, n := range report.Nodes {
		rows = append(rows, finding{
			node:        n.Name,
			institution: n.Institution,
			size:        web.NumberCell(n.Size),
			records:     web.NumberCell(n.Records),
			result:      pc.TermLabel(n.Answer),
			details:     n.Error,
		})
	}
	for _, p := range report.Problems {
		if p.Kind != problemNodeRecords { // already listed in the nodes' rows
			rows = append(rows, finding{
				node:    formatNodes(pc.Locale, p.Accused),
				result:  problemText(pc.Locale, &p),
				details: p.Text,
			})
		}
	}
	table := web.NewTable(pc, "verify", rows)
	table.AddColumn("Verified at", func(finding) string { return web.TimeCell(report.EndedMS) })
	table.AddColumn("Ledger", func(finding) string { return report.Origin })
	table.AddColumn("Entries verified before", func(finding) string { return web.NumberCell(report.Before) })
	table.AddColumn("Ledger size", func(finding) string { return web.NumberCell(report.Size) })
	table.AddColumn("Root", func(finding) string { return report.Root })
	table.AddColumn("Signed by", func(finding) string { return FormatNode(pc.Locale, report.SignedBy) })
	table.AddColumn("Node", func(f finding) string { return f.node })
	table.AddColumn("Institution", func(f finding) string { return f.institution })
	table.AddColumn("Ledger size of the node", func(f finding) string { return f.size })
	table.AddColumn("Records", func(f finding) string { return f.records })
	table.AddColumn("Result", func(f finding) string { return f.result })
	table.AddColumn("Details", func(f finding) string { return f.details })
	return table.SendCSV("verified-" + time.UnixMilli(report.EndedMS).Format(time.DateOnly))
}

// sendEvidence serves an evidence file. Anyone who knows the network's id can verify the evidence.
func (h *Handlers) sendEvidence(pc *web.Page) error {
	report, err := h.lastReport()
	if err != nil {
		return err
	}
	name := pc.PathValue("file")
	if name == "" || !slices.ContainsFunc(report.Problems, func(p auditProblem) bool { return p.Evidence == name }) {
		return web.ErrPageNotFound
	}
	data, err := os.ReadFile(filepath.Join(h.resultsDir, name))
	if err != nil {
		return err
	}
	return pc.SendFile(name, data)
}
