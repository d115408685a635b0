package payments

import (
	"context"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
)

// oneAlertNode sends its only alert after any cursor, as a node does after another node's cursor.
type oneAlertNode struct {
	web.Node
	cursor uint64
}

func (n oneAlertNode) WatchAlerts(_ context.Context, _ uint64, _ bool, handle func(*apiv1.Alert) error) error {
	return handle(&apiv1.Alert{Cursor: n.cursor, Lost: 1})
}

func TestAlertsAreCachedOnceBehindALoadBalancer(t *testing.T) {
	var cache alertCache
	for i, cursor := range []uint64{900, 100, 900, 100} {
		alerts, lost, _, err := cache.Read(t.Context(), oneAlertNode{cursor: cursor})
		if want := min(i+1, 2); err != nil || len(alerts) != want || lost != uint64(want) {
			t.Errorf("read %d: got %v, %d lost and %v; want %d alerts", i, alerts, lost, err, want)
		}
	}
}
