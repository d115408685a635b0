package token

import (
	"crypto/fips140"
	"crypto/sha256"
	"encoding/binary"

	"github.com/risknet/risknet/risk"
)

// lanes queues short values, and computes their HMACs at once, each in one lane of the vector registers. The standard
// library hashes only one message at a time.
type lanes struct {
	single       *short
	inner, outer hashState // after the key

	count   int
	targets [laneCount]int // the index of each message's lookup
	lengths [laneCount]int
	blocks  [laneCount][sha256.BlockSize]byte // zero after each message
	words   laneWords                         // zero between calls
}

const (
	laneCount = 8
	// minLanes leaves fewer messages to the standard library, which may have SHA instructions.
	minLanes = 3

	wordBytes  = 4
	stateWords = sha256.Size / wordBytes
	blockWords = sha256.BlockSize / wordBytes
	// endMarker follows a message in its last block (FIPS 180-4, 5.1.1).
	endMarker = 0x80
)

type (
	hashState [stateWords]uint32
	// laneWords holds a block for each lane, by word and then by lane.
	laneWords [blockWords][laneCount]uint32
)

// newLanes returns nil if the processor lacks the instructions, or if only the validated library may be used.
func newLanes(single *short) *lanes {
	if single == nil || !hasLanes || fips140.Enabled() {
		return nil
	}
	l := &lanes{single: single}
	for i := range stateWords {
		l.inner[i] = binary.BigEndian.Uint32(single.inner[wordsFrom+i*wordBytes:])
		l.outer[i] = binary.BigEndian.Uint32(single.outer[wordsFrom+i*wordBytes:])
	}
	return l
}

// add queues a message for the last of the lookups, and returns the space for its value of up to maxShort bytes.
func (l *lanes) add(lookups []risk.TokenLookup, kind risk.Kind, length int) []byte {
	if l.count == laneCount {
		l.finish(lookups)
	}
	block := &l.blocks[l.count]
	writeHead(block, kind, length)
	block[head+length] = endMarker
	l.targets[l.count] = len(lookups) - 1
	l.lengths[l.count] = head + length
	l.count++
	return block[head : head+length]
}

// finish sets the tokens of the queued messages, and overwrites their values.
func (l *lanes) finish(lookups []risk.TokenLookup) {
	if l.count >= minLanes {
		l.hashTogether(lookups)
	} else {
		for lane, target := range l.targets[:l.count] {
			l.single.block = l.blocks[lane]
			lookups[target].Token = l.single.token(l.lengths[lane])
		}
	}
	clear(l.blocks[:l.count])
	l.count = 0
}

func (l *lanes) hashTogether(lookups []risk.TokenLookup) {
	for lane, length := range l.lengths[:l.count] {
		for i := range length/wordBytes + 1 {
			l.words[i][lane] = binary.BigEndian.Uint32(l.blocks[lane][i*wordBytes:])
		}
		l.words[blockWords-1][lane] = bitsWithKey(length)
	}
	compressLanes(&l.inner, &l.words)

	clear(l.words[stateWords:])
	for lane := range laneCount {
		l.words[stateWords][lane] = endMarker << 24
		l.words[blockWords-1][lane] = bitsWithKey(sha256.Size)
	}
	compressLanes(&l.outer, &l.words)

	for lane, target := range l.targets[:l.count] {
		token := &lookups[target].Token
		for i := range len(token) / wordBytes {
			binary.BigEndian.PutUint32(token[i*wordBytes:], l.words[i][lane])
		}
	}
	l.words = laneWords{}
}
