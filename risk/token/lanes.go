package token

import (
	"crypto/fips140"
	"crypto/sha256"
	"encoding/binary"
	"slices"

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

// canUseLanes tests the instructions at startup. A processor or hypervisor that gets them wrong would produce tokens
// that match no listing, and so allow every payment.
var canUseLanes = hasLanes && matchesSHA256(compressLanes)

// initialState is from FIPS 180-4, 5.3.3.
var initialState = hashState{0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19}

// matchesSHA256 reports whether compress agrees with the standard library on a different message in each lane.
func matchesSHA256(compress func(*hashState, *laneWords)) bool {
	var words, want laneWords
	for lane := range laneCount {
		message := sha256.Sum256([]byte{byte(lane)})
		sum := sha256.Sum256(message[:])
		for i := range stateWords {
			words[i][lane] = binary.BigEndian.Uint32(message[i*wordBytes:])
			want[i][lane] = binary.BigEndian.Uint32(sum[i*wordBytes:])
		}
		words[stateWords][lane], words[blockWords-1][lane] = endMarker<<24, 8*sha256.Size
	}
	compress(&initialState, &words)
	return slices.Equal(words[:stateWords], want[:stateWords])
}

// newLanes returns nil if the processor lacks working instructions, or if only the validated library may be used.
func newLanes(single *short) *lanes {
	if single == nil || !canUseLanes || fips140.Enabled() {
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
