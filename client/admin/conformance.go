package admin

import (
	"bytes"
	"context"
	"crypto/sha256"
	_ "embed" // the vectors
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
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

// PublishConformance puts the vectors' identifiers on the watch list. If author.To is an [client.Exporter],
// such as a [client.Client], it also replaces listings that were hashed with an older token key.
func PublishConformance(ctx context.Context, author *client.Author, keys *client.Keyring) (listed int, err error) {
	set, err := loadConformanceSet()
	if err != nil {
		return 0, err
	}
	template := client.NewReport(0, wallclock.Now())
	template.Item.List = risk.ListWatch
	template.Item.Level = 3
	template.Item.Expiry = wallclock.Now().Add(conformanceLifetime).UnixMilli()
	template.Body.Action = risk.Observe
	template.Body.Note = conformanceNote
	lines, err := template.OpenRows(set.listedAsNDJSON(), wallclock.Now(), client.RowOptions{Format: client.FormatNDJSON})
	if err != nil {
		return 0, err
	}
	importer := &client.Importer{Template: template, Keys: keys, To: author, Reporter: author.Reporter, AllowsUnknownCodes: true,
		Reject: func(r client.Reject) error { return fmt.Errorf("%s: %s", r.Input, r.Reason) }}
	if len(keys.Ring().Epochs()) > 1 { // older listings need replacing only after a key change
		importer.Past, _ = author.To.(client.Exporter)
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

// RunConformanceOf runs all vectors at one node. It never switches to another node, whose answers would prove
// nothing about this one.
//
// reporter identifies the institution that owns the node. An empty reporter means the profile's own institution.
// Until the institution is live, payment systems must not act on the node's answers, so the node must set
// Unenforced in each of them.
func RunConformanceOf(ctx context.Context, c *client.Client, reporter string) (*Conformance, error) {
	c.Pin()
	set, err := loadConformanceSet()
	if err != nil {
		return nil, err
	}
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	r := &conformanceRun{ctx: ctx, client: c, report: &Conformance{
		Network:  fmt.Sprintf("%x", network.NetworkId),
		Node:     c.Endpoint(),
		Protocol: network.Protocol,
		Vectors:  VectorsHash(),
		Time:     wallclock.Now().UTC().Format(time.RFC3339),
		Size:     network.Head.GetSize(),
		Root:     fmt.Sprintf("%x", network.Head.GetRoot()),
		Failures: []string{},
	}}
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
		reporter = ownReporter(c, network)
	}
	if err := r.verifyStage(ctx, reporter); err != nil {
		r.report.Failures = append(r.report.Failures, err.Error())
	}
	return r.report, ctx.Err()
}

// conformanceRun is one run of the conformance test, which verifies that a node and this program
// handle known inputs (test vectors) correctly. A probe is one step of the test.
type conformanceRun struct {
	ctx    context.Context
	client *client.Client
	report *Conformance

	enforced bool // true if any answer was not marked Unenforced
}

func (r *conformanceRun) recordProbe(probe, value string, err error) {
	r.report.Probes++
	if err != nil {
		r.report.Failures = append(r.report.Failures, fmt.Sprintf("%s %q: %s", probe, value, status.Convert(err).Message()))
	}
}

// probeCount returns the number of results that a complete run records.
func (s *conformanceSet) probeCount() int {
	n := len(s.Tokens) + len(commandForms)*len(s.Commands)
	for _, v := range s.Checks {
		n += 1 + len(v.Spelled) + len(v.Clear) + len(v.Refused)
	}
	return n
}

// probeChecks verifies that all spellings of a listed value are found, that similar values are not
// found, and that invalid values are refused.
func (r *conformanceRun) probeChecks(v *checkVector) {
	for _, value := range append([]string{v.Listed}, v.Spelled...) {
		r.recordProbe(v.Kind, value, r.verifyListed(v.Kind, value, true))
	}
	for _, value := range v.Clear {
		r.recordProbe(v.Kind, value, r.verifyListed(v.Kind, value, false))
	}
	for _, value := range v.Refused {
		r.recordProbe(v.Kind, value, r.verifyRefused(v.Kind, value))
	}
}

// verifyListed looks up a value twice: once raw and once by its tokens (keyed hashes). In both
// answers, Listed must equal wantListed.
func (r *conformanceRun) verifyListed(kind, value string, wantListed bool) error {
	raw, err := r.checkRawValue(kind, value)
	if err != nil {
		return err
	}
	q := &client.Question{}
	if err := q.Set(kind, value); err != nil {
		return err
	}
	tokens, err := r.client.Check(r.ctx, q)
	switch {
	case err != nil:
		return err
	case raw.Listed != wantListed:
		return fmt.Errorf("listed is %v for the raw value, want %v", raw.Listed, wantListed)
	case tokens.Listed != wantListed:
		return fmt.Errorf("listed is %v for tokens, want %v", tokens.Listed, wantListed)
	case len(raw.Root) != len(risk.Hash{}) || raw.Size == 0:
		return errors.New("the answer is missing the ledger size or root hash")
	}
	return nil
}

// verifyRefused verifies that both this program and the node refuse an invalid identifier. The
// node's error must identify the invalid subject.
func (r *conformanceRun) verifyRefused(kind, value string) error {
	parsedKind, err := risk.ParseKind(kind)
	if err != nil {
		return err
	}
	if _, err := token.Normalise(parsedKind, value); err == nil {
		return errors.New("this program wrongly accepts the value as an identifier")
	}
	_, err = r.checkRawValue(kind, value)
	switch {
	case err == nil:
		return errors.New("the node wrongly accepts the value as an identifier")
	case status.Code(err) != codes.InvalidArgument:
		return err
	case !strings.HasPrefix(status.Convert(err).Message(), "subjects[0]."):
		return fmt.Errorf("the node's error does not identify the subject: %s", status.Convert(err).Message())
	}
	return nil
}

func (r *conformanceRun) checkRawValue(kind, value string) (answer *apiv1.CheckResponse, err error) {
	err = r.client.Ask(r.ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		answer, err = apiv1.NewChecksClient(conn).Check(ctx, &apiv1.CheckRequest{Subjects: []*apiv1.Subject{{Kind: kind, Value: value}}})
		return err
	})
	r.enforced = r.enforced || err == nil && !answer.Unenforced
	return answer, err
}

// tokenVector is a test vector: an identifier, its normal form, and its token under the test key.
type tokenVector struct {
	Kind  string `json:"kind"`
	Raw   string `json:"raw"`
	Value string `json:"value"`
	Token string `json:"token"`
}

// verify tests the vector against the first release's normalisation rules, for which the original
// vectors were written.
func (v *tokenVector) verify() error { return v.verifyWith(token.NormaliseLegacy) }

func (v *tokenVector) verifyWith(normalise func(risk.Kind, string) (token.Subject, error)) error {
	kind, err := risk.ParseKind(v.Kind)
	if err != nil {
		return err
	}
	subject, err := normalise(kind, v.Raw)
	if err != nil {
		return err
	}
	secret := [32]byte(bytes.Repeat([]byte{1}, 32))
	gotToken := token.NewHasher(token.NewKey(1, secret)).Token(kind, subject.Value)
	switch {
	case subject.Value != v.Value:
		return fmt.Errorf("the normal form is %q, want %q", subject.Value, v.Value)
	case gotToken.String() != v.Token:
		return fmt.Errorf("the token is %s, want %s", gotToken, v.Token)
	}
	return nil
}

// commandVector is a test vector: a signed command with its bodies, in hex, and the command's id.
type commandVector struct {
	Kind   string `json:"kind"`
	ID     string `json:"id"`
	Signed string `json:"signed"`
}

// commandForms are the forms in which each command is sent to the node, with the expected refusals.
// The node can decode the unchanged command, and refuses it because it is for another network. The
// node cannot decode a command that has lost or gained a byte.
var commandForms = []struct {
	name, wantRefusal string
	transform         func(signed []byte) []byte
}{
	{"as it is", risk.WrongNetwork.String(), func(signed []byte) []byte { return signed }},
	{"cut off", risk.Malformed.String(), func(signed []byte) []byte { return signed[:len(signed)-1] }},
	{"with a byte too many", risk.Malformed.String(), func(signed []byte) []byte { return append(bytes.Clone(signed), 0) }},
}

// probeCommand decodes a command locally, and then sends it to the node in each of commandForms.
func (r *conformanceRun) probeCommand(v *commandVector) {
	raw, decodeErr := v.decodeAndVerify()
	for _, form := range commandForms {
		err := decodeErr
		if err == nil {
			err = r.verifySubmitRefused(form.transform(raw), form.wantRefusal)
		}
		r.recordProbe("command "+form.name, v.Kind, err)
	}
}

func (v *commandVector) decodeAndVerify() ([]byte, error) {
	raw, err := hex.DecodeString(v.Signed)
	if err != nil {
		return nil, err
	}
	signed, err := risk.DecodeSigned(raw)
	if err != nil {
		return nil, err
	}
	command, err := risk.DecodeCommand(signed.Header)
	if err != nil {
		return nil, err
	}
	encoded, err := command.Encode()
	switch {
	case err != nil:
		return nil, err
	case command.Params.Kind().String() != v.Kind || signed.ID().String() != v.ID:
		return nil, fmt.Errorf("this program wrongly decodes the vector as a %s command with ID %s",
			command.Params.Kind(), signed.ID())
	case !bytes.Equal(encoded, signed.Header) || !bytes.Equal(signed.Encode(), raw):
		return nil, errors.New("re-encoding the command produces different bytes")
	}
	return raw, nil
}

// verifySubmitRefused submits a command, and verifies that the node refuses it with wantRefusal.
func (r *conformanceRun) verifySubmitRefused(signed []byte, wantRefusal string) error {
	conn, err := r.client.Conn(r.client.Endpoint())
	if err != nil {
		return err
	}
	_, err = apiv1.NewCommandsClient(conn).Submit(r.ctx, &apiv1.SubmitRequest{Signed: signed})
	if err == nil || !strings.HasPrefix(status.Convert(err).Message(), wantRefusal+": ") {
		return fmt.Errorf("the node returned %v, want the refusal %s", err, wantRefusal)
	}
	return nil
}

// ownReporter returns the profile's reporter ID if the node under test belongs to our institution,
// and "" otherwise.
func ownReporter(c *client.Client, network *apiv1.NetworkResponse) string {
	for _, n := range network.Nodes {
		if n.Api == c.Endpoint() && n.Institution == c.Profile().Institution {
			return c.Profile().Reporter
		}
	}
	return ""
}

// errEnforced means that a node lets payment systems act on (enforce) its answers before its
// institution is live. This failure is not counted as a probe in the conformance report, because
// callers expect a fixed number of probes.
var errEnforced = problem.Errorf("enforced: the node marks its decisions as enforceable, but its institution is not live; set `reporter` in node.yaml to the institution's reporter id and restart the node")

// verifyStage returns an error if the node marks its answers as enforceable before its institution
// has gone live.
func (r *conformanceRun) verifyStage(ctx context.Context, reporter string) error {
	if !r.enforced {
		return nil
	}
	institutions, _ := r.client.Institutions(ctx) // on error, treat the institution as not live
	for _, institution := range institutions {
		isLive := institution.Stage == risk.StageLive.String() || institution.Stage == risk.StageQuarantined.String()
		if institution.Reporter == reporter && isLive {
			return nil
		}
	}
	return errEnforced
}
