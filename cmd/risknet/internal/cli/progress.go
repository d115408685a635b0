package cli

import (
	"bytes"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/cheggaaa/pb/v3"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/risk"
)

// ProgressMeter shows the progress of a long operation: as a bar if stderr is a terminal, otherwise as a line every few
// seconds. Progress is measured in bytes of the input, or in items if there is no input.
type ProgressMeter struct {
	cmd           *cobra.Command
	label         string
	total         int64
	start         time.Time
	lastShown     time.Time
	bar           *pb.ProgressBar
	measuresBytes bool

	// The input is read ahead in chunks of several megabytes, so bytes alone would overstate the progress.
	bytes, lines atomic.Int64 // read so far
	earlierBytes atomic.Int64 // read before the latest chunk
}

const (
	barTemplate          = `{{string . "what"}} {{counters .}} {{bar .}} {{percent .}} {{speed .}} {{rtime . (string . "left")}}`
	barDelay             = time.Second
	progressLineInterval = 5 * time.Second
)

// NewMeter starts a progress display. A total of zero means that the total is unknown.
func NewMeter(cmd *cobra.Command, label string, total int64) *ProgressMeter {
	label = progressLabelNames.Translate(label)
	m := &ProgressMeter{cmd: cmd, label: label, total: total, start: time.Now(), lastShown: time.Now()}
	if IsTerminal(os.Stderr) {
		m.bar = showBar(os.Stderr, label, total, barDelay)
	}
	return m
}

// shownBar is the newest progress bar of this process.
var shownBar atomic.Pointer[pb.ProgressBar]

// showBar starts a bar that appears after the delay, so that quick work leaves nothing on the terminal.
func showBar(terminal io.Writer, label string, total int64, delay time.Duration) *pb.ProgressBar {
	bar := pb.New64(total).SetTemplateString(barTemplate).Set("what", label).Set("left", Tr("{progress}%s left"))
	bar.Set(pb.Terminal, true).SetWriter(delayedOutput{terminal, bar, delay}).Start()
	shownBar.Store(bar)
	return bar
}

// delayedOutput discards what a bar draws until it has run for the delay. A bar that was hidden waits anew.
type delayedOutput struct {
	terminal io.Writer
	bar      *pb.ProgressBar
	delay    time.Duration
}

func (o delayedOutput) Write(p []byte) (int, error) {
	if time.Since(o.bar.StartTime()) < o.delay {
		return len(p), nil
	}
	return o.terminal.Write(p)
}

// hideBar erases the progress bar so that other text can be printed. Call showAgain to restore it.
func hideBar() (showAgain func()) {
	bar := shownBar.Load()
	if bar == nil || !bar.IsStarted() {
		return func() {}
	}
	bar.Set(pb.CleanOnFinish, true).Finish()
	return func() { bar.Set(pb.CleanOnFinish, false).Start() }
}

// CountBytes returns a reader that measures the progress in bytes read. Each call begins at zero.
func (m *ProgressMeter) CountBytes(in io.Reader) io.Reader {
	m.measuresBytes = true
	m.bytes.Store(0)
	m.lines.Store(0)
	m.earlierBytes.Store(0)
	if m.bar != nil {
		m.bar.Set(pb.Bytes, true)
	}
	return countingReader{in, m}
}

type countingReader struct {
	io.Reader
	*ProgressMeter
}

func (r countingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.lines.Add(int64(bytes.Count(p[:n], []byte("\n"))))
	r.earlierBytes.Store(r.bytes.Add(int64(n)) - int64(n))
	return n, err
}

// estimateBytesDone returns roughly how many bytes of the input belong to the finished items. It
// assumes one item per line, which underestimates progress for formats such as XML. To make up
// for that, it returns at least earlierBytes, since all chunks but the latest have been processed.
func (m *ProgressMeter) estimateBytesDone(items int) int64 {
	share := min(1, float64(items)/float64(max(1, m.lines.Load())))
	return max(m.earlierBytes.Load(), int64(share*float64(m.bytes.Load())))
}

// Update refreshes the display to show that n items are finished.
func (m *ProgressMeter) Update(n int) {
	at := int64(n)
	if m.measuresBytes {
		at = m.estimateBytesDone(n)
	}
	if m.bar != nil {
		m.bar.SetCurrent(at)
		return
	}
	now := time.Now()
	if now.Sub(m.lastShown) < progressLineInterval {
		return
	}
	m.lastShown = now
	elapsed := now.Sub(m.start)
	rate := FormatCount(int(float64(n) / elapsed.Seconds()))
	if m.total <= 0 || at <= 0 {
		Note(m.cmd, "%s: %s, %s per second", m.label, FormatCount(n), rate)
		return
	}
	timeLeft := time.Duration(float64(elapsed) * float64(m.total-at) / float64(at))
	Note(m.cmd, "%s: %s, %s per second, %d%%, %s left", m.label, FormatCount(n), rate, 100*at/m.total, timeLeft.Round(time.Second))
}

// StartStage starts a new display for the next part of the work, which is measured in items.
func (m *ProgressMeter) StartStage(label string, total int) (done func(int)) {
	m.Finish()
	next := NewMeter(m.cmd, label, int64(total))
	m.label = next.label
	m.total = next.total
	m.start = next.start
	m.lastShown = next.lastShown
	m.bar = next.bar
	m.measuresBytes = false
	return m.Update
}

// Finish stops the progress bar.
func (m *ProgressMeter) Finish() {
	if m.bar != nil {
		m.bar.Finish()
	}
}

// StartProgress returns functions that update and finish a progress bar. They do nothing if total
// fits in a single batch.
func StartProgress(cmd *cobra.Command, label string, total int) (showProgress func(int), stop func()) {
	if total <= risk.MaxItems {
		return func(int) {}, func() {}
	}
	progress := NewMeter(cmd, label, int64(total))
	return progress.Update, progress.Finish
}
