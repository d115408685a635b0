package console

import (
	"testing"

	"github.com/risknet/risknet/client"
)

// Aliases that let external tests fake the ledger.
type (
	AuditLedger     = auditLedger
	RestoredNetwork = restoredNetwork
)

// UseAuditLedger makes all consoles read the given ledger until the test ends.
func UseAuditLedger(t *testing.T, ledger AuditLedger) {
	original := openAuditLedger
	openAuditLedger = func(*client.Profile) (auditLedger, error) { return ledger, nil }
	t.Cleanup(func() { openAuditLedger = original })
}

// ExplainedAlarms lists the alarms that have a Chinese explanation. Each alarm is represented by a
// fragment of its English message.
func ExplainedAlarms() (fragments []string) {
	for _, kind := range alarmsInChinese {
		fragments = append(fragments, kind.words)
	}
	return fragments
}
