package ask

import (
	"log"
	"sync"
	"time"
)

// warningGap is how long a condition must be absent from answers before it is logged again.
const warningGap = time.Hour

// warnings logs each braked rule, and the mark of old own controls, once while it lasts.
type warnings struct {
	mu       sync.Mutex
	lastSeen map[string]time.Time // by rule
}

func (w *warnings) log(a *Answer) {
	for _, rule := range a.BrakedRules {
		if w.record(rule) {
			log.Printf("ask: rule %s is braked, so it does not act as published; see risknet inbox tail", rule)
		}
	}
	if a.OwnControlsOld() && w.record(ownControlsOld) {
		log.Print("ask: answers are marked own_controls_old, because a node cannot reach your other nodes; see risknet status")
	}
}

// record saves that an answer names the rule, and reports whether that is to be logged.
func (w *warnings) record(rule string) (isNew bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.lastSeen == nil {
		w.lastSeen = map[string]time.Time{}
	}
	isNew = time.Since(w.lastSeen[rule]) > warningGap
	w.lastSeen[rule] = time.Now()
	return isNew
}
