package identity

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"os"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// An institution can issue certificates to its client programs from its own CA. Only the
// institution's own nodes accept these certificates, and the holder always counts as a program of
// that institution. Such a certificate must not contain a risknet:// identity, which only the
// network's CA may issue.

// operatorUnit is the organizational unit (OU) that gives a program the "operator" role. All
// other programs have the "member" role.
const operatorUnit = "operator"

// programCAs holds an institution's own CAs and the certificates that they have revoked.
type programCAs struct {
	cas     []*x509.Certificate
	revoked map[certificateID]bool
}

// certificateID identifies a certificate by its CA and its serial number.
type certificateID struct {
	issuer Fingerprint
	serial string
}

// readProgramCAs reads CA certificates and their revocation lists from one PEM file. It returns an
// error if the file contains one of the network's CAs, because the holder of any certificate in the
// network would then count as a program of this institution.
func readProgramCAs(file string, networkCAs []*x509.Certificate) (*programCAs, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, problem.Errorf("%w; specify the PEM certificate of the CA that certifies your programs, or remove the setting", err)
	}
	p := &programCAs{revoked: map[certificateID]bool{}}
	if p.cas, err = parseCertificates(text); err != nil {
		return nil, problem.Errorf("%s does not contain a complete PEM certificate; specify the certificate of the CA that certifies your programs", file)
	}
	for _, ca := range p.cas {
		switch {
		case !ca.IsCA:
			return nil, problem.Errorf("%s contains the certificate of %s, which is not a CA; specify the CA that certifies your programs", file, ca.Subject)
		case slices.ContainsFunc(networkCAs, func(n *x509.Certificate) bool {
			return bytes.Equal(n.RawSubjectPublicKeyInfo, ca.RawSubjectPublicKeyInfo)
		}):
			return nil, problem.Errorf("%s contains the network's CA (%s); remove it, because this file may contain only your institution's CAs", file, ca.Subject)
		}
	}
	return p, p.readRevoked(file, text)
}

// readRevoked reads the revocation lists. It ignores their NextUpdate time, so that an overdue list
// does not lock out all programs.
func (p *programCAs) readRevoked(file string, text []byte) error {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "X509 CRL" {
			continue
		}
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return problem.Errorf("%s contains an invalid revocation list; regenerate it with: openssl ca -gencrl", file)
		}
		signer := slices.IndexFunc(p.cas, func(ca *x509.Certificate) bool { return list.CheckSignatureFrom(ca) == nil })
		if signer < 0 {
			return problem.Errorf("%s contains a revocation list from %s that is not signed by any CA in the file; use a list signed by one of those CAs", file, list.Issuer)
		}
		for _, entry := range list.RevokedCertificateEntries {
			p.revoked[certificateID{FingerprintOf(p.cas[signer]), entry.SerialNumber.String()}] = true
		}
	}
	return nil
}

// hasIssued reports whether a chain ends in one of these CAs.
func (p *programCAs) hasIssued(chain []*x509.Certificate) bool {
	return p != nil && slices.ContainsFunc(p.cas, chain[len(chain)-1].Equal)
}

// trustsChain reports whether a chain ends in one of these CAs and contains no revoked certificate.
func (p *programCAs) trustsChain(chain []*x509.Certificate) bool {
	if !p.hasIssued(chain) {
		return false
	}
	for i, issuer := range chain[1:] {
		if p.revoked[certificateID{FingerprintOf(issuer), chain[i].SerialNumber.String()}] {
			return false
		}
	}
	return true
}

var errProgramRevoked = problem.Errorf("certificate: this certificate was revoked, or its CA was removed from tls.programs; request a new certificate")

// acceptsPrograms reports whether a listener for these roles is open to the institution's programs.
func acceptsPrograms(roles []string) bool {
	return slices.Contains(roles, RoleMember) || slices.Contains(roles, RoleOperator)
}

// identifyCaller returns the identity of the peer of an inbound connection. programChains contains
// the verified chains if the institution's own CA issued the certificate, and is nil otherwise.
func (c *Credentials) identifyCaller(b *Bundle, state tls.ConnectionState) (peer Identity, programChains [][]*x509.Certificate, err error) {
	if len(state.VerifiedChains) == 0 || slices.ContainsFunc(state.VerifiedChains, func(chain []*x509.Certificate) bool { return !b.programCAs.hasIssued(chain) }) {
		peer, err = c.identityInNetwork(state)
		return peer, nil, err
	}
	leaf := state.PeerCertificates[0]
	for _, uri := range leaf.URIs {
		if uri.Scheme == uriScheme {
			return peer, nil, problem.Errorf("certificate: a certificate from an institution's own CA must not contain the identity %s; only the network's CA may issue such identities", uri)
		}
	}
	return c.programIdentity(leaf), state.VerifiedChains, nil
}

// Caller returns the identity of the peer of a connection accepted with [Credentials.ServerTLS]. A
// certificate without a risknet:// identity belongs to one of this institution's programs. The
// handshake has already verified that.
func (c *Credentials) Caller(state tls.ConnectionState) Identity {
	if len(state.PeerCertificates) == 0 {
		return Identity{}
	}
	id, err := FromCertificate(state.PeerCertificates[0])
	if err != nil && c.files.ProgramCAs != "" {
		return c.programIdentity(state.PeerCertificates[0])
	}
	return id
}

// programIdentity returns the identity for a certificate from the institution's own CA. The name is
// used only in logs.
func (c *Credentials) programIdentity(cert *x509.Certificate) Identity {
	id := Identity{Network: c.Identity.Network, Institution: c.Identity.Institution, Role: RoleMember}
	if slices.Contains(cert.Subject.OrganizationalUnit, operatorUnit) {
		id.Role = RoleOperator
	}
	id.Name = strings.Map(func(r rune) rune {
		if IsName(string(r)) {
			return r
		}
		return '-'
	}, cert.Subject.CommonName)
	return id
}
