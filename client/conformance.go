package client

import (
	"bytes"
	"context"
	"crypto/sha256"
	_ "embed" // the vectors
	"encoding/json"
	"fmt"
	"io"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// conformanceVectors holds the test vectors for the conformance test (联调测试). An institution that applies to join
// passes the test if its node and its program produce the expected results. The vectors have three parts:
//
//   - Checks: fictitious identifiers. The hub temporarily lists some of them, and these appear in several common
//     spellings. The rest are either similar but unlisted, or invalid.
//   - Tokens: identifiers with their normal forms and tokens. The test key is 32 bytes, each with the value 1.
//   - Commands: one command of each kind, signed for a different network.
//
//go:embed conformance.json
var conformanceVectors []byte

type conformanceSet struct {
	Checks   []checkVector   `json:"checks"`
	Tokens   []tokenVector   `json:"tokens"`
	Commands []commandVector `json:"commands"`
}

type checkVector struct {
	Kind string `json:"kind"`
	// Listed is the value that the hub lists. Spelled holds other spellings, which must match it.
	Listed  string   `json:"listed"`
	Spelled []string `json:"spelled"`
	Clear   []string `json:"clear"`   // similar values that must not match
	Refused []string `json:"refused"` // not valid identifiers
}

func loadConformanceSet() (*conformanceSet, error) {
	set := &conformanceSet{}
	return set, json.Unmarshal(conformanceVectors, set)
}

// VectorsHash returns the hash of this program's vectors.
func VectorsHash() string { return fmt.Sprintf("%x", sha256.Sum256(conformanceVectors)) }

// conformanceLifetime is how long the test identifiers stay listed, and how long a report is valid.
const conformanceLifetime = 30 * 24 * time.Hour

const conformanceNote = "conformance vectors; nobody has this identifier"

// IsConformance reports whether a listing was created by [PublishConformance].
func IsConformance(l *apiv1.Listing) bool {
	return l.List == risk.ListWatch.String() && l.Note == conformanceNote
}

// PublishConformance puts the vectors' identifiers on the watch list. If author.To is an [Exporter],
// such as a [Client], it also replaces listings that were hashed with an older token key.
func PublishConformance(ctx context.Context, author *Author, keys *Keyring) (listed int, err error) {
	set, err := loadConformanceSet()
	if err != nil {
		return 0, err
	}
	template := NewReport(0, wallclock.Now())
	template.Item.List, template.Item.Level, template.Item.Expiry = risk.ListWatch, 3, wallclock.Now().Add(conformanceLifetime).UnixMilli()
	template.Body.Action, template.Body.Note = risk.Observe, conformanceNote
	lines, err := template.OpenRows(set.listedAsNDJSON(), wallclock.Now(), RowOptions{Format: FormatNDJSON})
	if err != nil {
		return 0, err
	}
	importer := &Importer{Template: template, Keys: keys, To: author, Reporter: author.Reporter, allowsUnknownCodes: true,
		Reject: func(r Reject) error { return fmt.Errorf("%s: %s", r.Input, r.Reason) }}
	if len(keys.ring.Epochs()) > 1 { // older listings need replacing only after a key change
		importer.Past, _ = author.To.(Exporter)
	}
	done, err := importer.Run(ctx, lines)
	return done.Read, err
}

// listedAsNDJSON returns the identifiers that the hub lists, one per line.
func (s *conformanceSet) listedAsNDJSON() io.Reader {
	var list bytes.Buffer
	for _, v := range s.Checks {
		fmt.Fprintf(&list, "{%q: %q}\n", v.Kind, v.Listed)
	}
	return &list
}

// Conformance is the report of a conformance test. An institution needs one to enter the "shadow" stage, in which
// it runs a node but does not act on the answers yet. The command for that change includes the report file's hash.
type Conformance struct {
	Network  string   `json:"network"`
	Node     string   `json:"node"` // the node's API address
	Protocol uint32   `json:"protocol"`
	Vectors  string   `json:"vectors"` // SHA-256 of the test vectors
	Time     string   `json:"time"`
	Size     uint64   `json:"size"`
	Root     string   `json:"root"`
	Probes   int      `json:"probes"`
	Failures []string `json:"failures"`
}

// ProveConformance verifies a conformance report and returns its hash as proof. The test must have passed in
// the last 30 days, on the given network and node, using this program's vectors.
func ProveConformance(text, network []byte, node string, now time.Time) (risk.Hash, error) {
	var report Conformance
	if err := json.Unmarshal(text, &report); err != nil || report.Network == "" {
		return risk.Hash{}, problem.Errorf("the file is not a report from `institution conformance`")
	}
	set, err := loadConformanceSet()
	if err != nil {
		return risk.Hash{}, err
	}
	switch at, err := time.Parse(time.RFC3339, report.Time); {
	case err != nil || at.After(now.Add(time.Hour)) || at.Before(now.Add(-conformanceLifetime)):
		return risk.Hash{}, problem.Errorf("the report is dated %q, which is not within the last 30 days; run the conformance test again", report.Time)
	case report.Node != node:
		return risk.Hash{}, problem.Errorf("the report is for node %s, but the applicant's node is %s; run the conformance test on the applicant's node", report.Node, node)
	case report.Network != fmt.Sprintf("%x", network):
		return risk.Hash{}, problem.Errorf("the report is for another network (%.16s…)", report.Network)
	case report.Vectors != VectorsHash():
		return risk.Hash{}, problem.Errorf("the report used different vectors than this program; run the conformance test again with the hub's version of risknet")
	case len(report.Failures) > 0:
		return risk.Hash{}, problem.Errorf("%d of %d probes failed, such as %s; ask the applicant to fix its node and run the conformance test again", len(report.Failures), report.Probes, report.Failures[0])
	case report.Probes != set.probeCount():
		return risk.Hash{}, problem.Errorf("the report has %d probes, but a full run has %d; run the conformance test again and let it finish", report.Probes, set.probeCount())
	}
	return sha256.Sum256(text), nil
}

// RunConformance runs all vectors at one node. It never switches to another node, whose answers would prove nothing
// about this one.
func RunConformance(ctx context.Context, c *Client) (*Conformance, error) {
	return RunConformanceOf(ctx, c, "")
}

// RunConformanceOf is like [RunConformance], but reporter identifies the institution that owns the node. An empty
// reporter means the profile's own institution. Until the institution is live, payment systems must not act on the
// node's answers, so the node must set Unenforced in each of them.
func RunConformanceOf(ctx context.Context, c *Client, reporter string) (*Conformance, error) {
	c.pinned = true
	set, err := loadConformanceSet()
	if err != nil {
		return nil, err
	}
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	r := &conformanceRun{ctx: ctx, client: c, report: &Conformance{Network: fmt.Sprintf("%x", network.NetworkId), Node: c.Endpoint(),
		Protocol: network.Protocol, Vectors: VectorsHash(), Time: wallclock.Now().UTC().Format(time.RFC3339), Size: network.Head.GetSize(),
		Root: fmt.Sprintf("%x", network.Head.GetRoot()), Failures: []string{}}}
	for i := range set.Checks {
		r.probeChecks(&set.Checks[i])
	}
	for i := range set.Tokens {
		r.recordProbe("token of "+set.Tokens[i].Kind, set.Tokens[i].Raw, set.Tokens[i].verify())
	}
	for i := range set.Commands {
		r.probeCommand(&set.Commands[i])
	}
	if reporter == "" {
		reporter = c.ownReporter(network)
	}
	if err := r.verifyStage(ctx, reporter); err != nil {
		r.report.Failures = append(r.report.Failures, err.Error())
	}
	return r.report, ctx.Err()
}
