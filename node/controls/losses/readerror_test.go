package losses

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/internal/testkit/unreadable"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

func TestReadErrorKeepsTheAnchor(t *testing.T) {
	noNodes := func() ([]*risk.NodeRecord, error) { return nil, nil }
	k := &Keeper{Env: &env.Env{Config: &config.Config{Anchor: t.TempDir()}, Nodes: noNodes}}
	path := filepath.Join(k.Config.Anchor, AnchorFile)
	if err := os.WriteFile(path, []byte(`{"has_any":true,"versions":{}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	restore := unreadable.File(t, path)
	if err := k.Start(Dependencies{}); err == nil {
		t.Error("the node started without comparing its controls with the anchor")
	}
	restore()
}
