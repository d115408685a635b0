package identity

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/problem"
)

// CheckNode returns an error unless peer is the certificate of a node in the same network as local.
// A valid signature is not enough, because the network's CA also issues certificates to people and
// programs.
func CheckNode(local, peer *x509.Certificate) error {
	ownIdentity, _ := FromCertificate(local)
	peerIdentity, _ := FromCertificate(peer)
	// A local certificate from the institution's own CA has no network name. In that case, only the
	// role is checked.
	if peerIdentity.Role != RoleNode || ownIdentity.Network != "" && peerIdentity.Network != ownIdentity.Network {
		return problem.Errorf("endpoint: the server's certificate has the role %q in network %q, but a node of network %q was expected; correct the address", peerIdentity.Role, peerIdentity.Network, ownIdentity.Network)
	}
	return nil
}

// CheckInstitution returns an error unless peer belongs to one of the named institutions.
func CheckInstitution(peer *x509.Certificate, names []string) error {
	id, _ := FromCertificate(peer)
	if id.Institution == "" || !slices.Contains(names, id.Institution) {
		return problem.Errorf("endpoint: the server's certificate belongs to institution %q, but checks are sent only to nodes of %s; correct the address", id.Institution, strings.Join(names, ", "))
	}
	return nil
}

// ExplainHandshake turns a certificate-related connection error into an error with advice. It
// returns other errors unchanged. config is the client's TLS configuration, and file is the path of
// the client's certificate, if known.
func ExplainHandshake(config *tls.Config, file, address string, err error) error {
	if err == nil || config == nil || len(config.Certificates) == 0 || config.Certificates[0].Leaf == nil {
		return err
	}
	if opErr, ok := errors.AsType[*net.OpError](err); ok && opErr.Op == "remote error" {
		return explainAlert(config, file, address, opErr)
	}
	verifyErr, ok := errors.AsType[*tls.CertificateVerificationError](err)
	if !ok || len(verifyErr.UnverifiedCertificates) == 0 {
		return err
	}
	peerCert := verifyErr.UnverifiedCertificates[0]
	if _, isUnknownCA := errors.AsType[x509.UnknownAuthorityError](verifyErr.Err); isUnknownCA {
		return explainOtherNetwork(config.Certificates[0].Leaf, peerCert, address, err)
	}
	if _, isWrongHost := errors.AsType[x509.HostnameError](verifyErr.Err); isWrongHost {
		return problem.Errorf("endpoint: the certificate of %s is valid only for %s; use one of these addresses, or ask the node's operator for a certificate that covers the address you used (--host)", address, strings.Join(certificateHosts(peerCert), ", "))
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](verifyErr.Err); ok && invalid.Reason == x509.Expired {
		return problem.Errorf("endpoint: the certificate of %s is valid from %s to %s, but this machine's time is %s; ask the node's operator to replace the certificate, or correct this machine's clock",
			address, formatTime(peerCert.NotBefore), formatTime(peerCert.NotAfter), formatTime(time.Now()))
	}
	return err
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func certificateHosts(cert *x509.Certificate) []string {
	hosts := cert.DNSNames
	for _, ip := range cert.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

// Alerts with which a node refuses a certificate (RFC 8446, section 6).
const (
	alertBadCertificate = tls.AlertError(42)
	alertExpired        = tls.AlertError(45)
	alertUnknownCA      = tls.AlertError(48)
)

// explainAlert uses the TLS alert to explain why a node refused the client's certificate.
func explainAlert(config *tls.Config, file, address string, opErr *net.OpError) error {
	leaf := config.Certificates[0].Leaf
	if config.GetClientCertificate != nil { // the certificate may have been reloaded
		if current, err := config.GetClientCertificate(&tls.CertificateRequestInfo{}); err == nil {
			leaf = current.Leaf
		}
	}
	// A certificate without an identity comes from the institution's own CA. remedy is the advice
	// for a node that does not trust the issuing CA.
	certificateName, remedy := "the certificate", "add that CA to the node's tls.programs"
	if id, err := FromCertificate(leaf); err == nil {
		remedy = "the profile's certificate and ca files belong to different networks, or the network has replaced its CA; get both files from the hub of your network"
		certificateName = fmt.Sprintf("the certificate of %s %s (institution %s)", id.Role, id.Name, id.Institution)
	}
	if file != "" {
		certificateName = file
	}
	// Package tls does not export the type of a received alert, so compare the text with that of an
	// AlertError.
	switch opErr.Err.Error() {
	case alertBadCertificate.Error():
		return problem.Errorf("profile: certificate: %s rejected %s: the certificate was revoked or has reached the node's connection limit (limits.connections_each); if it was revoked, request a certificate for a new key (risknet ca request)", address, certificateName)
	case alertExpired.Error():
		return problem.Errorf("profile: certificate: %s rejected %s as not valid at this time; the certificate is valid from %s to %s; check the clocks of both machines", address, certificateName, formatTime(leaf.NotBefore), formatTime(leaf.NotAfter))
	case alertUnknownCA.Error():
		return problem.Errorf("profile: certificate: %s rejected %s: the node does not trust the issuing CA; %s", address, certificateName, remedy)
	}
	return opErr
}

// explainOtherNetwork explains an error about a node's certificate from an untrusted CA. The usual
// cause is that the node belongs to another network.
func explainOtherNetwork(ownCert, peerCert *x509.Certificate, address string, err error) error {
	peerIdentity, _ := FromCertificate(peerCert)
	ownIdentity, _ := FromCertificate(ownCert)
	switch {
	case peerIdentity.Network == "":
		return err
	case ownIdentity.Network == "":
		return problem.Errorf("profile: %s is a node of network %q, but its CA is not in the profile's ca file; correct the address, or get that network's CA certificate from its hub", address, peerIdentity.Network)
	case peerIdentity.Network == ownIdentity.Network:
		return problem.Errorf("profile: %s is a node of another network that is also called %q, and its CA is not in the profile's ca file; correct the address or, if your network has replaced its CA, get the new CA certificate from the hub", address, peerIdentity.Network)
	}
	return problem.Errorf("profile: %s is a node of another network, %q, but this profile is for %q; correct the address, or use that network's profile", address, peerIdentity.Network, ownIdentity.Network)
}
