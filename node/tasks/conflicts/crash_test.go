package conflicts

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/tasks/inbox"
)

// A sibling's step is stored first, and its inbox entry second. The empty inbox stands for a crash in between.
func TestStartReportsAConflictThatHasNoEntry(t *testing.T) {
	a, b, _ := newTestNodes(t)
	a.call("off", nil)
	b.call("on", nil)
	a.copyFrom(b)

	e, config := *a.log.env, *a.log.env.Config
	config.Data = t.TempDir()
	must(t, os.CopyFS(config.Data, os.DirFS(e.Config.Data)))
	e.Config, e.OwnData = &config, &owndata.Registry{}
	box, err := inbox.Open(filepath.Join(t.TempDir(), "inbox"), e.Now)
	must(t, err)
	store := shared.New(&e)
	t.Cleanup(func() { must(t, errors.Join(store.Close(), box.Close())) })
	log, err := Open(&e, store, box)
	must(t, err)
	(&testNode{t, log, box}).expectSteps("brake: off", "brake: on")
}
