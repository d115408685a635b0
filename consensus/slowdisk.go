package consensus

import (
	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/internal/sys/slowdisk"
)

// withSimulatedLatency returns fsm and log unchanged, unless a simulation has registered hooks for dir.
func withSimulatedLatency(dir string, fsm *fsmAdapter, log guardedLog) (raft.FSM, raft.LogStore) {
	hooks, ok := slowdisk.Lookup(dir)
	if !ok {
		return fsm, log
	}
	return delayedFSM{fsm, hooks.BeforeApply}, delayedLog{log, hooks.BeforeRead}
}

type delayedFSM struct {
	*fsmAdapter
	wait func()
}

func (f delayedFSM) ApplyBatch(logs []*raft.Log) []any {
	f.wait()
	return f.fsmAdapter.ApplyBatch(logs)
}

type delayedLog struct {
	guardedLog
	wait func()
}

func (l delayedLog) GetLog(index uint64, entry *raft.Log) error {
	l.wait()
	return l.guardedLog.GetLog(index, entry)
}
