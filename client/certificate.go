package client

import (
	"time"

	"github.com/risknet/risknet/internal/identity"
)

// RenewWithin is how long before its expiry a certificate should be replaced.
const RenewWithin = 30 * 24 * time.Hour

// CertificateError means that the certificate of a profile has expired or will expire soon. Nodes
// refuse connections with an expired certificate.
type CertificateError = identity.CertificateError

// CheckCertificate returns a [CertificateError] if the profile's certificate has expired or expires
// within [RenewWithin]. Long-running programs should call it periodically.
func (p *Profile) CheckCertificate(now time.Time) error {
	files := p.files()
	cert, err := files.ReadPair()
	if err != nil {
		return err
	}
	if expiry := cert.Leaf.NotAfter; expiry.Sub(now) < RenewWithin {
		return identity.NewCertificateError(p.Certificate, expiry, !now.Before(expiry))
	}
	return nil
}

func (p *Profile) files() identity.Files {
	return identity.Files{CA: p.CA, Certificate: p.Certificate, Key: p.Key, Prefix: "profile: "}
}
