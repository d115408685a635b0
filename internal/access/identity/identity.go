// Package identity implements TLS for a network: identities in certificates, the CA that issues the
// certificates, and the credentials that a node uses for its connections.
package identity

import (
	"crypto/x509"
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/internal/problem"
)

// Roles in certificates. A role determines which methods and paths a connection may use. Commands
// are authorized separately, by their signatures.
const (
	RoleNode     = "node"
	RoleHub      = "hub"
	RoleMember   = "member"
	RoleAuditor  = "auditor"
	RoleOperator = "operator"
)

const uriScheme = "risknet"

// Identity is the holder of a certificate. It is stored in the certificate as the URI
// risknet://NETWORK/INSTITUTION/ROLE/NAME.
type Identity struct {
	Network     string
	Institution string
	Role        string
	Name        string // name of the node, person or program
}

// IsName reports whether text is a valid name for an institution, node, program or person. Letters
// of any script, digits and the punctuation found in company names are allowed. A slash is not,
// because it separates the parts of [Identity.URI]. The text must be in Unicode form NFC, so that
// each name has only one encoding.
func IsName(text string) bool {
	isAllowed := func(r rune) bool {
		return unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r) || strings.ContainsRune("-_.()（）·", r)
	}
	return text != "" && utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !isAllowed(r) }) && norm.NFC.IsNormalString(text)
}

// URI returns the form that is used in certificates.
func (id Identity) URI() *url.URL {
	return &url.URL{Scheme: uriScheme, Host: id.Network, Path: "/" + id.Institution + "/" + id.Role + "/" + id.Name}
}

// String returns the URI without escapes, so that non-ASCII names stay readable.
func (id Identity) String() string {
	uri := id.URI()
	return uri.Scheme + "://" + uri.Host + uri.Path
}

// FromCertificate returns the identity in a certificate.
func FromCertificate(cert *x509.Certificate) (Identity, error) {
	for _, uri := range cert.URIs {
		parts := strings.Split(strings.TrimPrefix(uri.Path, "/"), "/")
		if uri.Scheme == uriScheme && len(parts) == 3 {
			return Identity{Network: uri.Host, Institution: parts[0], Role: parts[1], Name: parts[2]}, nil
		}
	}
	return Identity{}, problem.Errorf("certificate: no risknet:// URI was found; request a certificate from the network's CA")
}
