package identity

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/problem/alarmkind"
)

// Reload rereads the files if they have changed, and uses them for new connections. Existing
// connections stay open, except those of client programs that are no longer trusted according to
// tls.programs. If the new files are unusable, Reload keeps the old ones and returns an error.
func (c *Credentials) Reload() (changed bool, err error) {
	if !c.files.Changed(c.current.Load()) {
		return false, nil
	}
	b, err := c.files.Read()
	if err != nil {
		return false, err
	}
	if err := c.validateReplacement(b); err != nil {
		return false, err
	}
	c.current.Store(b)
	c.conns.setProgramCAs(b.programCAs)
	return true, nil
}

// validateReplacement verifies that the new certificate has the same identity as the current one,
// and that other nodes will accept it.
func (c *Credentials) validateReplacement(b *Bundle) error {
	leaf := b.Certificate.Leaf
	id, err := FromCertificate(leaf)
	if err != nil {
		return err
	}
	if id != c.Identity {
		return fmt.Errorf("tls.certificate: the new certificate belongs to %s, but this node is %s; request a certificate for this node", id, c.Identity)
	}
	if hosts := c.lostHosts(leaf); len(hosts) > 0 {
		return alarmkind.CertificateHosts.Errorf("tls.certificate: does not name %s, which other nodes use to reach this node; they would refuse to connect after this node restarts; request a certificate with --host %s",
			strings.Join(hosts, ", "), strings.Join(hosts, " --host "))
	}
	if _, err := leaf.Verify(x509.VerifyOptions{Roots: b.CAs, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}); err != nil {
		return fmt.Errorf("tls.certificate: %w; tls.ca must contain the issuing CA", err)
	}
	return nil
}

// CheckIssuer returns an error if this node's certificate was not issued by a CA in tls.ca. The
// other nodes trust the same CAs, so they would refuse the certificate.
func (c *Credentials) CheckIssuer() error {
	b := c.current.Load()
	_, err := b.Certificate.Leaf.Verify(x509.VerifyOptions{Roots: b.CAs, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	if _, isUnknownCA := errors.AsType[x509.UnknownAuthorityError](err); !isUnknownCA {
		return nil // expiry is reported separately
	}
	return alarmkind.CertificateUnusable.Errorf("tls.certificate: was not issued by a CA in tls.ca, so other nodes reject this node; install this node's own certificate and key, or ask the hub for new ones; then restart the node")
}

// SetHosts sets the hosts at which other nodes reach this node. If the current certificate is valid
// for one of these hosts, its replacement must be valid for that host too.
func (c *Credentials) SetHosts(hosts []string) { c.hosts.Store(&hosts) }

// lostHosts returns the node's hosts that are covered by the current certificate but not by the
// next one. A host missing from both certificates is ignored, so that it does not block a renewal.
// [Credentials.CheckHosts] reports such hosts.
func (c *Credentials) lostHosts(next *x509.Certificate) (lost []string) {
	hosts := c.hosts.Load()
	if hosts == nil {
		return nil
	}
	for _, host := range *hosts {
		if next.VerifyHostname(host) != nil && c.Leaf().VerifyHostname(host) == nil {
			lost = append(lost, host)
		}
	}
	return lost
}

// CheckHosts returns an error unless the current certificate covers all of these hosts.
func (c *Credentials) CheckHosts(hosts []string) error {
	hosts = slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return c.Leaf().VerifyHostname(host) == nil })
	if len(hosts) == 0 {
		return nil
	}
	return alarmkind.CertificateHosts.Errorf("tls.certificate: does not name %s, which other nodes use to reach this node, so they refuse to connect; request a certificate with --host %s", strings.Join(hosts, ", "), strings.Join(hosts, " --host "))
}

// Leaf returns the current certificate.
func (c *Credentials) Leaf() *x509.Certificate { return c.current.Load().Certificate.Leaf }

// Expires returns the time at which the current certificate expires.
func (c *Credentials) Expires() time.Time { return c.Leaf().NotAfter }
