package client

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// Application is an institution's request to join the network. The hub drafts it, the applicant signs it, and the hub
// sends it. It is a JSON file. Its only secret is the salt, which together with the name opens the commitment to the
// applicant's name.
type Application struct {
	Header    []byte   `json:"header"`
	Reporter  string   `json:"reporter"`
	Salt      [16]byte `json:"salt"`
	Signature []byte   `json:"signature,omitempty"` // the applicant's
}

// Draft makes an application for a new reporting id. It is valid for a day.
func Draft(author *Author, a Admission) (*Application, error) {
	app, reporter := &Application{}, risk.ID{}
	_, _ = rand.Read(reporter[:]) // never fails since Go 1.24
	_, _ = rand.Read(app.Salt[:])
	app.Reporter = reporter.String()
	now := wallclock.Now()
	c := &risk.Command{Network: author.Network, Author: author.Reporter, Time: now.UnixMilli(), NotAfter: now.UnixMilli() + risk.MaxCommandValidityMillis,
		Params: &risk.RecordApplication{Reporter: reporter, Role: a.Role, Keys: a.Keys, Commitment: risk.CommitInstitution(app.Salt, reporter, a.Name)}}
	for _, key := range author.Keys {
		c.Signers = append(c.Signers, risk.Signer{Reporter: author.Reporter, Key: publicKey(key.Public().(ed25519.PublicKey)).ID(), Algorithm: risk.Ed25519})
	}
	c.Signers = append(c.Signers, risk.Signer{Reporter: reporter, Key: a.Keys[0].ID(), Algorithm: risk.Ed25519})
	var err error
	app.Header, err = c.Encode()
	return app, err
}

// ParseApplication reads the file.
func ParseApplication(text []byte) (*Application, *risk.RecordApplication, error) {
	app := &Application{}
	if err := json.Unmarshal(text, app); err != nil {
		return nil, nil, fmt.Errorf("application: %w; give the file that `institution apply --draft` has written", err)
	}
	command, err := risk.DecodeCommand(app.Header)
	if err != nil {
		return nil, nil, fmt.Errorf("application: %w", err)
	}
	params, ok := command.Params.(*risk.RecordApplication)
	if !ok || params.Reporter.String() != app.Reporter {
		return nil, nil, errors.New("application: the file is not an application; give the file that `institution apply --draft` has written")
	}
	return app, params, nil
}

// Text returns the content of the file.
func (a *Application) Text() ([]byte, error) {
	text, err := json.MarshalIndent(a, "", "  ")
	return append(text, '\n'), err
}

// CommitsToName reports whether the application commits to a name. The sender has to know the name.
func (a *Application) CommitsToName(name string) bool {
	_, params, err := a.read()
	return err == nil && params.Commitment == risk.CommitInstitution(a.Salt, params.Reporter, name)
}

func (a *Application) read() (*risk.Command, *risk.RecordApplication, error) {
	command, err := risk.DecodeCommand(a.Header)
	if err != nil {
		return nil, nil, err
	}
	params, ok := command.Params.(*risk.RecordApplication)
	if !ok {
		return nil, nil, errors.New("application: the file is not an application")
	}
	return command, params, nil
}

// Cosign signs an application with one of the applicant's own keys, after it has compared the application with the
// applicant's name, role and keys. The ledger has the name as a commitment that the hub can open to an auditor. If the
// hub could add a key, it could report in the applicant's name. If it could commit to another name, the applicant's
// reports would be attributed to another institution.
func (a *Application) Cosign(key ed25519.PrivateKey, of Admission) error {
	command, params, err := a.read()
	if err != nil {
		return err
	}
	own := publicKey(key.Public().(ed25519.PublicKey))
	switch last := command.Signers[len(command.Signers)-1]; {
	case last.Key != own.ID() || last.Reporter != params.Reporter:
		return fmt.Errorf("key: is %s, but the application must be signed with %s", own.ID(), last.Key)
	case params.Role != of.Role:
		return fmt.Errorf("role: the application is for the role %s; if your role is %s, ask the hub for a new draft", params.Role, of.Role)
	case params.Commitment != risk.CommitInstitution(a.Salt, params.Reporter, of.Name):
		return fmt.Errorf("name: the application was not drafted for the name %q; give the name that the hub used, or ask the hub for a new draft with exactly this name", of.Name)
	}
	for _, k := range params.Keys {
		if k != own && !slices.Contains(of.Keys, k) {
			return fmt.Errorf("keys: the application also contains the key %s; if that key is yours, give its file with --reporter-key; if not, do not sign", k.ID())
		}
	}
	a.Signature = ed25519.Sign(key, risk.SigningBytes(a.Header))
	return nil
}

// Network returns the id of the network that the applicant wants to join.
func (a *Application) Network() (risk.Hash, error) {
	command, err := risk.DecodeCommand(a.Header)
	if err != nil {
		return risk.Hash{}, err
	}
	return command.Network, nil
}

// Send signs the application with the hub's keys, too, and sends it.
func (a *Application) Send(ctx context.Context, author *Author) (*apiv1.Receipt, error) {
	if len(a.Signature) == 0 {
		return nil, errors.New("application: is not signed by the applicant; have it run `institution apply --cosign FILE`")
	}
	command, params, err := a.read()
	if err != nil {
		return nil, err
	}
	var hub []risk.ID
	for _, signer := range command.Signers {
		if signer.Reporter != params.Reporter {
			hub = append(hub, signer.Key)
		}
	}
	if own := author.KeyIDs(); !slices.Equal(hub, own) {
		return nil, fmt.Errorf("application: was drafted with key %s of the hub, and this profile signs with %s; ask the holder of the first key to send it, or draft it again", joinIDs(hub), joinIDs(own))
	}
	signed := &risk.Signed{Header: a.Header}
	for _, key := range author.Keys {
		signed.Signatures = append(signed.Signatures, ed25519.Sign(key, risk.SigningBytes(a.Header)))
	}
	signed.Signatures = append(signed.Signatures, a.Signature)
	return author.Send(ctx, signed)
}

// ParsePurposes reads the names of purposes.
func ParsePurposes(names []string) (risk.Purpose, error) {
	var all risk.Purpose
	for _, name := range names {
		p, err := risk.ParsePurpose(name)
		if err != nil {
			return 0, err
		}
		all |= p
	}
	return all, nil
}

// FindInstitution returns the institution with a reporting id.
func (c *Client) FindInstitution(ctx context.Context, reporter string) (*apiv1.Institution, error) {
	list, err := c.Institutions(ctx)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(list, func(i *apiv1.Institution) bool { return i.Reporter == reporter })
	if at < 0 {
		return nil, fmt.Errorf("reporter: no institution %s; see institution list", reporter)
	}
	return list[at], nil
}

// ItsNode returns the record of a node, and an error if the node does not belong to the institution. The record names
// an institution, and the opening proves that the applicant has committed to this name.
func (c *Client) ItsNode(ctx context.Context, institution CommitmentOpening, name string) (*apiv1.Node, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(network.Nodes, func(n *apiv1.Node) bool { return n.Name == name })
	if at < 0 {
		return nil, fmt.Errorf("node: the network has no node %q; see cluster status", name)
	}
	node := network.Nodes[at]
	list, err := c.Institutions(ctx)
	if err != nil {
		return nil, err
	}
	named := NamedCommitmentOpening{institution, node.Institution}
	if !slices.ContainsFunc(list, named.Matches) {
		return nil, fmt.Errorf("node: %s is a node of %s, but %s has applied under another name; give the applicant's own node and salt", node.Name, node.Institution, institution.Reporter)
	}
	return node, nil
}

// KnowsItsReporter returns an error if a node lacks the reporting id of its institution. Such a node cannot find out
// whether the institution is live.
func (c *Client) KnowsItsReporter(ctx context.Context, name string) error {
	nodes, err := c.Status(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(nodes, func(n *apiv1.StatusRow) bool { return n.Name == name && n.ReporterMissing }) {
		return fmt.Errorf("node: %s does not know its institution's reporting id, so its systems would act on answers before the institution is live; have `reporter` written into its node.yaml, and restart it", name)
	}
	return nil
}

// ProveNode returns the hash of a conformance report, after it has verified that the run has passed at the node. An
// institution needs this hash to move to the stage shadow.
func (c *Client) ProveNode(ctx context.Context, node *apiv1.Node, report []byte) (risk.Hash, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return risk.Hash{}, err
	}
	return ProveConformance(report, network.NetworkId, node.Api, wallclock.Now())
}

// ConformanceAt runs the conformance vectors at a node of another institution, and returns the report and the text of
// its file.
func (c *Client) ConformanceAt(ctx context.Context, node *apiv1.Node, reporter string) (*Conformance, []byte, error) {
	there, err := Dial(c.profile, node.Api)
	if err != nil {
		return nil, nil, err
	}
	defer there.Close()
	report, err := RunConformanceOf(ctx, there, reporter)
	if err != nil {
		return nil, nil, err
	}
	text, err := report.Text()
	return report, text, err
}

// Text returns the file of a report. Its hash enters the ledger.
func (r *Conformance) Text() ([]byte, error) {
	text, err := json.MarshalIndent(r, "", "  ")
	return append(text, '\n'), err
}

// NodeRecord returns the part of a node's record that an audit needs.
func NodeRecord(n *apiv1.Node) (*risk.NodeRecord, error) {
	if len(n.LogKey) != ed25519.PublicKeySize {
		return nil, fmt.Errorf("node: the record of %s has no log key", n.Name)
	}
	return &risk.NodeRecord{Name: n.Name, HTTP: n.Http, LogKey: publicKey(n.LogKey)}, nil
}

// ReadPublicKey reads an Ed25519 public key from the text of a PEM file of that name.
func ReadPublicKey(name string, text []byte) (risk.PublicKey, error) {
	key, err := identity.ParsePublicKey(name, text)
	if err != nil {
		return risk.PublicKey{}, err
	}
	return publicKey(key), nil
}
