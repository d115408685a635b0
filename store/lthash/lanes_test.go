package lthash

import (
	"math/rand/v2"
	"testing"
)

// Nodes on different processors must compute the same digest.
func TestPortableArithmeticAgrees(t *testing.T) {
	random := rand.NewChaCha8([32]byte{47})
	var native, portable Lanes
	var element [Size]byte
	for step := range 300 {
		_, _ = random.Read(element[:]) // never fails
		if step%3 == 0 {
			subtractElement(&native, &element)
			subtractWords(&portable, &element)
		} else {
			addElement(&native, &element)
			addWords(&portable, &element)
		}
		if native != portable {
			t.Fatalf("the native and portable sums differ after step %d", step)
		}
	}
}
