package cli

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
)

// An import can keep working long after it has read its file, for example to lift a million
// listings, so the later stages must show progress too.
func TestEachStageOfAnImportShowsItsProgress(t *testing.T) {
	if IsTerminal(os.Stderr) {
		t.Skip("stderr is a terminal and gets a bar")
	}
	var output bytes.Buffer
	cmd := &cobra.Command{}
	cmd.SetErr(&output)
	m := NewMeter(cmd, "import", 1000)
	m.CountBytes(strings.NewReader("a file"))
	update := m.StartStage("lift", 200)
	m.start, m.lastShown = m.start.Add(-2*progressLineInterval), m.lastShown.Add(-2*progressLineInterval)
	update(50)
	if got := output.String(); !strings.Contains(got, "lift: 50, ") || !strings.Contains(got, "25%, 30s left") {
		t.Errorf("got progress %q, want 50 done, 25%% and 30s left", got)
	}
}

// The importer reads megabytes ahead. The progress must follow the lines that are done.
func TestProgressIgnoresLinesThatWereOnlyRead(t *testing.T) {
	file := strings.Repeat("203.0.113.7\n", 1000)
	m := &ProgressMeter{total: int64(len(file))}
	if _, err := m.CountBytes(strings.NewReader(file)).Read(make([]byte, 1<<20)); err != nil {
		t.Fatal(err)
	}
	if got, want := m.estimateBytesDone(250), m.total/4; got != want {
		t.Errorf("250 of 1,000 lines are done: got %d bytes, want %d", got, want)
	}
}

func TestProgressBarIsHiddenDuringAQuestion(t *testing.T) {
	var screen bytes.Buffer
	bar := showBar(&screen, "import", 10, 0)
	restore := hideBar()
	length := screen.Len()
	hideBar()() // a nested hide must not restore the bar
	if bar.IsStarted() || screen.Len() != length {
		t.Errorf("the bar writes while it is hidden: %q", screen.String()[length:])
	}
	restore()
	if !bar.IsStarted() {
		t.Error("the bar is not shown again")
	}
	bar.Finish()
	if !strings.Contains(screen.String()[length:], "import") {
		t.Errorf("the bar ends with %q", screen.String()[length:])
	}
	hideBar()()
	if bar.IsStarted() {
		t.Error("a bar that has ended is shown again")
	}
}

func TestQuickWorkLeavesNoProgressBar(t *testing.T) {
	var screen bytes.Buffer
	bar := showBar(&screen, "compare", 0, time.Hour)
	hideBar()()
	bar.Finish()
	if screen.Len() > 0 {
		t.Errorf("a bar that ended before its delay has written %q", screen.String())
	}
}
