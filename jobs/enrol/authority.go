package enrol

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
)

// VerifyCA verifies that ca is the certificate authority of the named network, which h administers.
// The other nodes would refuse a node with a certificate from any other CA.
func (h *Hub) VerifyCA(ca *identity.Authority, network string) error {
	if name := ca.Network(); name != network {
		return problem.Errorf("ca: the CA belongs to another network, %q, but the profile is for %q; specify the CA certificate and key of %q", name, network, network)
	}
	config, err := h.Client.Profile().TLS()
	if err != nil {
		return err
	}
	block, _ := pem.Decode(ca.CertificatePEM())
	if block == nil {
		return problem.Errorf("ca: the certificate is not in PEM format")
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return fmt.Errorf("ca: %w", err)
	}
	if _, err := cert.Verify(x509.VerifyOptions{Roots: config.RootCAs, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}); err != nil {
		return problem.Errorf("ca: the CA belongs to another network that is also called %q: it is not in the profile's ca file, %s; specify this network's CA, or, if the network has a new CA, add the new certificate to that file", network, h.Client.Profile().CA)
	}
	return nil
}
