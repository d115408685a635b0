package sim

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/risknet/risknet/internal/sys/slowdisk"
)

const (
	// Applying a batch takes longer than reading several, so Raft still has batches to queue when
	// the stop arrives, and the state machine finds them there afterwards.
	entryReadTime  = 10 * time.Millisecond
	batchApplyTime = time.Second
	// replayWait limits the wait for a replay, which cannot begin without a leader.
	replayWait = 20 * time.Second
)

// interruptReplay starts a node on a slow disk, and stops it cleanly once it begins to apply its log.
func (w *World) interruptReplay(m *machine) error {
	replaying := make(chan struct{})
	signalReplay := sync.OnceFunc(func() { close(replaying) })
	unregister := slowdisk.Register(filepath.Join(m.data(), "raft"), slowdisk.Hooks{
		BeforeRead: func() { time.Sleep(entryReadTime) },
		BeforeApply: func() {
			signalReplay()
			time.Sleep(batchApplyTime)
		},
	})
	defer unregister()
	w.restart(m)
	if m.currentProcess == nil {
		return nil // restart has reported the violation
	}
	select {
	case <-replaying:
		w.eventLog.add(w.now(), m.Name+" is stopped during its replay")
	case <-time.After(replayWait):
	}
	return m.halt()
}

// burst lists new subjects in quick succession, so that a replay spans several batches. It ends early
// if the network does not accept commands.
func (w *World) burst(countText string) error {
	count, err := strconv.Atoi(countText)
	if err != nil {
		return fmt.Errorf("burst: %q is not a number of commands", countText)
	}
	ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
	defer cancel()
	for i := 0; i < count && ctx.Err() == nil; i++ {
		w.scenarioWriter.list(ctx, w.history.newSubject())
	}
	return nil
}
