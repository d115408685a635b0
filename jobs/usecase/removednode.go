package usecase

import (
	"context"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

// wasRemoved reports whether a node has been removed after a time. It reads the ledger backwards to that time.
func wasRemoved(ctx context.Context, profile *client.Profile, node risk.ID, after time.Time) (isRemoved bool, err error) {
	const leavesAtOnce = 256
	session, err := audit.Open(profile)
	if err != nil {
		return false, err
	}
	defer session.Log.Close()
	checkpoint, err := session.Log.Checkpoint(ctx)
	if err != nil {
		return false, err
	}
	isEarlier := false
	visit := func(_ uint64, leaves [][]byte) error {
		for _, raw := range leaves {
			leaf, err := risk.DecodeLeaf(raw)
			if err != nil {
				return err
			}
			isEarlier = isEarlier || leaf.At < after.UnixMilli()
			isRemoved = isRemoved || leaf.Refusal == risk.Accepted && removes(leaf.Header, node)
		}
		return nil
	}
	for end := checkpoint.Size; end > 0 && !isEarlier && !isRemoved && err == nil; end -= min(end, leavesAtOnce) {
		err = session.Log.Leaves(ctx, end-min(end, leavesAtOnce), end, visit)
	}
	return isRemoved, err
}

func removes(header []byte, node risk.ID) bool {
	command, err := risk.DecodeCommand(header)
	if err != nil {
		return false
	}
	removal, isRemoval := command.Params.(*risk.RemoveNode)
	return isRemoval && removal.Node == node
}
