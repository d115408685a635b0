package node

import (
	"log/slog"

	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/base/config"
)

// errRecordsCapped has no byte counts, because other members can read it.
var errRecordsCapped = alarmkind.RecordsCapped.Errorf("the recorded checks have no more space: less than twice disk.reserve is free, " +
	"so new records replace the oldest. Free some space, or enlarge the disk")

// recordsRecoveryDivisor ends the alarm only when another eighth of the reserve is free. Otherwise each removed
// segment would end it.
const recordsRecoveryDivisor = 8

// updateRecordSpace notes whether the logs of checks may grow; see package recordlog.
func (d *disk) updateRecordSpace(freeBytes uint64) {
	switch limit := 2 * d.reserve; {
	case freeBytes < limit:
		d.capsRecords.Store(true)
	case freeBytes >= limit+d.reserve/recordsRecoveryDivisor:
		d.capsRecords.Store(false)
	}
}

// recordSpaceAlarm returns an error while new records replace the oldest.
func (d *disk) recordSpaceAlarm() error {
	if d.hasRecords && d.capsRecords.Load() {
		return errRecordsCapped
	}
	return nil
}

// logRecordSpace logs a change of the alarm, and returns whether it is raised.
func (d *disk) logRecordSpace(log *slog.Logger, wasRaised bool) (isRaised bool) {
	err := d.recordSpaceAlarm()
	switch {
	case err != nil && !wasRaised:
		log.Error("alarm", "error", err)
	case err == nil && wasRaised:
		log.Info("the recorded checks have space again")
	}
	return err != nil
}

// recordsChecks reports whether the settings want checks on the disk, for look-ups or for the journal.
func recordsChecks(cfg *config.Config) bool {
	return cfg.Decisions.AreStored() || cfg.Journal.Keep != 0 && cfg.Journal.Bytes != 0
}
