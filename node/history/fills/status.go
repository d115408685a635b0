package fills

import (
	"cmp"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem/alarmkind"
)

// Status describes the fills. It is only for the node's own institution.
func (k *Keeper) Status() *apiv1.CounterFills {
	network, own := k.checker.Load().WaitingRules()
	fills, now := &apiv1.CounterFills{WaitingRules: slices.Concat(network, own)}, k.now()
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range k.counters {
		if c.IsBuiltIn && c.Stage() != check.CounterFilling {
			continue
		}
		fill := &apiv1.CounterFill{Name: c.name, State: apiv1.CounterFilling, Percent: c.percent.Load()}
		if store := cmp.Or(c.Store(), c.pending); store != nil {
			fill.Bytes, fill.HistoryMs = store.Bytes(), min(c.Window.Millis, max(0, now-store.Since(0)))
		}
		switch {
		case c.Stage() == check.CounterReady:
			fill.State, fill.Percent = apiv1.CounterReady, 100
		case c.excess != nil:
			fill.State, fill.Bytes = apiv1.CounterTooLarge, c.excess.neededBytes
		}
		fills.Counters = append(fills.Counters, fill)
	}
	slices.SortFunc(fills.Counters, func(a, b *apiv1.CounterFill) int { return strings.Compare(a.Name, b.Name) })
	return fills
}

// Alarm returns an error while the node waits for a sibling, or a counter does not fit, also while that is tried again.
// It reveals neither own rules nor the number of payments.
func (k *Keeper) Alarm() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case !k.awaitsSibling() || !k.checker.HasLimits():
	case k.manifest.HasOldSibling:
		return alarmkind.CountersMissing.Errorf("another of your nodes has not been upgraded from v0.10.0 or earlier, so this node lacks its payments, and checks that read a limit are stale; upgrade that node")
	default:
		return alarmkind.CountersMissing.Errorf("this node started without velocity counters and cannot copy them from your other nodes, so checks that read a limit are stale; start those nodes or have them removed, or delete the file awaiting-counters in the data directory to go on without their counts")
	}
	for _, c := range k.counters {
		if c.excess != nil {
			return alarmkind.CounterTooLarge.Errorf("a declared counter does not fit into memory, so its rules are not in force; set dynamics.bytes in node.yaml to the value that risknet status names")
		}
	}
	return nil
}
