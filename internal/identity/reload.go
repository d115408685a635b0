package identity

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Reload rereads the files if they have changed, and uses them for new connections. Open
// connections stay open, unless they belong to client programs that the setting tls.programs no
// longer trusts. If the new files are unusable, Reload keeps the old ones and returns an error.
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
	c.conns.setProgramCAs(b.programs)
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
		return fmt.Errorf("tls.certificate: belongs to %s, but this node is %s; have one issued for this node", id, c.Identity)
	}
	if hosts := c.lostHosts(leaf); len(hosts) > 0 {
		return fmt.Errorf("tls.certificate: does not name %s, at which the others reach this node: after its next start they would refuse to connect to it; have one issued with --host %s",
			strings.Join(hosts, ", "), strings.Join(hosts, " --host "))
	}
	if _, err := leaf.Verify(x509.VerifyOptions{Roots: b.CAs, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}); err != nil {
		return fmt.Errorf("tls.certificate: %w; tls.ca must hold the CA that issued it", err)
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
	return errors.New("tls.certificate: was not issued by a CA in tls.ca, so the other nodes refuse this one; install this node's own certificate and key, or have the hub issue new ones; then restart the node")
}

// SetHosts sets the hosts at which other nodes reach this node. If the current certificate is valid
// for one of these hosts, its replacement must be valid for that host too.
func (c *Credentials) SetHosts(hosts []string) { c.hosts.Store(&hosts) }

// lostHosts returns the node's hosts that the current certificate covers but next does not. Hosts
// that neither covers are ignored, so that they do not block a renewal; [Credentials.CheckHosts]
// reports them.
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
	return fmt.Errorf("tls.certificate: does not name %s, at which the others reach this node, so they refuse to connect to it; have one issued with --host %s", strings.Join(hosts, ", "), strings.Join(hosts, " --host "))
}

// Leaf returns the current certificate.
func (c *Credentials) Leaf() *x509.Certificate { return c.current.Load().Certificate.Leaf }

// Expires returns the time at which the current certificate expires.
func (c *Credentials) Expires() time.Time { return c.Leaf().NotAfter }
