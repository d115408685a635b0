package brake

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/unreadable"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
)

func TestReadErrorIsNotTreatedAsDamagedPayers(t *testing.T) {
	e := &env.Env{Config: &config.Config{Data: t.TempDir()}, Log: slog.New(slog.DiscardHandler), Now: time.Now}
	path := filepath.Join(e.Config.Data, "payers")
	if err := os.WriteFile(path, []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	restore := unreadable.File(t, path)
	if err := new(payers).open(e); err == nil {
		t.Error("the brake started with an empty table, which would replace the file")
	}
	restore()
	if err := new(payers).open(e); err != nil {
		t.Fatal(err)
	}
}
