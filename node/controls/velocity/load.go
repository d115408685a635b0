package velocity

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/check"
)

// Load reads the saved counters into memory, newest records first. It begins with the list of
// recently counted payments, so that a payment retried during loading is not counted twice. Load
// blocks until it finishes or ctx is done.
func (l *Log) Load(ctx context.Context) {
	if l.restorer == nil {
		return
	}
	start, restorer := time.Now(), l.restorer
	var skipped skippedPages
	files, totalBytes := l.openOlderFiles(&skipped)
	defer func() {
		for _, f := range files {
			_ = f.file.Close()
		}
	}()
	buffer := make([]byte, check.MaxPortion)
	for _, hasPayments := range []bool{true, false} {
		for _, f := range slices.Backward(files) {
			for _, b := range slices.Backward(f.blocks) {
				if b.hasPayments != hasPayments {
					continue
				}
				if ctx.Err() != nil {
					return // the next start reads the files again
				}
				if data := b.read(f.reader, buffer); data == nil || restorer.Add(data, b.writtenAt) != nil {
					skipped.damaged += b.pageCount()
				}
			}
		}
	}
	for _, f := range files {
		if f.reader.err != nil {
			l.keepUnreadFile(f.number, f.reader.err)
		}
	}
	restorer.Done()
	l.mu.Lock()
	l.restorer, l.savedAt = nil, l.opts.Now().Round(0)
	l.mu.Unlock()
	l.logResult(restorer, skipped, totalBytes, time.Since(start))
}

// olderFile is an open file from an earlier process.
type olderFile struct {
	number uint32
	file   *os.File
	reader *checkedReader
	blocks []block
}

func (l *Log) openOlderFiles(skipped *skippedPages) (files []olderFile, totalBytes int64) {
	for _, number := range l.olderFiles {
		file, err := os.Open(l.path(number))
		if err != nil {
			skipped.damaged++
			l.keepUnreadFile(number, err)
			continue
		}
		size := int64(0)
		info, err := file.Stat()
		if err == nil {
			size = info.Size()
		}
		reader := &checkedReader{ReaderAt: file, err: err}
		files = append(files, olderFile{number, file, reader, findBlocks(reader, size, l.opts.Origin, number, skipped)})
		totalBytes += size
	}
	l.olderBytes = totalBytes
	return files, totalBytes
}

// logResult logs how much was loaded. If data was lost, it logs a warning with the reasons.
func (l *Log) logResult(restorer *check.Restorer, skipped skippedPages, totalBytes int64, duration time.Duration) {
	log := l.opts.Logger.With("subjects", restorer.Subjects, "payments", restorer.Payments, "bytes", totalBytes, "took", duration.Round(time.Millisecond))
	if restorer.Newest > 0 {
		log = log.With("until", time.UnixMilli(restorer.Newest).UTC().Format(time.RFC3339))
	}
	var reasons []string
	for _, loss := range []struct {
		count  int
		format string
	}{
		{skipped.damaged, "%d pages are damaged"}, {skipped.foreign, "%d pages belong to another node"}, {skipped.newer, "%d pages were written by a newer release"},
		{restorer.Ahead, "%d records are dated in the future"}, // ahead of the clock
	} {
		if loss.count > 0 {
			reasons = append(reasons, fmt.Sprintf(loss.format, loss.count))
		}
	}
	if restorer.Resized {
		reasons = append(reasons, "dynamics.payments or dynamics.subjects has changed more than twice within a day, so a payment from before the restart will be counted twice if it is checked again")
	}
	if len(reasons) == 0 {
		log.Info("loaded the saved velocity counters")
		return
	}
	log.Warn("some velocity counters were lost, so rules may undercount payments for up to 30 days", "because", strings.Join(reasons, "; "), "directory", l.dir)
}
