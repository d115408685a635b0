package node

import (
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/risk"
)

// loadRevoked enforces the certificate revocations in the ledger. It runs while a revocation command
// is applied. By the time the client gets a receipt, this node rejects the certificate on all ports
// and has closed the connections that used it.
func (a *access) loadRevoked() error {
	list, err := a.store.Revocations()
	if err != nil {
		return err
	}
	set := make(map[identity.Fingerprint]bool, len(list))
	for _, r := range list {
		set[identity.Fingerprint(r.Fingerprint)] = true
	}
	if closed := a.creds.Revoke(set); closed > 0 {
		a.log.Warn("closed connections that used revoked certificates", "connections", closed)
	}
	a.alarmIfRevoked(list)
	return nil
}

// alarmIfRevoked raises an alarm if this node's certificate was revoked, because other nodes then
// refuse its connections.
func (a *access) alarmIfRevoked(list []*risk.Revocation) {
	own := identity.FingerprintOf(a.creds.Leaf())
	for _, r := range list {
		if identity.Fingerprint(r.Fingerprint) == own {
			a.log.Error("alarm", "error", alarmkind.CertificateRevoked.Errorf("this node's certificate was revoked, so other nodes refuse its connections; install a new certificate with a new key"), "reason", r.Reason)
		}
	}
}

func (a *access) isOwnCertificateRevoked() bool {
	return identity.IsRevoked(a.creds, &identity.CallerCertificate{Fingerprint: identity.FingerprintOf(a.creds.Leaf())})
}
