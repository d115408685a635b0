package fills

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem/alarmkind"
)

// name needs Keeper.mu.
func (c *counter) name() string {
	if c.definition == nil {
		return ""
	}
	return c.definition.Name
}

// Status describes the fills. It is only for the node's own institution.
func (k *Keeper) Status() *apiv1.CounterFills {
	network, own := k.checker.Load().WaitingRules()
	fills, now := &apiv1.CounterFills{WaitingRules: slices.Concat(network, own)}, k.now()
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range k.counters {
		if c.definition == nil {
			continue
		}
		fill := &apiv1.CounterFill{Name: c.name(), State: apiv1.CounterFilling, Percent: c.percent.Load(), Bytes: c.Store().Bytes()}
		fill.HistoryMs = min(c.definition.Window.Millis, max(0, now-c.Store().Since(0)))
		switch {
		case c.Stage() == check.CounterReady:
			fill.State, fill.Percent = apiv1.CounterReady, 100
		case c.excess != nil:
			fill.State, fill.Bytes = apiv1.CounterTooLarge, c.excess.neededBytes
		}
		fills.Counters = append(fills.Counters, fill)
	}
	for name, s := range k.series {
		if !s.isFilled(now) {
			fills.Counters = append(fills.Counters, &apiv1.CounterFill{Name: name, State: apiv1.CounterFilling, Percent: s.percent.Load()})
		}
	}
	slices.SortFunc(fills.Counters, func(a, b *apiv1.CounterFill) int { return strings.Compare(a.Name, b.Name) })
	return fills
}

// Alarm returns an error while a counter does not fit, also while that is tried again. It reveals neither own rules nor
// the number of payments.
func (k *Keeper) Alarm() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range k.counters {
		if c.excess != nil {
			return alarmkind.CounterTooLarge.Errorf("a declared counter does not fit into memory, so its rules are not in force; set dynamics.bytes in node.yaml to the value that risknet status names")
		}
	}
	return nil
}
