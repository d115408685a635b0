package decisions

import (
	"math/rand/v2"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestTokenSetFindsATokenAtEveryOffset(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	draw := func(length int) []byte {
		drawn := make([]byte, length)
		_, _ = random.Read(drawn)
		return drawn
	}
	for _, count := range []int{1, fewTokens, fewTokens + 1, 500} {
		var asked []*apiv1.AskedToken
		for range count {
			asked = append(asked, &apiv1.AskedToken{Token: draw(16)})
		}
		set := newTokenSet(asked)
		for offset := range 64 {
			record := draw(64)
			isWhole := copy(record[offset:], asked[offset%count].Token) == 16
			if got := set.occursIn(record); got != isWhole {
				t.Errorf("%d tokens, offset %d: got %t", count, offset, got)
			}
		}
	}
}
