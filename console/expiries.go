package console

import (
	"cmp"
	"slices"
	"time"
)

// maxExpiries limits how many certificates and keys the network page lists.
const maxExpiries = 8

// expiry is the expiration of a certificate or a key. IsSoon is true if less than renewalPeriod
// remains.
type expiry struct {
	Text   string
	AtMS   int64
	IsSoon bool
}

// findExpiries returns the upcoming expirations of node certificates and institution signing keys,
// earliest first.
func (c *Console) findExpiries(pc *pageContext, nodes []nodeView) (expiries []expiry, err error) {
	for _, n := range nodes {
		if n.CertificateExpiresAtMs != 0 {
			expiries = append(expiries, expiry{pc.translate("Certificate of %s (%s)", n.Name, n.Institution), n.CertificateExpiresAtMs, n.CertExpiresSoon})
		}
	}
	institutions, err := c.node.Institutions(pc.Context())
	if err != nil {
		return nil, err
	}
	reporterNames, err := c.loadNames(pc)
	if err != nil {
		return nil, err
	}
	now := pc.now()
	for _, institution := range institutions {
		for _, key := range institution.AuthorKeys {
			if key.RetiredAtMs > now.UnixMilli() {
				expiries = append(expiries, expiry{pc.translate("Signing key %.8s… of %s", key.Id, reporterNames.displayName(institution.Reporter)), key.RetiredAtMs, time.UnixMilli(key.RetiredAtMs).Sub(now) < renewalPeriod})
			}
		}
	}
	slices.SortStableFunc(expiries, func(a, b expiry) int { return cmp.Compare(a.AtMS, b.AtMS) })
	return expiries[:min(len(expiries), maxExpiries)], nil
}
