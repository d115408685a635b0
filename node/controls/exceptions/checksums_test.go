package exceptions

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// Siblings and clients compare checksums, so these must depend only on the set and the time.
func TestUpdatedChecksumsAreThoseOfTheWholeSet(t *testing.T) {
	node, random := newTestNode(t), rand.New(rand.NewPCG(1, 2))
	set := node.identities.replicatedSet
	for step := range 150 {
		node.now = node.now.Add(time.Duration(random.IntN(100)-20) * time.Millisecond) // at times it is set back
		now := node.now.UnixMilli()
		changes := make([]check.ExceptionChange, 1+random.IntN(3))
		for i := range changes {
			changes[i].Exception = check.Exception{
				Kind: []risk.Kind{risk.KindDevice, risk.KindPhone}[random.IntN(2)], Epoch: 1, Advice: risk.Allow,
				Changed: now - random.Int64N(200), Expires: now + 1, Keep: now + 1 + random.Int64N(3000),
			}
			for range random.IntN(40) {
				changes[i].Tokens = append(changes[i].Tokens, risk.Token{byte(random.IntN(256)), byte(random.IntN(8) * 36)})
			}
		}
		if _, err := set.change(func(*check.Exceptions, int64) []check.ExceptionChange { return changes }); err != nil {
			t.Fatal(err)
		}
		if random.IntN(3) == 0 {
			continue
		}
		current, got := set.currentWithSums()
		want := make([]uint64, 1<<bucketBits)
		for token, e := range current.All() {
			if e.Keep > now {
				want[bucketIndex(&token)] += checksumOf(&token, e)
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("step %d: the checksums differ from those of the whole set", step)
		}
	}
	node.now = node.now.Add(time.Minute)
	if _, got := set.currentWithSums(); got != nil {
		t.Errorf("a set whose records have all ended has %d checksums", len(got))
	}
}
