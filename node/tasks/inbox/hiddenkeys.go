package inbox

import (
	"maps"
	"sync"

	"github.com/risknet/risknet/check"
)

// hiddenKeys collects the keys that checks have found behind an allow exception for another identifier.
type hiddenKeys struct {
	mu        sync.Mutex
	isPending map[check.HiddenKey]bool // false once the key is handled
}

// addHiddenKey runs in a check, so it does not wait. If it drops the key, a later check adds it.
func (k *Keeper) addHiddenKey(key check.HiddenKey) {
	if !k.hidden.mu.TryLock() {
		return
	}
	defer k.hidden.mu.Unlock()
	if _, isKnown := k.hidden.isPending[key]; !isKnown && len(k.hidden.isPending) < MaxEntries {
		k.hidden.isPending[key] = true
		k.wakeUp()
	}
}

func (h *hiddenKeys) takePending() (keys []check.HiddenKey) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for key, isPending := range h.isPending {
		if isPending {
			keys, h.isPending[key] = append(keys, key), false
		}
	}
	return keys
}

// forgetHandled lets checks add the keys again, because they may have further reports.
func (h *hiddenKeys) forgetHandled() {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.isPending, func(_ check.HiddenKey, isPending bool) bool { return !isPending })
}

// hiddenKeyEvents returns the events of the later reports under the pending keys.
func (k *Keeper) hiddenKeyEvents() (events []event, err error) {
	keys := k.hidden.takePending()
	view := k.checker.Load() // at least as new as the checks' views
	now := max(k.Now().UnixMilli(), view.Time)
	for _, key := range keys {
		listings, _, err := k.state.Reader().StandingAt(view.Version, key.Listed.Kind, key.Listed.Token, now)
		if err != nil {
			return events, err
		}
		if exception := view.Exceptions().Lookup(key.Allowed); exception != nil {
			events = append(events, k.laterReportEvents(view, exception, key.Allowed.Token, listings, now)...)
		}
	}
	return events, nil
}
