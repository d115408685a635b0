package decisions

import (
	"cmp"

	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
)

// answerQueueBytes is the most that the write queue of a log of answers grows to. It holds two seconds of
// 60,000 checks a second.
const answerQueueBytes = 64 << 20

// minQuestionsBytes is the minimum disk quota of the Questions log. The node enforces a daily limit
// on the hub's questions by counting them in this log, so they must not be evicted early. The quota
// is enough for two days of maximum-length questions.
const minQuestionsBytes = 32 << 20

// LogOptions returns the options of the log with a name, such as "allowed". The two logs of answers share the
// journal's bytes, and keep their records as long as the journal wants them.
func (o *Options) LogOptions(name string) recordlog.Options {
	options := recordlog.Options{
		Logger: o.Logger, Retention: o.Keep, Now: o.Now, TrustedTime: o.TrustedTime, CheckDiskSpace: o.Hold,
		FreeBytes: o.FreeBytes, Reserve: o.Reserve, Life: o.Life, Node: o.Node,
	}
	journal := cmp.Or(o.Journal, &checklog.Log{})
	var journalEighths int64
	switch name {
	case "outcomes":
		options.MaxBytes = o.Bytes / 8
		options.MaxBytesWithLoan = (o.Bytes + journal.Bytes) / 3
		return options
	case "findings":
		options.NeverReplaces = true
		options.MoreKeys = appendFindingKeys
		return options
	case "questions":
		options.MaxBytes = max(o.Bytes/64, minQuestionsBytes)
		options.FreeBytes = nil // see minQuestionsBytes
		return options
	case "advised":
		options.MaxBytes = o.Bytes * 3 / 8
		journalEighths = 3
	default:
		options.Retention = cmp.Or(o.KeepAllowed, o.Keep)
		options.MaxBytes = o.Bytes * 31 / 64
		journalEighths = 5
	}
	options.MaxBytes += journal.Bytes / 8 * journalEighths
	options.ExtraBytes = func() int64 { return -min(journal.Bytes, journal.NoteBytes.Load()) / 8 * journalEighths }
	options.Retention = cmp.Or(options.Retention, journal.Keep)
	options.KeepOnDisk = journal.Keep
	options.QueueBytes = answerQueueBytes
	options.MoreKeys = appendCheckKeys
	return options
}

// unusedBytes returns the unused quota of the Outcomes and Advised logs. The much busier Allowed
// log borrows this space until those two logs need it. It also gives up the space of the findings, and of
// the outcomes beyond outcomeQuota.
func (l *Logs) unusedBytes(outcomeQuota int64) (bytes int64) {
	for _, log := range []*recordlog.Log{l.Advised, l.Outcomes} {
		if log != nil {
			stats := log.Stats()
			bytes += max(0, stats.FullBytes-stats.Bytes) // FullBytes is the log's capacity
		}
	}
	if l.Findings != nil {
		bytes -= l.Findings.Stats().Bytes + max(0, l.Outcomes.Stats().Bytes-outcomeQuota)
	}
	return bytes
}
