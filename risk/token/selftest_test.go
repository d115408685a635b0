package token

import (
	"crypto/sha256"
	"encoding"
	"encoding/binary"
	"testing"
)

// compressWithLibrary does the work of compressLanes on any processor.
func compressWithLibrary(from *hashState, words *laneWords) {
	for lane := range laneCount {
		h := sha256.New()
		state, _ := h.(encoding.BinaryMarshaler).MarshalBinary()
		_, _ = binary.Encode(state[wordsFrom:], binary.BigEndian, from)
		_ = h.(encoding.BinaryUnmarshaler).UnmarshalBinary(state)
		for i := range words {
			h.Write(binary.BigEndian.AppendUint32(nil, words[i][lane]))
		}
		state, _ = h.(encoding.BinaryMarshaler).MarshalBinary()
		for i := range stateWords {
			words[i][lane] = binary.BigEndian.Uint32(state[wordsFrom+i*wordBytes:])
		}
	}
}

func TestSelfTestFindsAWrongBitInAnyLane(t *testing.T) {
	if !matchesSHA256(compressWithLibrary) || canUseLanes != hasLanes {
		t.Fatal("the self-test rejects a correct implementation")
	}
	for i := range stateWords * laneCount {
		faulty := func(from *hashState, words *laneWords) {
			compressWithLibrary(from, words)
			words[i/laneCount][i%laneCount] ^= 1
		}
		if matchesSHA256(faulty) {
			t.Errorf("a wrong word %d in lane %d passes", i/laneCount, i%laneCount)
		}
	}
}
