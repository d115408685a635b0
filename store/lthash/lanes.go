package lthash

import "encoding/binary"

// The portable code packs four 16-bit lanes into a word. These masks stop carries between lanes.
const (
	lowBits  = 0x7fff_7fff_7fff_7fff
	highBits = 0x8000_8000_8000_8000
)

// addWords is the portable version of addElement.
func addWords(l *Lanes, element *[Size]byte) {
	for i := range l {
		a, b := l[i], binary.LittleEndian.Uint64(element[8*i:])
		l[i] = ((a & lowBits) + (b & lowBits)) ^ ((a ^ b) & highBits)
	}
}

// subtractWords is the portable version of subtractElement.
func subtractWords(l *Lanes, element *[Size]byte) {
	for i := range l {
		a, b := l[i], binary.LittleEndian.Uint64(element[8*i:])
		l[i] = ((a | highBits) - (b & lowBits)) ^ ((a ^ ^b) & highBits)
	}
}
