package alarms

import (
	"log/slog"
	"slices"
	"strings"
)

// NewMetric is like [NewMetricOfKinds], for conditions that are only texts, as in a node's status.
func NewMetric(log *slog.Logger, conditions func() []string) *Metric {
	return NewMetricOfKinds(log, func() (alarms []error) {
		for _, text := range conditions() {
			if i := classify(text); i >= 0 {
				alarms = append(alarms, kinds[i].name.Errorf("%s", text))
			}
		}
		return alarms
	})
}

// classify returns the index of the first kind that has a phrase in text, or -1.
func classify(text string) int {
	return slices.IndexFunc(kinds, func(k kind) bool {
		return slices.ContainsFunc(k.phrases, func(phrase string) bool { return strings.Contains(text, phrase) })
	})
}
