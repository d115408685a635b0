package risk

// ValidPaymentCache caches the currency, countries, channel and scene (domestic or cross-border) of a
// valid payment. The next payment often has the same values, which then need no validation. The
// strings are copied, so that the payment can be garbage collected. The zero value matches no
// payment.
type ValidPaymentCache struct {
	text     [64]byte // the five values, concatenated
	wordEnds [5]uint8 // where each value ends in text
	valid    bool
}

func cachedValues(p *Payment) [5]string {
	return [5]string{p.Currency, p.Country, p.PayerCountry, p.Channel, p.Scene}
}

// Matches reports whether p has the cached values.
func (w *ValidPaymentCache) Matches(p *Payment) bool {
	ends := &w.wordEnds
	return w.valid && string(w.text[:ends[0]]) == p.Currency && string(w.text[ends[0]:ends[1]]) == p.Country && string(w.text[ends[1]:ends[2]]) == p.PayerCountry &&
		string(w.text[ends[2]:ends[3]]) == p.Channel && string(w.text[ends[3]:ends[4]]) == p.Scene
}

// Set caches the values of a valid payment. If they do not fit, the cache is emptied.
func (w *ValidPaymentCache) Set(p *Payment) {
	end := 0
	for i, value := range cachedValues(p) {
		if end+len(value) > len(w.text) {
			w.valid = false
			return
		}
		end += copy(w.text[end:], value)
		w.wordEnds[i] = uint8(end)
	}
	w.valid = true
}
