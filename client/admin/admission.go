// Package admin runs the hub's administration: admission, conformance tests, institution codes and recovery.
package admin

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// Application is an institution's request to join the network. The hub drafts it, the applicant signs it, and the
// hub submits it. It is exchanged as a JSON file. The only secret in the file is the salt: anyone who has the salt
// can test a name against the commitment (a salted hash of the applicant's name).
type Application struct {
	Header    []byte   `json:"header"`
	Reporter  string   `json:"reporter"`
	Salt      [16]byte `json:"salt"`
	Signature []byte   `json:"signature,omitempty"` // the applicant's signature
}

// Draft creates an application with a new reporting id. The application is valid for a day.
func Draft(author *client.Author, a Admission) (*Application, error) {
	app, reporter := &Application{}, risk.ID{}
	_, _ = rand.Read(reporter[:]) // never fails since Go 1.24
	_, _ = rand.Read(app.Salt[:])
	app.Reporter = reporter.String()
	now := wallclock.Now()
	c := &risk.Command{Network: author.Network, Author: author.Reporter, Time: now.UnixMilli(), NotAfter: now.UnixMilli() + risk.MaxCommandValidityMillis,
		Params: &risk.RecordApplication{Reporter: reporter, Role: a.Role, Keys: a.Keys, Commitment: risk.CommitInstitution(app.Salt, reporter, a.Name)}}
	for _, key := range author.Keys {
		c.Signers = append(c.Signers, risk.Signer{Reporter: author.Reporter, Key: client.PublicKeyOf(key.Public().(ed25519.PublicKey)).ID(), Algorithm: risk.Ed25519})
	}
	c.Signers = append(c.Signers, risk.Signer{Reporter: reporter, Key: a.Keys[0].ID(), Algorithm: risk.Ed25519})
	var err error
	app.Header, err = c.Encode()
	return app, err
}

// ParseApplication parses the contents of an application file.
func ParseApplication(text []byte) (*Application, *risk.RecordApplication, error) {
	app := &Application{}
	if err := json.Unmarshal(text, app); err != nil {
		return nil, nil, problem.Errorf("application: %w; use the file written by `institution apply --draft`", err)
	}
	command, err := risk.DecodeCommand(app.Header)
	if err != nil {
		return nil, nil, problem.InField("application", err)
	}
	params, ok := command.Params.(*risk.RecordApplication)
	if !ok || params.Reporter.String() != app.Reporter {
		return nil, nil, problem.Errorf("application: the file is not an application; use the file written by `institution apply --draft`")
	}
	return app, params, nil
}

// Text returns the contents of the application file.
func (a *Application) Text() ([]byte, error) {
	text, err := json.MarshalIndent(a, "", "  ")
	return append(text, '\n'), err
}

// CommitsToName reports whether the application's commitment matches name.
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
		return nil, nil, problem.Errorf("application: the file is not an application")
	}
	return command, params, nil
}

// Cosign verifies that the application matches the applicant's name, role and keys, and then signs it with key.
// Verification protects the applicant from the hub. With an extra key, the hub could file reports as the applicant.
// With a false name in the commitment, the hub could convince an auditor that the applicant's reports came from
// another institution.
func (a *Application) Cosign(key ed25519.PrivateKey, expected Admission) error {
	command, params, err := a.read()
	if err != nil {
		return err
	}
	ownKey := client.PublicKeyOf(key.Public().(ed25519.PublicKey))
	switch last := command.Signers[len(command.Signers)-1]; {
	case last.Key != ownKey.ID() || last.Reporter != params.Reporter:
		return problem.Errorf("key: your key is %s, but the application must be signed with %s", ownKey.ID(), last.Key)
	case params.Role != expected.Role:
		return problem.Errorf("role: the application is for the role %s; if your role is %s, ask the hub for a new draft",
			params.Role, expected.Role)
	case params.Commitment != risk.CommitInstitution(a.Salt, params.Reporter, expected.Name):
		return problem.Errorf("name: the application was not drafted for the name %q; specify the name that the hub used, or ask the hub for a new draft with your exact name", expected.Name)
	}
	for _, k := range params.Keys {
		if k != ownKey && !slices.Contains(expected.Keys, k) {
			return problem.Errorf("keys: the application also contains the key %s; if that key is yours, pass its file with --reporter-key; otherwise do not sign", k.ID())
		}
	}
	a.Signature, err = keyfile.Sign(key, risk.SigningBytes(a.Header))
	return err
}

// Network returns the id of the network that the applicant wants to join.
func (a *Application) Network() (risk.Hash, error) {
	command, err := risk.DecodeCommand(a.Header)
	if err != nil {
		return risk.Hash{}, err
	}
	return command.Network, nil
}

// Send adds the hub's signatures to the application and submits it.
func (a *Application) Send(ctx context.Context, author *client.Author) (*apiv1.Receipt, error) {
	if len(a.Signature) == 0 {
		return nil, problem.Errorf("application: the file is not signed by the applicant; ask the applicant to run `institution apply --cosign FILE`")
	}
	command, params, err := a.read()
	if err != nil {
		return nil, err
	}
	var draftKeyIDs []risk.ID
	for _, signer := range command.Signers {
		if signer.Reporter != params.Reporter {
			draftKeyIDs = append(draftKeyIDs, signer.Key)
		}
	}
	if ownKeyIDs := author.KeyIDs(); !slices.Equal(draftKeyIDs, ownKeyIDs) {
		return nil, problem.Errorf("application: the draft was created with hub key %s, but this profile signs with %s; ask whoever created the draft to send it, or create a new draft",
			client.JoinIDs(draftKeyIDs), client.JoinIDs(ownKeyIDs))
	}
	signed, err := author.SignDrafted(ctx, a.Header, params)
	if err != nil {
		return nil, err
	}
	signed.Signatures = append(signed.Signatures, a.Signature)
	return author.Send(ctx, signed)
}

// ParsePurposes parses purpose names and returns the combined set.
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

// NetworkReader is the part of a client that ProveNode needs.
type NetworkReader interface {
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
}

// ProveNode verifies that report records a successful conformance run on the node, and returns the report's hash as
// proof. An institution needs this proof for the admission stage "shadow", in which it does not yet act on answers.
func ProveNode(ctx context.Context, c NetworkReader, node *apiv1.Node, report []byte) (risk.Hash, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return risk.Hash{}, err
	}
	return ProveConformance(report, network.NetworkId, node.Api, wallclock.Now())
}

// ConformanceAt runs the conformance tests at the given node of another institution. It returns the report and its
// JSON encoding.
func ConformanceAt(ctx context.Context, hub *client.Profile, node *apiv1.Node, reporter string) (*Conformance, []byte, error) {
	nodeClient, err := client.Dial(hub, node.Api)
	if err != nil {
		return nil, nil, err
	}
	defer nodeClient.Close()
	report, err := RunConformanceOf(ctx, nodeClient, reporter)
	if err != nil {
		return nil, nil, err
	}
	text, err := report.Text()
	return report, text, err
}

// Text returns the contents of the report file. The hash of these bytes is recorded in the ledger.
func (r *Conformance) Text() ([]byte, error) {
	text, err := json.MarshalIndent(r, "", "  ")
	return append(text, '\n'), err
}

// NodeRecord returns the part of a node's record that an audit needs.
func NodeRecord(n *apiv1.Node) (*risk.NodeRecord, error) {
	if len(n.LogKey) != ed25519.PublicKeySize {
		return nil, problem.Errorf("node: the record of %s has no log key", n.Name)
	}
	return &risk.NodeRecord{Name: n.Name, HTTP: n.Http, LogKey: client.PublicKeyOf(n.LogKey)}, nil
}

// ReadPublicKey parses a PEM-encoded Ed25519 public key. name is the file name, for use in errors.
func ReadPublicKey(name string, text []byte) (risk.PublicKey, error) {
	key, err := identity.ParsePublicKey(name, text)
	if err != nil {
		return risk.PublicKey{}, err
	}
	return client.PublicKeyOf(key), nil
}

// Admission describes an institution that the hub admits to the network.
type Admission struct {
	Name string
	Role risk.InstitutionRole
	Keys []risk.PublicKey
}

// Admit admits an institution under a new reporting id.
func Admit(ctx context.Context, author *client.Author, a Admission) (client.CommitmentOpening, *apiv1.Receipt, error) {
	var opening client.CommitmentOpening
	_, _ = rand.Read(opening.Reporter[:]) // never fails since Go 1.24
	_, _ = rand.Read(opening.Salt[:])
	receipt, err := author.Do(ctx, &risk.Admit{Reporter: opening.Reporter, Role: a.Role, Keys: a.Keys,
		Commitment: risk.CommitInstitution(opening.Salt, opening.Reporter, a.Name)}, nil, nil)
	return opening, receipt, err
}
