package auditor

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/audit"
)

// verificationReport is the result of verifying the ledger, suitable for filing with a regulator.
// The latest report is stored locally, along with the state needed to resume verification later.
type verificationReport struct {
	BeganMS, EndedMS int64
	Origin, Network  string // the ledger's name and the network's id
	Root             string
	Before, Size     uint64 // Before counts the entries verified by earlier runs; Size counts all entries
	SignedBy         NodeIdentity
	Cosigned         []NodeIdentity
	Passed           bool // all entries were verified
	Nodes            []verifiedNode
	Problems         []auditProblem
	Earlier          []earlierReport // newest first
}

// hasNoProblems reports whether the verification found nothing wrong. Unlike Passed, it also covers
// the records stored on each node.
func (r *verificationReport) hasNoProblems() bool { return len(r.Problems) == 0 }

// countUnverified returns how many entries are unverified in a ledger of the given size. If r is
// nil or unsuccessful, all entries count as unverified.
func (r *verificationReport) countUnverified(size uint64) uint64 {
	if r == nil || !r.Passed || !r.hasNoProblems() {
		return size
	}
	return size - min(size, r.Size)
}

// auditSessionPeriod is how long a verification counts as part of the auditor's current session.
const auditSessionPeriod = time.Hour

// lastVerifiedBeforeSession returns the ledger size and end time of the last successful
// verification before the auditor's current session. The verification page summarizes the entries
// added since then. Runs in the current session are skipped, so that the summary is not reset
// when the auditor verifies again.
//
// If all runs belong to this session, the oldest is used. If r is nil or unsuccessful, both results
// are zero.
func (r *verificationReport) lastVerifiedBeforeSession(now time.Time) (size uint64, endedMs int64) {
	if r == nil || !r.Passed || !r.hasNoProblems() {
		return 0, 0
	}
	size, endedMs = r.Size, r.EndedMS
	for _, earlier := range r.Earlier {
		if now.Sub(time.UnixMilli(endedMs)) >= auditSessionPeriod || !earlier.Good {
			break
		}
		size, endedMs = earlier.Size, earlier.EndedMS
	}
	return size, endedMs
}

// maxEarlierReports limits the history kept in a report.
const maxEarlierReports = 8

type earlierReport struct {
	EndedMS int64
	Size    uint64
	Anew    bool // the run verified the whole ledger from scratch
	Good    bool // the run found no problems
}

// NodeIdentity is a node and its institution. AtMS is the time of the node's signature, if any.
type NodeIdentity struct {
	Name, Institution string
	AtMS              int64
}

type verifiedNode struct {
	NodeIdentity
	Size, Records uint64
	Answer        string // nodeMatches, nodeDiffers or nodeUnreadable
	Error         string
	IsUnreachable *bool `json:",omitempty"` // nil without an error, and in reports of earlier releases
}

const (
	nodeMatches    = "as the ledger says"
	nodeDiffers    = "not as the ledger says"
	nodeUnreadable = "could not be read"
)

// auditProblem is a finding of a verification.
type auditProblem struct {
	Kind     string         // one of the problem constants below
	Accused  []NodeIdentity // the nodes at fault
	Number   uint64         // an entry number or a ledger size, depending on Kind
	Text     string         // error text from package audit
	TextZH   string         `json:",omitempty"` // its Chinese; reports of earlier releases lack it
	Evidence string         // name of the evidence file, or empty
}

const (
	problemHistoryChanged         = "changed"
	problemLedgerShorter          = "shorter"
	problemBadLeaf                = "leaf"
	problemBadTile                = "tile"
	problemSavedState             = "kept"
	problemNodeRecords            = "node"
	problemConflictingCheckpoints = "contrary"
	problemNoCheckpoint           = "silent"
)

// problemFromError converts err to a problem. isFinding is true if the verification detected a
// problem, and false if err is nil or the verification merely failed to run.
func problemFromError(err error) (p auditProblem, isFinding bool) {
	if err == nil {
		return p, false
	}
	p.Text = err.Error()
	p.TextZH = problem.Chinese(err)
	if changed, ok := errors.AsType[*audit.ChangedError](err); ok {
		p.Kind = problemHistoryChanged
		p.Number = changed.Before
	} else if shorter, ok := errors.AsType[*audit.ShorterError](err); ok {
		p.Kind = problemLedgerShorter
		p.Number = shorter.Before
	} else if leaf, ok := errors.AsType[*audit.BadLeaf](err); ok {
		p.Kind, p.Number = problemBadLeaf, leaf.Leaf
	} else if _, ok := errors.AsType[*audit.BadTile](err); ok {
		p.Kind = problemBadTile
	} else if _, ok := errors.AsType[*audit.SavedStateError](err); ok {
		p.Kind = problemSavedState
	}
	return p, p.Kind != ""
}

// problemText describes a problem, naming the nodes and institutions at fault.
func problemText(l web.Locale, p *auditProblem) string {
	nodes := formatNodes(l, p.Accused)
	switch p.Kind {
	case problemHistoryChanged:
		return l.Translate("%s: the ledger does not begin with the %d entries that were verified before. Its history was changed.", nodes, p.Number)
	case problemLedgerShorter:
		return l.Translate("%s: the ledger is shorter than the %d entries that were verified before. If it does not catch up within minutes, its history was changed.", nodes, p.Number)
	case problemBadLeaf:
		return l.Translate("%s: ledger entry %d violates the network's rules for entries.", nodes, p.Number)
	case problemBadTile:
		return l.Translate("%s: the ledger entries do not match the checkpoint that the node signed.", nodes)
	case problemSavedState:
		return l.Translate("The results of the last verification on this machine are damaged or were modified. This does not indicate a problem with any node. Verify the whole ledger again.")
	case problemNodeRecords:
		return l.Translate("%s: the node's records differ from the ledger.", nodes)
	case problemNoCheckpoint:
		return l.Translate("%s: the node has not signed a checkpoint that matches this ledger.", nodes)
	}
	return l.Translate("%s: signed checkpoints contradict each other.", nodes)
}

// FormatNode formats a node as "name (institution)".
func FormatNode(l web.Locale, node NodeIdentity) string {
	if node.Institution == "" {
		return node.Name
	}
	return l.Translate("%s (%s)", node.Name, node.Institution)
}

func formatNodes(l web.Locale, nodes []NodeIdentity) string {
	var names []string
	for _, node := range nodes {
		names = append(names, FormatNode(l, node))
	}
	return l.JoinWords(names...)
}

// addResults fills the report from a verification's result and error. nodeAddress identifies the
// node whose ledger was read.
func (r *verificationReport) addResults(
	verification *audit.VerificationResult, err error, nodes []*apiv1.Node, nodeAddress string,
) {
	r.Size = verification.Signed.Size
	r.Root = hex.EncodeToString(verification.Signed.Root[:])
	r.Origin = verification.Signed.Origin
	findNode := func(name string) NodeIdentity {
		index := slices.IndexFunc(nodes, func(n *apiv1.Node) bool { return n.Name == name || n.Http == name })
		if index < 0 {
			return NodeIdentity{Name: name}
		}
		return NodeIdentity{Name: nodes[index].Name, Institution: nodes[index].Institution}
	}
	r.SignedBy = findNode(nodeAddress)
	if report := verification.Report; report != nil {
		r.Passed = true
		r.Network = report.Network.String()
		r.Before = report.Before
		r.Size = report.Size
		r.SignedBy = NodeIdentity{Name: report.SignedBy, Institution: report.Signer}
		for _, c := range report.Cosigners {
			r.Cosigned = append(r.Cosigned, NodeIdentity{c.Node, c.Institution, c.Time.UnixMilli()})
		}
	}
	if err != nil {
		p, _ := problemFromError(err)
		p.Accused = []NodeIdentity{r.SignedBy}
		r.Problems = append(r.Problems, p)
	}
	for _, n := range verification.Nodes {
		result := verifiedNode{
			NodeIdentity: NodeIdentity{Name: n.Name, Institution: n.Institution},
			Size:         n.Size,
			Records:      n.Records,
			Answer:       nodeMatches,
		}
		if n.Err != nil {
			result.Answer = nodeUnreadable
			result.Error = n.Err.Error()
			result.IsUnreachable = new(isConnectionFailure(n.Err))
		}
		if n.Wrong {
			result.Answer = nodeDiffers
			r.Problems = append(r.Problems, auditProblem{
				Kind:    problemNodeRecords,
				Accused: []NodeIdentity{result.NodeIdentity},
				Text:    result.Error,
				TextZH:  problem.Chinese(n.Err),
			})
		}
		r.Nodes = append(r.Nodes, result)
	}
	if err != nil && len(verification.Alarms) > 0 { // the loop below adds these problems again, with evidence
		r.Problems = nil
	}
	for _, alarm := range verification.Alarms {
		p, _ := problemFromError(err)
		p.Text = alarm.Text
		p.TextZH = alarm.Chinese()
		if p.Kind == "" {
			p.Kind = problemConflictingCheckpoints
			if len(alarm.Evidence) == 0 {
				p.Kind = problemNoCheckpoint
			}
		}
		for _, name := range alarm.Accused {
			p.Accused = append(p.Accused, findNode(name))
		}
		if len(p.Accused) == 0 {
			p.Accused = []NodeIdentity{r.SignedBy}
		}
		r.Problems = append(r.Problems, p)
	}
}

// saveEvidence writes each alarm's evidence to a file and records the file name in the matching
// problem. The alarms correspond, in order, to the last entries of r.Problems.
func (r *verificationReport) saveEvidence(dir string, alarms []audit.Alarm) error {
	first := len(r.Problems) - len(alarms)
	for i, alarm := range alarms {
		if len(alarm.Evidence) == 0 {
			continue
		}
		name := fmt.Sprintf("evidence-%d-%d.json", r.BeganMS, i+1)
		if err := os.WriteFile(filepath.Join(dir, name), alarm.Evidence, 0o600); err != nil {
			return problem.InField("evidence", err)
		}
		r.Problems[first+i].Evidence = name
	}
	return nil
}

// UnreadableNodes returns the nodes whose records could not be read.
func (r *verificationReport) UnreadableNodes() (nodes []NodeIdentity) {
	for _, n := range r.Nodes {
		if n.Answer == nodeUnreadable {
			nodes = append(nodes, n.NodeIdentity)
		}
	}
	return nodes
}

// reportFile is the file that holds the latest report.
const reportFile = "report.json"

func (r *verificationReport) save(dir string) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	tempPath := filepath.Join(dir, reportFile+".new")
	if err := os.WriteFile(tempPath, data, 0o600); err != nil {
		return err
	}
	return os.Rename(tempPath, filepath.Join(dir, reportFile))
}

// loadLastReport loads the latest report, or returns nil if there is none.
func loadLastReport(dir string) (*verificationReport, error) {
	data, err := os.ReadFile(filepath.Join(dir, reportFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	r := &verificationReport{}
	if err == nil {
		err = json.Unmarshal(data, r)
	}
	if err != nil {
		return nil, web.Errorf("failed to read the last verification report: %w; run the verification again", err)
	}
	return r, nil
}
