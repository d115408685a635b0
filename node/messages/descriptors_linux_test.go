package messages

import (
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/risknet/risknet/partner"
)

// The box compacts its file while the process can open only one more file. Messages that are stored after that must be
// in the file that a restart reads.
func TestMessagesSurviveALackOfFileDescriptors(t *testing.T) {
	box := newTestBox(t)
	box.put(box.message(1, wallet, acquirer, partner.Refused)) // its request never comes, so it is deleted half a year later
	box.now = box.now.Add(partner.Retention + time.Hour)
	var oldLimit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &oldLimit); err != nil {
		t.Fatal(err)
	}
	free, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	next := uint64(free.Fd())
	if err := free.Close(); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: next + 1, Max: oldLimit.Max}); err != nil {
		t.Fatal(err)
	}
	_, tickErr := box.Tick(true)
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &oldLimit); err != nil {
		t.Fatal(err)
	}
	if tickErr == nil {
		t.Error("the file was compacted without a free file descriptor")
	}
	box.put(box.message(2, acquirer, wallet, partner.Ask))
	box.reopen()
	box.expectChanges(0, "A-2 asked")
}
