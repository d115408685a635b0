package risk

import "testing"

func TestInForceUntilAgreesWithActiveAt(t *testing.T) {
	for state := range listingStateCount {
		network, id, _ := newNetworkWithListingInState(t, state)
		l := network.listing(id)
		until := InForceUntil(l.appendTo(nil))
		for _, now := range []int64{network.now, l.Item.Expiry - 1, l.Item.Expiry} {
			if (now < until) != l.ActiveAt(now) {
				t.Errorf("%s, %d ms before expiry: InForceUntil = %d, but ActiveAt = %v", state, l.Item.Expiry-now, until, l.ActiveAt(now))
			}
		}
	}
}
