package joining

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"os"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/enrol"
	"github.com/risknet/risknet/risk"
)

// Approval is a request that the hub may answer. Nothing is changed before [Approval.Answer].
type Approval struct {
	*Request
	// Node is the new node's record. If IsRegistered, an earlier approval has put it into the ledger.
	Node         *risk.NodeRecord
	IsRegistered bool
	// WasRemoved is set if the answer would register a node again that the hub has removed.
	WasRemoved bool

	hub          *client.Client
	openingsPath string
	cas          []byte
	network      *apiv1.NetworkResponse
	institution  *apiv1.Institution // nil until it has joined
}

// Review compares a signed request with the network, and with the hub's file of names.
func Review(ctx context.Context, hub *client.Client, openingsPath string, r *Request, suffrage risk.Suffrage) (a *Approval, err error) {
	a = &Approval{Request: r, hub: hub, openingsPath: openingsPath}
	if a.network, err = hub.Network(ctx); err != nil {
		return nil, err
	}
	if a.network.Hub != hub.Profile().Reporter {
		return nil, problem.Errorf("profile: not a hub profile; only a hub key holder can approve requests")
	}
	if a.cas, err = readCAs(hub.Profile().CA); err != nil {
		return nil, err
	}
	if err := cmp.Or(r.verifyCertificates(a.cas), r.VerifySigner(a.cas)); err != nil {
		return nil, err
	}
	if err := a.reviewInstitution(ctx); err != nil {
		return nil, err
	}
	if err := a.refuseRevokedKeys(ctx); err != nil {
		return nil, err
	}
	if r.Kind.HasNode() {
		err = a.reviewNode(suffrage)
	} else {
		err = a.reviewCertificate()
	}
	if err != nil {
		return a, err
	}
	return a, refuseForeignNames(a.network.Nodes, GrantOf(r.Certificates[0]))
}

// NetworkNodes returns the nodes that the network had at the review.
func (a *Approval) NetworkNodes() []*apiv1.Node { return a.network.Nodes }

func readCAs(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	cas, err := parseCertificates(text)
	return PEM(cas...), err
}

func (a *Approval) reviewInstitution(ctx context.Context) error {
	institutions, err := a.hub.Institutions(ctx)
	if err != nil {
		return err
	}
	openings, err := admin.LoadOpenings(a.openingsPath)
	if err != nil {
		return err
	}
	own := a.opening()
	for _, institution := range institutions {
		name := admin.InstitutionName(openings, institution)
		if institution.Reporter == a.network.Hub {
			name = a.hub.Profile().Institution
		}
		switch {
		case a.Kind != NewInstitution:
			if name == own.Name && institution.AdmittedAtMs >= a.institution.GetAdmittedAtMs() {
				a.institution = institution
			}
		case own.Matches(institution) && institution.Role == a.Terms().Role:
			a.institution = institution
		case institution.Reporter == own.Reporter.String():
			return errOtherTerms
		case strings.EqualFold(name, own.Name):
			return problem.Errorf("institution: the name %s is already used by an institution in stage %s; that institution must omit --name from its requests", name, institution.Stage)
		case name == "" && institution.Stage != risk.StageExited.String():
			return problem.Errorf("openings: %s has no line for %s, which may have the same name; get the line from the colleague who onboarded that institution", a.openingsPath, institution.Reporter)
		}
	}
	switch stage := a.institution.GetStage(); {
	case stage == risk.StageSuspended.String(), stage == risk.StageExited.String():
		return problem.Errorf("institution: %s is in stage %s, so its requests cannot be approved", own.Name, stage)
	case a.institution == nil && a.Kind != NewInstitution:
		return problem.Errorf("institution: %s has not joined, or is not in %s; get its line from the colleague who onboarded it", own.Name, a.openingsPath)
	}
	return nil
}

var errOtherTerms = problem.Errorf("request: already approved with a different name or role; use the file that the CA signed at that time")

func (a *Approval) refuseRevokedKeys(ctx context.Context) error {
	revocations, err := a.hub.Revocations(ctx)
	for _, certificate := range append([]*x509.Certificate{a.signer}, a.Certificates...) {
		if certificate == nil {
			continue
		}
		key := identity.FingerprintOf(certificate)
		for _, revocation := range revocations {
			if bytes.Equal(revocation.Fingerprint, key[:]) {
				return problem.Errorf("request: the key of %s was revoked; ask for a request with new keys", HolderOf(certificate))
			}
		}
	}
	return err
}

func (a *Approval) reviewNode(suffrage risk.Suffrage) (err error) {
	terms := a.Terms()
	a.Node = &risk.NodeRecord{Node: a.derive("node"), Name: terms.Node, Institution: terms.Institution,
		Raft: a.Raft, API: a.API, HTTP: a.HTTP, Suffrage: suffrage, LogKey: ed25519Key(a.LogKey)}
	for _, n := range a.network.Nodes {
		switch isOwn := n.Id == a.Node.Node.String(); {
		case isOwn && (n.Name != terms.Node || n.Institution != terms.Institution):
			return errOtherTerms
		case isOwn:
			a.IsRegistered = true
			a.Node.Suffrage, err = risk.ParseSuffrage(n.Suffrage)
		case n.Name == terms.Node, a.institution == nil && strings.EqualFold(n.Institution, terms.Institution):
			return problem.Errorf("node: %[1]s of %[2]s is already registered from another request; sign with different names, or if that node is lost, run risknet cluster remove --node %[1]s", n.Name, n.Institution)
		}
	}
	if a.IsRegistered {
		return err
	}
	if a.Kind == NewInstitution && a.institution != nil {
		return problem.Errorf("node: %s was removed from the network; ask for a request for a new node", terms.Node)
	}
	return enrol.CheckMove(a.network, a.Node)
}

func (a *Approval) reviewCertificate() error {
	grant := GrantOf(a.Certificates[0])
	if (grant.Role == identity.RoleHub || grant.Role == identity.RoleAuditor) && grant.Role != a.institution.Role {
		return problem.Errorf("role: %s is not allowed a certificate with the role %s; destroy the signed file, and sign with another role", grant.Institution, grant.Role)
	}
	isRecorded := slices.ContainsFunc(a.network.Nodes, func(n *apiv1.Node) bool {
		return n.Institution == grant.Institution && n.Name == grant.Name
	})
	if grant.Role == identity.RoleNode && !isRecorded {
		return problem.Errorf("node: %s was removed from the network; ask for a request for a new node", grant.Name)
	}
	return nil
}
