package recordlog

import "math"

// A log does not grow while less than twice Options.Reserve is free. It counts the bytes that it writes
// meanwhile as its debt, and pays the debt by removing its oldest segments. So it keeps its size, however much
// space other files take.
//
// Close stores the debt. After a crash, Open takes the size of the open segment for it, which is wrong by at most one
// segment.

const (
	// minSegmentBytes is the size of a segment on a disk without space.
	minSegmentBytes = 1 << 20
	// minLogBytes is the size to which a log grows even then, so that it has the latest records.
	minLogBytes = 4 * minSegmentBytes
	// A log takes at most 1/slackDivisor of the space above the reserve before it pays. Several logs share a disk.
	slackDivisor = 8
)

// spareBytes returns the free space beyond twice the reserve. It may be negative.
func (l *Log) spareBytes() int64 {
	if l.opts.FreeBytes == nil {
		return math.MaxInt64 / 2
	}
	return l.opts.FreeBytes() - 2*l.opts.Reserve
}

// segmentBytesForDisk keeps segments small on a small disk, so that a removal takes only a part of the records.
func (l *Log) segmentBytesForDisk() int64 {
	spare := max(0, l.spareBytes())
	if spare >= minSegments*maxSegmentBytes {
		return maxSegmentBytes
	}
	return max(minSegmentBytes, (l.bytesOnDisk()+spare)/minSegments)
}

func (l *Log) bytesOnDisk() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	bytes := l.size + l.index.fileBytes()
	for _, s := range l.sealed {
		bytes += s.bytesOnDisk()
	}
	for s := range eachOf(l.copies) {
		bytes += s.bytesOnDisk()
	}
	return bytes
}

func (s *segment) bytesOnDisk() int64 { return s.size + s.indexBytes }

// replaceOldest makes up for n new bytes if the disk has no space for them. It requires l.writeMu.
func (l *Log) replaceOldest(n int64) error {
	spare := l.spareBytes()
	slack := (spare + l.opts.Reserve) / slackDivisor
	l.debt += n
	if spare >= 0 || l.bytesOnDisk() < min(minLogBytes, slack) {
		l.debt = min(0, l.debt)
		return nil
	}
	for l.debt > 0 {
		payer := l.payer()
		if payer == l && l.opts.NeverReplaces {
			return nil
		}
		freed, err := payer.removeForDebt(l, slack)
		if err != nil || freed == 0 {
			return err
		}
		l.debt -= freed
	}
	return nil
}

// donor returns the log of [Options.Donor], or nil.
func (l *Log) donor() *Log {
	if l.opts.Donor == nil {
		return nil
	}
	return l.opts.Donor()
}

// payer returns the log whose records make way for those of l.
func (l *Log) payer() *Log {
	donorKeeps := int64(minLogBytes)
	if !l.opts.NeverReplaces {
		donorKeeps = max(donorKeeps, l.bytesOnDisk())
	}
	if donor := l.donor(); donor != nil && donor.bytesOnDisk() > donorKeeps {
		return donor
	}
	return l
}

// removeForDebt removes the oldest segment if the debt of a log has reached its size, or slack.
func (l *Log) removeForDebt(debtor *Log, slack int64) (freed int64, err error) {
	if l != debtor {
		l.writeMu.Lock()
		defer l.writeMu.Unlock()
	}
	if l.closed {
		return 0, nil
	}
	if len(l.sealed) == 0 && l != debtor && l.index.records > 0 && debtor.debt >= slack {
		l.seal() // an idle donor would keep its segment open
	}
	oldest := l.oldestRemovable()
	if oldest == nil {
		return 0, nil
	}
	if debtor.debt < min(oldest.bytesOnDisk(), slack) {
		return 0, nil
	}
	if err := l.remove(oldest); err != nil {
		return 0, err
	}
	return oldest.bytesOnDisk(), nil
}

// removeUnwanted removes a segment because of the log's own limits. That pays debts too.
func (l *Log) removeUnwanted(s *segment) error {
	if err := l.remove(s); err != nil {
		return err
	}
	l.debt = max(l.debt, 0) - s.bytesOnDisk()
	return nil
}

// DisplacedBefore returns the time before which unexpired records are missing for lack of space, or have not been
// copied yet. It is zero if there are none.
func (l *Log) DisplacedBefore() int64 {
	return max(l.ownDisplacedBefore(), l.copiesDisplacedBefore())
}

// copiesDisplacedBefore is DisplacedBefore for a log that has copies, or lacks some.
func (l *Log) copiesDisplacedBefore() int64 {
	cutoff := l.retentionCutoff()
	l.mu.Lock()
	defer l.mu.Unlock()
	until, oldest, isCut := l.lacksUntil(), int64(math.MaxInt64), false
	for _, lane := range l.copies {
		until = max(until, l.removedUntil)
		oldest, isCut = min(oldest, lane[0].oldest), isCut || lane[0].number > 1
	}
	// A backup does not say why its first segments are missing.
	if isCut && l.history.hasBackup() && l.removedUntil == 0 && (len(l.sealed) == 0 || l.sealed[0].oldest > oldest) {
		until = max(until, oldest)
	}
	if until == 0 || until < cutoff {
		return 0
	}
	return until + 1
}

func (l *Log) ownDisplacedBefore() int64 {
	cutoff := l.retentionCutoff()
	l.mu.Lock()
	defer l.mu.Unlock()
	number, first := l.number, l.index.summary
	if len(l.sealed) > 0 {
		number, first = l.sealed[0].number, l.sealed[0].summary
	}
	until := l.removedUntil
	// The history is out of date after a crash, a restore or an earlier release.
	isKnown := until != 0 && l.removedEnd.segment()+1 >= number
	if first.records > 0 && (!isKnown || first.oldest < until) {
		until = first.oldest
	}
	if number == 1 || until == 0 || until < cutoff {
		return 0
	}
	return until + 1
}
