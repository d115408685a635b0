package store

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/risk"
)

// ErrDamagedImage means that an image is damaged or forged.
var ErrDamagedImage = errors.New("the image is damaged or forged")

func badImage(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrDamagedImage, fmt.Sprintf(format, args...))
}

// imageHead is the header of an image. It precedes the parts (key-value pairs).
type imageHead struct {
	network            risk.Hash
	meta               *meta
	leaf               []byte
	edgeBeforeLastLeaf ledger.Edge

	completedScan *earlyScan // non-nil if most listings were verified while the image was received
}

// imageReader reads and verifies an image. The slices that it returns point into its read buffers
// (chunks), which are never reused.
type imageReader struct {
	in            io.Reader
	hash          hash.Hash
	chunk         []byte
	consumedBytes int    // number of bytes of the chunk that were returned
	hashedBytes   int    // number of bytes of the chunk that were hashed
	previousKey   []byte // the previous key
}

// imageChunkBytes is the number of bytes that are read and hashed at once.
const imageChunkBytes = 1 << 20

func newImageReader(in io.Reader) *imageReader {
	return &imageReader{in: in, hash: sha256.New()}
}

// take returns the next n bytes.
func (r *imageReader) take(n int) ([]byte, error) {
	if len(r.chunk)-r.consumedBytes < n {
		if err := r.fill(n); err != nil {
			return nil, err
		}
	}
	r.consumedBytes += n
	return r.chunk[r.consumedBytes-n : r.consumedBytes : r.consumedBytes], nil
}

// fill reads until at least n unconsumed bytes are buffered.
func (r *imageReader) fill(n int) error {
	if cap(r.chunk)-r.consumedBytes < n {
		r.hashConsumed()
		next := make([]byte, len(r.chunk)-r.consumedBytes, max(imageChunkBytes, n))
		copy(next, r.chunk[r.consumedBytes:])
		r.chunk, r.consumedBytes, r.hashedBytes = next, 0, 0
	}
	have := len(r.chunk)
	got, err := io.ReadAtLeast(r.in, r.chunk[have:cap(r.chunk)], n-(have-r.consumedBytes))
	r.chunk = r.chunk[:have+got]
	return eofAsDamage(err)
}

// hashConsumed adds the bytes consumed so far to the hash.
func (r *imageReader) hashConsumed() {
	r.hash.Write(r.chunk[r.hashedBytes:r.consumedBytes])
	r.hashedBytes = r.consumedBytes
}

// eofAsDamage converts an end-of-file error into ErrDamagedImage. It returns other errors
// unchanged.
func eofAsDamage(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return badImage("it is truncated")
	}
	return err
}

// readWithLength reads a length-prefixed field. The limit prevents a corrupt length from causing a
// large allocation.
func (r *imageReader) readWithLength(limit uint32) ([]byte, error) {
	head, err := r.take(4)
	if err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(head)
	if n > limit {
		return nil, badImage("a field has %d bytes; the maximum is %d", n, limit)
	}
	return r.take(int(n))
}

const (
	maxImageKey   = 512
	maxImageValue = risk.MaxRuleSetBytes + 64<<10
)

func (r *imageReader) readHeader() (*imageHead, error) {
	magic, err := r.take(len(imageMagic))
	if err != nil {
		return nil, err
	}
	if string(magic) != imageMagic {
		return nil, badImage("it does not start with the header of image format 1")
	}
	network, err := r.take(len(risk.Hash{}))
	if err != nil {
		return nil, err
	}
	h := &imageHead{network: risk.Hash(network)}
	encoded, err := r.readWithLength(maxImageValue)
	if err != nil {
		return nil, err
	}
	if h.meta, err = decodeMeta(encoded); err != nil {
		return nil, badImage("invalid metadata: %v", err)
	}
	if h.leaf, err = r.readWithLength(risk.MaxLeafBytes); err != nil {
		return nil, err
	}
	edge, err := r.readWithLength(maxImageKey * 16)
	if err != nil {
		return nil, err
	}
	if h.edgeBeforeLastLeaf, err = ledger.ParseEdge(edge); err != nil {
		return nil, badImage("invalid Merkle tree edge: %v", err)
	}
	return h, h.check()
}

// check verifies that the header is consistent. Appending the last leaf to h.edgeBeforeLastLeaf
// must produce the image's tree edge, and that leaf must contain the digest of the image's state.
func (h *imageHead) check() error {
	if len(h.leaf) == 0 {
		var none Lanes
		if h.meta.edge.Size() != 0 || h.meta.lanes != none {
			return badImage("its state is not empty, but the last ledger leaf is missing")
		}
		return nil
	}
	leaf, err := risk.DecodeLeaf(h.leaf)
	if err != nil {
		return badImage("invalid last leaf: %v", err)
	}
	edge := h.edgeBeforeLastLeaf
	edge.Append(nil, ledger.LeafHash(h.leaf))
	if edge != h.meta.edge {
		return badImage("its last leaf does not match its Merkle root")
	}
	if leaf.State != h.meta.lanes.Digest() {
		return badImage("the state digest in its last leaf does not match its state")
	}
	return nil
}

// next returns the next part. At the end, it verifies the checksum and returns a nil key.
func (r *imageReader) next() (key, value []byte, err error) {
	head, err := r.take(1)
	if err != nil {
		return nil, nil, err
	}
	kind := head[0]
	if kind == 0 {
		return nil, nil, r.verifyTrailer()
	}
	if key, err = r.readWithLength(maxImageKey); err != nil {
		return nil, nil, err
	}
	if value, err = r.readWithLength(maxImageValue); err != nil {
		return nil, nil, err
	}
	if len(key) == 0 || key[0] != kind || !isWellFormedKey(key) {
		return nil, nil, badImage("it contains an unknown or malformed key")
	}
	if bytes.Compare(key, r.previousKey) <= 0 {
		return nil, nil, badImage("its keys are not in order")
	}
	r.previousKey = key
	return key, value, nil
}

func (r *imageReader) verifyTrailer() error {
	r.hashConsumed()
	want := r.hash.Sum(nil)
	sum, err := r.take(len(want))
	if err != nil {
		return err
	}
	if !bytes.Equal(sum, want) {
		return badImage("its checksum is wrong")
	}
	if r.consumedBytes == len(r.chunk) {
		n, err := io.ReadFull(r.in, make([]byte, 1))
		if n == 0 && errors.Is(err, io.EOF) {
			return nil
		}
		if n == 0 {
			return err
		}
	}
	return badImage("it has extra data after its end")
}

// isWellFormedKey reports whether a key has a known prefix and a length that is safe to parse.
func isWellFormedKey(key []byte) bool {
	switch key[0] {
	case prefixLink:
		return len(key) == linkKeyBytes || len(key) == linkKeyBytes+risk.ItemIDBytes
	case prefixBody, risk.TableListings, risk.TableProtections, risk.TableTextRecords, risk.TableLinks:
		return len(key) == 1+risk.ItemIDBytes
	case risk.TableEarlierVersions:
		return len(key) == risk.EarlierVersionKeyBytes
	case risk.TableActs, risk.TableFindings:
		return len(key) == risk.MeasureRecordKeyBytes
	case risk.TableRuleSets:
		return len(key) == 1+4
	case risk.TableDaysClosed:
		return len(key) == 1+len(risk.ID{})+4
	case risk.TableInstitutions, risk.TableNodes, risk.TableReputations, risk.TableComplaints, risk.TableOpenComplaintCounts, risk.TableSealingKeys:
		return len(key) == 1+len(risk.ID{})
	case risk.TableKeys:
		return len(key) == 1+2*len(risk.ID{})
	case risk.TableRevocations:
		return len(key) == 1+len(risk.Hash{})
	default:
		return bytes.IndexByte(tables, key[0]) >= 0
	}
}
