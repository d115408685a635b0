package identity

import (
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/socketwait"
)

// Callers find these methods by type assertion, so nothing else would notice a renamed one.
var (
	_ i18n.Translated    = (*CertificateError)(nil)
	_ socketwait.Wrapper = (*trackedConn)(nil)
)
