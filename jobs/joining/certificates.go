package joining

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"net"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
)

// Terms are what the hub chooses. Node is for a new node, and Role for other new certificates.
type Terms struct{ Institution, Node, Role string }

// Grant is the content of one certificate.
type Grant struct {
	identity.Identity
	Hosts []string
}

// Grants returns the certificates that a request gets on some terms.
func (r *Request) Grants(network string, terms Terms) ([]Grant, error) {
	if err := r.validateTerms(terms); err != nil {
		return nil, err
	}
	grant := func(role, name string, hosts ...string) Grant {
		return Grant{identity.Identity{Network: network, Institution: terms.Institution, Role: role, Name: name}, normalHosts(hosts)}
	}
	forNode := grant(identity.RoleNode, terms.Node, append(hostsOf(r.Raft, r.API, r.HTTP), r.Hosts...)...)
	switch r.Kind {
	case NewInstitution:
		return []Grant{forNode, grant(terms.Role, ProfileFolder), grant(terms.Role, PaymentsFolder)}, nil
	case NewNode:
		return []Grant{forNode}, nil
	case NewProgram:
		return []Grant{grant(terms.Role, r.Program, r.Hosts...)}, nil
	}
	return []Grant{GrantOf(r.renewed)}, nil
}

func (r *Request) validateTerms(terms Terms) error {
	roles := map[Kind][]string{
		NewInstitution: {identity.RoleMember, identity.RoleAuditor},
		NewProgram:     {identity.RoleMember, identity.RoleAuditor, identity.RoleOperator, identity.RoleHub},
	}[r.Kind]
	for _, certificate := range []*x509.Certificate{r.signer, r.renewed} {
		if name := HolderOf(certificate).Institution; certificate != nil && name != terms.Institution {
			return problem.Errorf("institution: the request uses a certificate of %q, so no certificate can be issued for %q", name, terms.Institution)
		}
	}
	switch {
	case roles != nil && !slices.Contains(roles, terms.Role):
		return problem.Errorf("role: %q is not known; use %s", terms.Role, strings.Join(roles, ", "))
	case !r.Kind.HasNode():
		return nil
	case terms.Node == "":
		return problem.Errorf("node: the request is for a node; set the node's name with --node")
	}
	return cmp.Or(validateName("institution", terms.Institution), validateName("node", terms.Node))
}

// VerifySigner verifies that a later request comes from a current certificate of one of the CAs.
func (r *Request) VerifySigner(cas []byte) error {
	if r.signer == nil {
		return nil
	}
	err := verifyChain(r.signer, cas, time.Now())
	if err == nil && r.renewed != nil {
		err = verifyChain(r.renewed, cas, r.renewed.NotBefore) // it may have expired
	}
	if err != nil {
		return problem.Errorf("request: not signed with a current certificate from this network (%w); ask for a new request", err)
	}
	return nil
}

// Certify adds the certificates.
func (r *Request) Certify(ca *identity.Authority, grants []Grant) (err error) {
	var all []byte
	for i, grant := range grants {
		certificate, err := ca.Certify(r.keys[i].Key, grant.Identity, grant.Hosts, time.Now())
		if err != nil {
			return err
		}
		all = append(all, certificate...)
	}
	r.Certificates, err = parseCertificates(all)
	return err
}

// Terms returns those of a request that has its certificates.
func (r *Request) Terms() Terms {
	first, last := HolderOf(r.Certificates[0]), HolderOf(r.Certificates[len(r.Certificates)-1])
	return Terms{Institution: first.Institution, Node: first.Name, Role: last.Role}
}

// verifyCertificates verifies that the certificates are exactly those that Certify would add.
func (r *Request) verifyCertificates(cas []byte) error {
	if len(r.Certificates) != len(r.keys) {
		return problem.Errorf("request: contains no certificates yet; ask the CA's operator to add them with risknet ca sign")
	}
	grants, err := r.Grants(HolderOf(r.Certificates[0]).Network, r.Terms())
	if err != nil {
		return err
	}
	for i, certificate := range r.Certificates {
		if err := verifyChain(certificate, cas, time.Now()); err != nil {
			return problem.Errorf("certificate: not valid in this network (%w); check the clocks, and have the network's CA sign the request", err)
		}
		if identity.FingerprintOf(certificate) != r.keys[i].Fingerprint || !reflect.DeepEqual(GrantOf(certificate), grants[i]) {
			return problem.Errorf("certificate: belongs to another request; have the CA sign this one")
		}
	}
	return nil
}

func verifyChain(certificate *x509.Certificate, cas []byte, at time.Time) error {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(cas)
	_, err := certificate.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	return err
}

// HolderOf returns the identity in a certificate, or an empty one.
func HolderOf(certificate *x509.Certificate) (holder identity.Identity) {
	if certificate != nil {
		holder, _ = identity.FromCertificate(certificate)
	}
	return holder
}

// GrantOf returns the content of a certificate.
func GrantOf(certificate *x509.Certificate) Grant {
	hosts := slices.Clone(certificate.DNSNames)
	for _, ip := range certificate.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return Grant{HolderOf(certificate), normalHosts(hosts)}
}

func hostsOf(addresses ...string) (hosts []string) {
	for _, address := range addresses {
		host, _, _ := net.SplitHostPort(address)
		hosts = append(hosts, host)
	}
	return hosts
}

func normalHosts(hosts []string) (normal []string) {
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			host = ip.String()
		}
		normal = append(normal, strings.ToLower(host))
	}
	slices.Sort(normal)
	return slices.Compact(normal)
}

// parseCertificates skips other blocks, because a CA's file may also have its key.
func parseCertificates(text []byte) ([]*x509.Certificate, error) {
	var der []byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == certificateBlock {
			der = append(der, block.Bytes...)
		}
	}
	return x509.ParseCertificates(der)
}

// PEM encodes certificates.
func PEM(certificates ...*x509.Certificate) (text []byte) {
	for _, certificate := range certificates {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: certificateBlock, Bytes: certificate.Raw})...)
	}
	return text
}
