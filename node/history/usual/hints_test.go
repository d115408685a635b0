package usual

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestConcurrentHintsDoNotExceedDailyLimit(t *testing.T) {
	network, hub, _, acquirer := newTestNetwork(t)
	var hints []*apiv1.ListingHint
	for range 8 * maxHintsPerDay {
		hints = append(hints, &apiv1.ListingHint{Reporter: acquirer.author.ID.String(), SinceMs: network.At.UnixMilli()})
		network.importPhones(acquirer, 1)
		network.At = network.At.Add(2 * time.Minute)
	}
	var accepted atomic.Int32
	var senders sync.WaitGroup
	for _, hint := range hints {
		senders.Go(func() {
			if _, err := hub.receiveHints("wallet", &apiv1.ExchangeHintsRequest{Noticed: []*apiv1.ListingHint{hint}}); err == nil {
				accepted.Add(1)
			}
		})
	}
	senders.Wait()
	if got := accepted.Load(); got != maxHintsPerDay {
		t.Errorf("the hub accepted %d hints, want %d", got, maxHintsPerDay)
	}
}
