package lthash

import (
	"bytes"
	"encoding/binary"
	"testing"
	"time"

	zeebo "github.com/zeebo/blake3"
	"pgregory.net/rapid"
)

// plainLanes is a reference implementation of [Lanes]. It updates one 16-bit sum (lane) at a time.
type plainLanes [Size / 2]uint16

func (l *plainLanes) change(e *Hasher, key, value []byte, add bool) {
	e.expand(key, value)
	for i := range l {
		v := binary.LittleEndian.Uint16(e.bytes[2*i:])
		if add {
			l[i] += v
		} else {
			l[i] -= v
		}
	}
}

func (l *plainLanes) equal(o *Lanes) bool {
	bytes := o.Bytes()
	for i, v := range l {
		if binary.LittleEndian.Uint16(bytes[2*i:]) != v {
			return false
		}
	}
	return true
}

func TestLanesAddAndRemoveAsTheDefinitionSays(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e := NewHasher()
		var fast Lanes
		var plain plainLanes
		type record struct{ key, value []byte }
		var added []record
		for range rapid.IntRange(1, 20).Draw(t, "steps") {
			if len(added) > 0 && rapid.Bool().Draw(t, "remove") {
				r := added[0]
				added = added[1:]
				fast.Remove(e, r.key, r.value)
				plain.change(e, r.key, r.value, false)
				continue
			}
			r := record{rapid.SliceOf(rapid.Byte()).Draw(t, "key"), rapid.SliceOf(rapid.Byte()).Draw(t, "value")}
			added = append(added, r)
			fast.Add(e, r.key, r.value)
			plain.change(e, r.key, r.value, true)
		}
		if !plain.equal(&fast) {
			t.Fatal("the lanes differ from the definition")
		}
		for i := len(added) - 1; i >= 0; i-- {
			fast.Remove(e, added[i].key, added[i].value)
		}
		if fast != (Lanes{}) {
			t.Fatal("the lanes are not zero after all records were removed")
		}
	})
}

// The digests must never change. If this test fails, correct the code and not the expected values.
func TestStateDigestVectors(t *testing.T) {
	e := NewHasher()
	var lanes Lanes
	if got := lanes.Digest().String(); got != emptyDigest {
		t.Errorf("empty: %s", got)
	}
	lanes.Add(e, []byte("key"), []byte("value"))
	if got := lanes.Digest().String(); got != oneDigest {
		t.Errorf("one record: %s", got)
	}
	lanes.Add(e, []byte("k"), []byte("eyvalue"))
	lanes.Add(e, []byte("key"), []byte("value"))
	if got := lanes.Digest().String(); got != threeDigest {
		t.Errorf("three records: %s", got)
	}
}

// The output is the same as with another BLAKE3 library. The lengths of the records are around the
// limits of its blocks, of its chunks, and of the 16 chunks that are hashed at once.
func TestRecordHashMatchesAnotherBLAKE3(t *testing.T) {
	e, other := NewHasher(), zeebo.New()
	data := make([]byte, 40_000)
	for i := range data {
		data[i] = byte(i * 7)
	}
	for n := range data {
		if n > 2100 && n%97 != 0 && n%1024 < 1020 {
			continue
		}
		key, value := data[:n/3], data[n/3:n]
		e.expand(key, value)
		other.Reset()
		_, _ = other.Write([]byte{byte(len(key) >> 8), byte(len(key))})
		_, _ = other.Write(data[:n])
		want := make([]byte, Size)
		_, _ = other.Digest().Read(want)
		if !bytes.Equal(e.bytes[:], want) {
			t.Fatalf("the libraries disagree on a record of %d bytes", n)
		}
	}
}

const (
	emptyDigest = "2ef23a731daf5d3e6d4863f07b68204baa4fca3b53a82bab114e6a76ff1c396b"
	oneDigest   = "41c58b587317a5caa0682ad599956cfe8b26b225f1c722886c9465d07ff42fc6"
	threeDigest = "809b5a254aff9d99fc290cae872173b8f2e74d0e029671318ad2098923f29925"
)

// The extendable hash must clear the upper halves of the vector registers when it has finished
// (VZEROUPPER). Otherwise SHA-256 takes a hundred times as long on Intel processors with AVX-512.
func TestDigestIsNotSlowedByElements(t *testing.T) {
	e := NewHasher()
	var lanes Lanes
	record := make([]byte, 160)
	quickest := func(before func()) time.Duration {
		best := time.Hour
		for range 100 {
			before()
			begun := time.Now()
			lanes.Digest()
			best = min(best, time.Since(begun))
		}
		return best
	}
	alone := quickest(func() {})
	if afterAdd := quickest(func() { lanes.Add(e, record[:11], record) }); afterAdd > 20*alone {
		t.Fatalf("Digest takes %v alone, but %v after Add", alone, afterAdd)
	}
}

func BenchmarkDigestAfterAdd(b *testing.B) {
	e := NewHasher()
	var lanes Lanes
	record := make([]byte, 160)
	for b.Loop() {
		lanes.Add(e, record[:11], record)
		lanes.Digest()
	}
}

func BenchmarkAddRecord(b *testing.B) {
	e := NewHasher()
	var lanes Lanes
	record := make([]byte, 160)
	for b.Loop() {
		lanes.Add(e, record[:11], record)
	}
}

func BenchmarkAddToMultiset(b *testing.B) {
	k := NewKeyedHasher()
	var m Multiset
	element := make([]byte, 56)
	for b.Loop() {
		m.Add(k, element)
	}
}
