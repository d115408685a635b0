package losses

import (
	"testing"

	"github.com/risknet/risknet/api/backup"
)

// The operator records the payouts since the time in the entry. A backup from after the loss has no escrows.
func TestTwoRestoresNameTheEarlierBackup(t *testing.T) {
	for _, times := range [][]int64{{1_000, 2_000}, {2_000, 1_000}} {
		s := &state{LostAtMs: 1_500, Incident: &incident{AtMs: 1_500}}
		for _, madeAt := range times {
			b := &staged{Manifest: &backup.Manifest{}}
			b.MadeAtMs = madeAt
			s.beginRestore(b, "n2", 3_000)
		}
		if got := s.Incident.BackupAtMs; got != 1_000 {
			t.Errorf("backups of %v: the entry names %d, want 1000", times, got)
		}
	}
}
