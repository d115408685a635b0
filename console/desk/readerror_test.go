//go:build unix

package desk

import (
	"io"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
)

// withoutDescriptors runs open while no file can be opened. The test must not be parallel.
func withoutDescriptors(t *testing.T, open func()) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
			t.Fatal(err)
		}
	}()
	open()
}

func TestReadErrorIsNotTreatedAsAnEmptyFolder(t *testing.T) {
	dir := t.TempDir()
	withoutDescriptors(t, func() {
		if _, err := team.OpenTasks(dir, time.Now); err == nil {
			t.Error("the tasks opened, so a new note would replace the earlier ones")
		}
		if _, err := team.OpenProposals(dir, nil, time.Now); err == nil {
			t.Error("the proposals opened")
		}
		if _, err := trail.Open(dir, time.Now); err == nil {
			t.Error("the trail opened, so a new line would break its chain")
		}
		if err := writeArchive(io.Discard, os.DirFS(dir)); err == nil {
			t.Error("a backup left out the folders")
		}
	})
}
