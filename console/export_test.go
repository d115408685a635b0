package console

import (
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/alarmtext"
	"github.com/risknet/risknet/internal/i18n"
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
	for _, kind := range alarmtext.Kinds {
		fragments = append(fragments, i18n.KeyOf(kind).English)
	}
	return fragments
}
