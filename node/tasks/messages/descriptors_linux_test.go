package messages

import (
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/risknet/risknet/api/partner"
)

// The box compacts its file while the process can open only one more file. Messages that are stored after that must be
// in the file that a restart reads.
func TestMessagesSurviveALackOfFileDescriptors(t *testing.T) {
	box := newTestBox(t)
	box.put(box.message(1, wallet, acquirer, partner.Refused)) // an answer without a request; deleted after partner.Retention
	box.now = box.now.Add(partner.Retention + time.Hour)
	var oldLimit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &oldLimit); err != nil {
		t.Fatal(err)
	}
	probe, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	nextFD := uint64(probe.Fd())
	if err := probe.Close(); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: nextFD + 1, Max: oldLimit.Max}); err != nil {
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
