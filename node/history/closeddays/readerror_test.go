package closeddays

import (
	"io"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/unreadable"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
)

func TestReadErrorKeepsAClosedDay(t *testing.T) {
	days := &dayFiles{Env: &env.Env{Config: &config.Config{Data: t.TempDir()}, Log: slog.New(slog.DiscardHandler), Now: time.Now}}
	closedAt := func(millis int64) *apiv1.ClosedDay {
		return &apiv1.ClosedDay{Institution: "member", Date: "2026-12-03", Version: 1, ClosedAtMs: millis, Sealed: []byte("sums")}
	}
	_, err := days.put(closedAt(2))
	if err != nil {
		t.Fatal(err)
	}
	restore := unreadable.File(t, filepath.Join(days.dir(), folderName("member"), "2026-12-03.0001"))
	defer restore()
	snapshot, err := days.snapshot()
	if err != nil {
		t.Fatal(err)
	}
	if err := snapshot.Streams[0].Write(io.Discard, 0); err == nil {
		t.Error("a backup left out the day")
	}
	if err := days.validateNew("member", []*apiv1.ClosedDay{closedAt(3)}); err == nil {
		t.Error("the same version can be closed twice")
	}
	if _, err := days.put(closedAt(1)); err == nil {
		t.Error("an earlier closing was stored")
	}
}
