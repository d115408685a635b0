package client

import (
	"bytes"
	"context"
	"crypto/sha256"
	_ "embed" // the vectors
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// The network's conformance vectors (联调测试) have three parts. Checks have identifiers that belong to nobody. The hub
// lists some of them for a while, and the vectors have these in the spellings that systems use. Others are similar and
// not listed, or are not valid identifiers. Tokens have normal forms and their tokens under a test key, 32 bytes of 1.
// Commands has one command of each kind, for another network. An applicant passes if its node and its program give the
// results in the vectors.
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
	// Listed is the value that the hub lists; Spelled are ways to write it.
	Listed  string   `json:"listed"`
	Spelled []string `json:"spelled"`
	Clear   []string `json:"clear"`   // similar, but not listed
	Refused []string `json:"refused"` // not valid identifiers
}

func vectors() (*conformanceSet, error) {
	set := &conformanceSet{}
	return set, json.Unmarshal(conformanceVectors, set)
}

// VectorsHash returns the hash of this program's vectors.
func VectorsHash() string { return fmt.Sprintf("%x", sha256.Sum256(conformanceVectors)) }

// conformanceLife is how long the vectors stay listed.
const conformanceLife = 30 * 24 * time.Hour

const conformanceNote = "conformance vectors; nobody has this identifier"

// IsConformance reports whether a listing is one that [PublishConformance] makes.
func IsConformance(l *apiv1.Listing) bool {
	return l.List == risk.ListWatch.String() && l.Note == conformanceNote
}

// PublishConformance puts the vectors' identifiers on the watch list. If the author's commands go to an [Exporter],
// such as a [Client], it also replaces the listings under an older token key.
func PublishConformance(ctx context.Context, author *Author, keys *Keyring) (listed int, err error) {
	set, err := vectors()
	if err != nil {
		return 0, err
	}
	template := NewReport(0, wallclock.Now())
	template.Item.List, template.Item.Level, template.Item.Expiry = risk.ListWatch, 3, wallclock.Now().Add(conformanceLife).UnixMilli()
	template.Body.Action, template.Body.Note = risk.Observe, conformanceNote
	lines, err := template.OpenRows(set.listed(), wallclock.Now(), RowOptions{Format: FormatNDJSON})
	if err != nil {
		return 0, err
	}
	importer := &Importer{Template: template, Keys: keys, To: author, Reporter: author.Reporter, anyCode: true,
		Reject: func(r Reject) error { return fmt.Errorf("%s: %s", r.Input, r.Reason) }}
	if len(keys.ring.Epochs()) > 1 { // else no listing is under an older key
		importer.Past, _ = author.To.(Exporter)
	}
	done, err := importer.Run(ctx, lines)
	return done.Read, err
}

// listed returns a file with the identifiers that the hub lists, one in each record.
func (s *conformanceSet) listed() io.Reader {
	var list bytes.Buffer
	for _, v := range s.Checks {
		fmt.Fprintf(&list, "{%q: %q}\n", v.Kind, v.Listed)
	}
	return &list
}

// Conformance is the report of a run. The command that moves an institution to the stage shadow has the hash of the
// report's file.
type Conformance struct {
	Network  string   `json:"network"`
	Node     string   `json:"node"` // its API address
	Protocol uint32   `json:"protocol"`
	Vectors  string   `json:"vectors"` // SHA-256 of the set
	Time     string   `json:"time"`
	Size     uint64   `json:"size"`
	Root     string   `json:"root"`
	Probes   int      `json:"probes"`
	Failures []string `json:"failures"`
}

// ProveConformance verifies the report of a run and returns the hash of its file. The run must have passed in the last
// 30 days, on this network, at the node with this address, and with the vectors of this program.
func ProveConformance(text, network []byte, node string, now time.Time) (risk.Hash, error) {
	var report Conformance
	if err := json.Unmarshal(text, &report); err != nil || report.Network == "" {
		return risk.Hash{}, errors.New("is not a report of `institution conformance`")
	}
	set, err := vectors()
	if err != nil {
		return risk.Hash{}, err
	}
	switch at, err := time.Parse(time.RFC3339, report.Time); {
	case err != nil || at.After(now.Add(time.Hour)) || at.Before(now.Add(-conformanceLife)):
		return risk.Hash{}, fmt.Errorf("is dated %q, which is not within the last 30 days; run the vectors again", report.Time)
	case report.Node != node:
		return risk.Hash{}, fmt.Errorf("was made at the node %s, but the applicant's node is %s; run the vectors there", report.Node, node)
	case report.Network != fmt.Sprintf("%x", network):
		return risk.Hash{}, fmt.Errorf("was made in network %.16s…, not in this one", report.Network)
	case report.Vectors != VectorsHash():
		return risk.Hash{}, errors.New("was made with different vectors from this program's; run them again with a risknet of the hub's version")
	case len(report.Failures) > 0:
		return risk.Hash{}, fmt.Errorf("%d of %d probes failed, such as %s; have the applicant mend its node and run them again", len(report.Failures), report.Probes, report.Failures[0])
	case report.Probes != set.probeCount():
		return risk.Hash{}, fmt.Errorf("has %d probes, but a full run has %d; run them again, and let the run finish", report.Probes, set.probeCount())
	}
	return sha256.Sum256(text), nil
}

// RunConformance runs all vectors at one node. It never switches to another node, whose answers would prove nothing
// about this one.
func RunConformance(ctx context.Context, c *Client) (*Conformance, error) {
	return RunConformanceOf(ctx, c, "")
}

// RunConformanceOf is like [RunConformance] for a node of the institution with this reporting id. While the institution
// is not live, the node's answers must say that they are not to be enforced. An empty id means the profile's own
// institution.
func RunConformanceOf(ctx context.Context, c *Client, reporter string) (*Conformance, error) {
	c.pinned = true
	set, err := vectors()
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
