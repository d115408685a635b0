package lthash

import (
	"math/rand/v2"
	"testing"
)

func TestBackgroundHasherGivesTheSameLanes(t *testing.T) {
	data := make([]byte, 70_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	usual, background := NewHasher(), NewBackgroundHasher()
	var want, got Lanes
	for size := 0; size < len(data); size += 1 + size/2048*509 {
		want.Add(usual, []byte("key"), data[:size])
		got.Add(background, []byte("key"), data[:size])
		if got != want {
			t.Fatalf("the lanes differ for a value of %d bytes", size)
		}
	}
}
