package risk

import (
	"testing"

	"pgregory.net/rapid"
)

// ValidPaymentCache caches five string fields of a payment, such as its currency and its channel.
func TestValidPaymentCacheMatchesOnlyCachedValues(t *testing.T) {
	word := rapid.SampledFrom([]string{"", "C", "CN", "CNY", "Y", "qr_static", "a value that is far longer than any real one, and overflows the cache"})
	payment := rapid.Custom(func(t *rapid.T) *Payment {
		return &Payment{Currency: word.Draw(t, "currency"), Country: word.Draw(t, "country"), PayerCountry: word.Draw(t, "payer country"),
			Channel: word.Draw(t, "channel"), Scene: word.Draw(t, "scene")}
	})
	rapid.Check(t, func(t *rapid.T) {
		var cache ValidPaymentCache
		first, second := payment.Draw(t, "one"), payment.Draw(t, "other")
		if cache.Matches(first) {
			t.Fatal("an empty cache matches a payment")
		}
		cache.Set(first)
		if cache.Matches(second) && cachedValues(first) != cachedValues(second) {
			t.Fatalf("the values %v match the cached values %v", cachedValues(second), cachedValues(first))
		}
		if n := len(first.Currency + first.Country + first.PayerCountry + first.Channel + first.Scene); cache.Matches(first) != (n <= len(cache.text)) {
			t.Fatalf("the cached values do not match %v", cachedValues(first))
		}
	})
}
