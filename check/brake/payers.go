package brake

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"sync/atomic"

	"github.com/risknet/risknet/internal/sys/hugepages"
	"github.com/risknet/risknet/internal/sys/prefetch"
	"github.com/risknet/risknet/risk"
)

// Payers is an approximate set of payers, stored in a fixed-size hash table. Adding a payer to a
// full bucket evicts another payer. The false positive rate is about 1 in 300 million. Payers is
// lock-free and safe for concurrent use.
type Payers struct {
	fingerprints []uint32 // one slot per payer; 0 means empty
}

const (
	bucketSize = 16 // 16 slots fill a cache line

	// maxSlots limits the memory allocated for a corrupt file.
	maxSlots = 1 << 26

	payersFormat = "payers 1"
)

// NewPayers returns an empty table with at least the given number of slots. Each slot takes four
// bytes.
func NewPayers(slots int) *Payers {
	buckets := (min(max(slots, 1), maxSlots) + bucketSize - 1) / bucketSize
	return &Payers{fingerprints: hugepages.Make[uint32](buckets * bucketSize)}
}

// TokenKey returns the table key for a token, the keyed hash of a payer's or payee's identifier. The
// result is stable until the network rotates its token key.
func TokenKey(kind risk.Kind, token *risk.Token) uint64 {
	return mixBits(binary.LittleEndian.Uint64(token[:8]) + uint64(kind))
}

// mixBits is the finalizer of SplitMix64.
func mixBits(key uint64) uint64 {
	key = (key ^ key>>30) * 0xbf58476d1ce4e5b9
	key = (key ^ key>>27) * 0x94d049bb133111eb
	return key ^ key>>31
}

func (p *Payers) locate(key uint64) (bucket []uint32, fingerprint uint32) {
	key = mixBits(key)
	buckets := uint64(len(p.fingerprints) / bucketSize)
	first := (key >> 32) * buckets >> 32 * bucketSize
	return p.fingerprints[first : first+bucketSize], max(uint32(key), 1)
}

// Prefetch starts to load the memory that Add and Has need for a key.
func (p *Payers) Prefetch(key uint64) {
	bucket, _ := p.locate(key)
	prefetch.Line(&bucket[0])
}

// Add adds a payer.
func (p *Payers) Add(key uint64) { p.add(key) }

// add adds a payer, and reports whether it is new.
func (p *Payers) add(key uint64) bool {
	return addFingerprint(p.locate(key))
}

func addFingerprint(bucket []uint32, fingerprint uint32) bool {
	for i := range bucket {
		if atomic.LoadUint32(&bucket[i]) == 0 && atomic.CompareAndSwapUint32(&bucket[i], 0, fingerprint) {
			return true
		}
		if atomic.LoadUint32(&bucket[i]) == fingerprint {
			return false
		}
	}
	atomic.StoreUint32(&bucket[fingerprint%bucketSize], fingerprint)
	return true
}

// Has reports whether the table contains a payer.
func (p *Payers) Has(key uint64) bool {
	bucket, fingerprint := p.locate(key)
	for i := range bucket {
		if atomic.LoadUint32(&bucket[i]) == fingerprint {
			return true
		}
	}
	return false
}

// Slots returns the number of slots in the table.
func (p *Payers) Slots() int { return len(p.fingerprints) }

// ClearPart divides the table into equal sections and clears one. parts is the number of sections,
// and part is the index of the section to clear.
func (p *Payers) ClearPart(part, parts int) {
	buckets := len(p.fingerprints) / bucketSize
	for i := buckets * part / parts * bucketSize; i < buckets*(part+1)/parts*bucketSize; i++ {
		atomic.StoreUint32(&p.fingerprints[i], 0)
	}
}

// IsEmpty reports whether the table is empty.
func (p *Payers) IsEmpty() bool {
	for i := range p.fingerprints {
		if atomic.LoadUint32(&p.fingerprints[i]) != 0 {
			return false
		}
	}
	return true
}

// CanTrip reports whether the tables together have enough different payers for a [DayCounter] to
// blame a rule. The tables have one size, and may be nil.
func CanTrip(tables ...*Payers) bool {
	type payer struct {
		bucket      int
		fingerprint uint32
	}
	found := map[payer]bool{}
	for _, table := range tables {
		if table == nil {
			continue
		}
		for i := range table.fingerprints {
			fingerprint := atomic.LoadUint32(&table.fingerprints[i])
			if fingerprint == 0 {
				continue
			}
			found[payer{i / bucketSize, fingerprint}] = true
			if len(found) >= minStopsToTrip {
				return true
			}
		}
	}
	return false
}

// Merge adds the payers of another table. It does nothing if the tables have different sizes.
func (p *Payers) Merge(other *Payers) {
	if len(p.fingerprints) != len(other.fingerprints) {
		return
	}
	for i := range other.fingerprints {
		if fingerprint := atomic.LoadUint32(&other.fingerprints[i]); fingerprint != 0 {
			first := i / bucketSize * bucketSize
			addFingerprint(p.fingerprints[first:first+bucketSize], fingerprint)
		}
	}
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// WriteTo writes the table and a checksum. It may run concurrently with Add.
func (p *Payers) WriteTo(w io.Writer) (written int64, err error) {
	sum := crc32.New(castagnoli)
	write := func(buf []byte) {
		if err == nil {
			var n int
			n, err = w.Write(buf)
			written += int64(n)
		}
	}
	write(binary.LittleEndian.AppendUint32([]byte(payersFormat), uint32(len(p.fingerprints))))
	buf := make([]byte, 0, 4*chunkSlots)
	for first := 0; first < len(p.fingerprints); first += chunkSlots {
		buf = buf[:0]
		for i := first; i < min(first+chunkSlots, len(p.fingerprints)); i++ {
			buf = binary.LittleEndian.AppendUint32(buf, atomic.LoadUint32(&p.fingerprints[i]))
		}
		_, _ = sum.Write(buf)
		write(buf)
	}
	write(binary.LittleEndian.AppendUint32(nil, sum.Sum32()))
	return written, err
}

// chunkSlots is the number of slots read or written at a time. Reading in chunks keeps a corrupt
// header from causing a huge allocation.
const chunkSlots = 1 << 14

// ReadPayers reads a table written by [Payers.WriteTo]. It does not read past the end of the table.
func ReadPayers(r io.Reader) (*Payers, error) {
	header := make([]byte, len(payersFormat)+4)
	if err := readFull(r, header); err != nil {
		return nil, err
	}
	slots := binary.LittleEndian.Uint32(header[len(payersFormat):])
	if string(header[:len(payersFormat)]) != payersFormat || slots == 0 || slots > maxSlots || slots%bucketSize != 0 {
		return nil, errors.New("the data is not a table of known payers, or was written by a newer version")
	}
	sum := crc32.New(castagnoli)
	buf := make([]byte, 4*min(chunkSlots, int(slots)))
	fingerprints := make([]uint32, 0, min(chunkSlots, int(slots)))
	for len(fingerprints) < int(slots) {
		buf = buf[:4*min(chunkSlots, int(slots)-len(fingerprints))]
		if err := readFull(r, buf); err != nil {
			return nil, err
		}
		_, _ = sum.Write(buf)
		for i := 0; i < len(buf); i += 4 {
			fingerprints = append(fingerprints, binary.LittleEndian.Uint32(buf[i:]))
		}
	}
	if err := readFull(r, header[:4]); err != nil {
		return nil, err
	}
	if binary.LittleEndian.Uint32(header) != sum.Sum32() {
		return nil, errors.New("the table of known payers is damaged: its checksum is wrong")
	}
	table := NewPayers(len(fingerprints))
	copy(table.fingerprints, fingerprints)
	return table, nil
}

func readFull(r io.Reader, buf []byte) error {
	_, err := io.ReadFull(r, buf)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("the table of known payers is truncated")
	}
	if err != nil {
		return fmt.Errorf("read the table of known payers: %w", err)
	}
	return nil
}
