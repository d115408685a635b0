package inbox

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/trustedtime"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
)

func TestEntriesReturnWhenTheClockIsCorrected(t *testing.T) {
	b := openTestBox(t)
	b.putEntry("m1", "subject_listed")
	if _, err := b.Handle("m1", StateClaimed, "Li", ""); err != nil {
		t.Fatal(err)
	}
	start, log := b.now, slog.New(slog.DiscardHandler)
	e := &env.Env{Config: &config.Config{Data: b.privateStore.Config.Data}, Log: log, Now: b.Box.now}
	e.TrustedTime = trustedtime.Open(t.TempDir(), e.Now, log)
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}

	b.now = start.Add(250 * 24 * time.Hour)
	records := shared.New(e)
	var err error
	if b.Box, err = openBox(e, b.path, records); err != nil {
		t.Fatal(err)
	}
	b.wantEntries(0)
	if err := b.SaveReadPosition(1, 1); err != nil { // deletes expired entries
		t.Fatal(err)
	}
	b.now = start
	b.wantEntries(0, "m1 subject_listed takenLi")
	if err := errors.Join(b.Close(), records.Close()); err != nil {
		t.Error(err)
	}
}

// The entry is made only once, when the listing arrives. By the wrong clock, the listing has expired.
func TestWatchedSubjectGetsItsEntryWhileTheClockIsAhead(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	inbox.watchPhones(1)
	rightClock := inbox.Now
	inbox.TrustedTime = trustedtime.Open(t.TempDir(), rightClock, slog.New(slog.DiscardHandler))
	inbox.reportMany(inbox.Members[0], 0, 1)

	inbox.Now = func() time.Time { return rightClock().Add(20 * 365 * 24 * time.Hour) }
	requireNoError(t, inbox.updateEntries(t.Context()))
	inbox.Now = rightClock
	if got := inbox.entryState(phoneEntryID(0)); got != "subject_listed new" {
		t.Errorf("the subject's entry is %q", got)
	}
}
