package store

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4"
	"github.com/klauspost/compress/s2"

	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// An image is a Raft snapshot. It contains the whole state, but only the last entry (leaf) of the
// ledger. In the layout below, "bytes" means a u32 length followed by that many bytes.
//
//	imageMagic
//	32 bytes   id of the network
//	bytes      encoded meta; see meta.go
//	bytes      last leaf; empty if the ledger is empty
//	bytes      right edge of the ledger's Merkle tree, before the last leaf
//	parts      each is: u8 first byte of the key | bytes key | bytes value
//	u8 0       end of the parts
//	32 bytes   SHA-256 of everything above
//
// The parts are sorted by key. They hold the records, the links (the index from a hashed identifier
// to its listings), and the bodies (the contents of listings) that the records need.
//
// Up to state format 5, each body is a separate part. From format 6 on, a listing is sent in its
// stored form, which usually includes its body; see beside.go. The sender then reads each listing
// only once, and the receiver writes one-third fewer keys.
const imageMagic = "risknet image 1\n"

const imagesDir = "images"

// Image is a snapshot of the state in a temporary file, ready to be sent.
type Image struct {
	*os.File
	size     int64
	position Position
}

// Size returns the number of bytes.
func (i *Image) Size() int64 { return i.size }

// Position returns the position in the Raft log at which the image was taken.
func (i *Image) Position() Position { return i.position }

// Close closes and removes the image.
func (i *Image) Close() error { return errors.Join(i.File.Close(), os.Remove(i.File.Name())) }

// OpenImage writes an image of the newest state to a temporary file. Commands can be applied
// meanwhile. OpenImage calls abortErr after each megabyte, and stops if that returns an error. From
// version 8 of the network protocol on, the image is compressed.
func (s *Store) OpenImage(abortErr func() error) (*Image, error) {
	image, _, err := s.openImage(context.Background(), abortErr, true /* mayCompress */)
	return image, err
}

func (s *Store) openImage(ctx context.Context, abortErr func() error, mayCompress bool) (image *Image, imageMeta *meta, err error) {
	if err := errors.Join(s.WaitForChecksums(context.Background()), s.requireImageSpace()); err != nil {
		return nil, nil, fmt.Errorf("write an image: %w", err)
	}
	dir := filepath.Join(s.dir, imagesDir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, nil, err
	}
	f, err := os.CreateTemp(dir, "image-*")
	if err != nil {
		return nil, nil, err
	}
	image = &Image{File: f}
	err = s.pacedScanNewest(ctx, func(ctx context.Context, m *meta, txn *badger.Txn) error {
		image.position, imageMeta = m.position, m
		requireSpace := func(bytes uint64) error { return cmp.Or(abortErr(), s.opts.Room(bytes)) }
		write := func(w io.Writer) error {
			return writeImage(ctx, &spaceCheckingWriter{to: w, room: requireSpace}, m, txn)
		}
		if mayCompress && m.format >= metaFormatProtocol8 {
			return writeCompressed(f, write)
		}
		return write(f)
	})
	// If we crash here, the next start removes the image.
	fault.Point("store: image written")
	if err == nil {
		image.size, err = f.Seek(0, io.SeekCurrent)
	}
	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("write an image at %d: %w", image.position.Index, errors.Join(err, image.Close()))
	}
	return image, imageMeta, nil
}

// requireImageSpace returns an error if the disk has no space for an image. It reserves nothing.
// Its estimate is the size of badger's table files. The image can be larger, because those files
// are compressed and some data is only in memory. So the writer asks for more space as it goes.
func (s *Store) requireImageSpace() error {
	tables, err := filepath.Glob(filepath.Join(s.committed.Load().gen.dir, "*.sst"))
	if err != nil {
		return err
	}
	var bytes int64
	for _, table := range tables {
		if info, err := os.Stat(table); err == nil { // a compaction may have removed the file
			bytes += info.Size()
		}
	}
	return s.opts.Room(uint64(bytes))
}

// writeWithLength writes data after its u32 length.
func (w *imageWriter) writeWithLength(data []byte) {
	w.write(binary.BigEndian.AppendUint32(nil, uint32(len(data))), data)
}

func (w *imageWriter) writePart(key, value []byte) {
	w.write(key[:1])
	w.writeWithLength(key)
	w.writeWithLength(value)
}

// imageOrder lists the key prefixes in the order in which they appear in an image. It must include
// bodies, links and all record tables, or the receiver could not install the image.
var imageOrder = slices.Sorted(slices.Values(append([]byte{prefixBody, prefixLink}, tables...)))

// imageHasStoredListings reports whether an image of this state contains each listing as it is
// stored, rather than with its body in a separate part.
func (m *meta) imageHasStoredListings() bool { return m.format >= metaFormatProtocol8 }

func writeImage(ctx context.Context, f io.Writer, m *meta, txn *badger.Txn) error {
	w := newImageWriter(f)
	defer w.close()
	if err := writeImageHead(w, m, txn); err != nil {
		return err
	}
	writePair := func(key, value []byte) error {
		w.writePart(key, value)
		if w.err != nil {
			return w.err
		}
		return pace.Step(ctx)
	}
	writeRecords := func(item *badger.Item) error { return visitItemRecord(item, writePair) }
	writeAsStored := func(item *badger.Item) error {
		return item.Value(func(value []byte) error { return writePair(item.Key(), value) })
	}
	// The records are not counted here, because the receiver notices if any are missing.
	for _, prefix := range imageOrder {
		var err error
		switch {
		case prefix == prefixLink:
			err = walkLinks(txn, writeRecords)
		case m.imageHasStoredListings():
			err = walk(txn, []byte{prefix}, writeAsStored)
		case prefix == prefixBody:
			err = walkBodies(txn, writePair)
		default:
			err = walk(txn, []byte{prefix}, writeRecords)
		}
		if err != nil {
			return err
		}
	}
	w.write([]byte{0}) // end of the parts
	w.write(w.sum())
	return w.close()
}

func writeImageHead(w *imageWriter, m *meta, txn *badger.Txn) error {
	network, err := risk.LoadNetwork(&reader{meta: m})
	if err != nil {
		return err
	}
	var networkID risk.Hash
	if network != nil {
		networkID = network.ID
	}
	encodedMeta, err := m.encode()
	if err != nil {
		return err
	}
	var leaf []byte
	var edgeBeforeLeaf ledger.Edge
	if size := m.head.Size; size > 0 {
		if leaf, err = m.gen.leaf(txn, size-1); err == nil && leaf == nil {
			err = fmt.Errorf("%w: the last leaf is missing", ErrDamaged)
		}
		if err != nil {
			return err
		}
		if edgeBeforeLeaf, err = ledger.EdgeAt(size-1, m.gen.hashes(txn)); err != nil {
			return err
		}
	}
	edge, err := edgeBeforeLeaf.MarshalBinary()
	if err != nil {
		return err
	}
	w.write([]byte(imageMagic), networkID[:])
	w.writeWithLength(encodedMeta)
	w.writeWithLength(leaf)
	w.writeWithLength(edge)
	return w.err
}

// From protocol 8 on, a node compresses the snapshot that it sends to another node, as an S2 stream.
// The listings of an import repeat most of their text, so the snapshot shrinks a lot. The
// snapshot in a backup is not compressed.

// compressedMagic is the start of every S2 stream.
const compressedMagic = "\xff\x06\x00\x00S2sTwO"

// writeCompressed compresses the output of the write function into dst.
func writeCompressed(dst io.Writer, write func(io.Writer) error) error {
	compressor := s2.NewWriter(dst, s2.WriterConcurrency(1), s2.WriterBlockSize(imageChunkBytes))
	if err := write(compressor); err != nil {
		return err
	}
	return compressor.Close()
}

// decompressIfNeeded returns the plain bytes of a snapshot that may be compressed. For a compressed
// one, it calls reserveSpace as it expands the data, because the state needs more disk space than
// the bytes that were received.
func decompressIfNeeded(snapshot io.Reader, reserveSpace func(bytes uint64) error) io.Reader {
	buffered := bufio.NewReader(snapshot)
	if magic, _ := buffered.Peek(len(compressedMagic)); string(magic) != compressedMagic {
		return buffered // if Peek has failed, the next Read fails too
	}
	return &decompressor{s2.NewReader(buffered, s2.ReaderMaxBlockSize(imageChunkBytes)), spaceCheckingWriter{to: io.Discard, room: reserveSpace}}
}

type decompressor struct {
	stream *s2.Reader
	space  spaceCheckingWriter
}

func (d *decompressor) Read(p []byte) (int, error) {
	n, err := d.stream.Read(p)
	if errors.Is(err, s2.ErrCorrupt) || errors.Is(err, s2.ErrCRC) || errors.Is(err, s2.ErrUnsupported) || errors.Is(err, s2.ErrTooLarge) {
		return 0, badImage("it cannot be decompressed: %v", err)
	}
	if _, err := d.space.Write(p[:n]); err != nil {
		return 0, err
	}
	return n, err
}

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
	case prefixBody, risk.TableListings, risk.TableProtections, risk.TableTextRecords, risk.TableLinks, risk.TableWitnesses:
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

// imageWriter writes data, and computes its hash and its size. Another goroutine hashes and writes,
// while the caller reads the next data from the state.
type imageWriter struct {
	to    io.Writer
	hash  hash.Hash
	bytes int64
	err   error // after an error, nothing more is written

	chunk []byte        // the chunk that is being filled
	full  chan []byte   // full chunks; closed and nil at the end
	empty chan []byte   // written chunks, which are filled again
	ended chan struct{} // closed when all full chunks are written

	failed atomic.Pointer[error] // error of the goroutine that writes
}

const imageWriterChunks = 4

func newImageWriter(to io.Writer) *imageWriter {
	w := &imageWriter{to: to, hash: sha256.New(), full: make(chan []byte), empty: make(chan []byte, imageWriterChunks), ended: make(chan struct{})}
	for range imageWriterChunks {
		w.empty <- make([]byte, 0, imageChunkBytes)
	}
	w.chunk = <-w.empty
	go w.beside(w.full)
	return w
}

// beside hashes and writes full chunks, and returns them for reuse.
func (w *imageWriter) beside(full <-chan []byte) {
	defer close(w.ended)
	for chunk := range full {
		if w.failed.Load() == nil {
			w.hash.Write(chunk)
			if _, err := w.to.Write(chunk); err != nil {
				w.failed.Store(&err)
			}
		}
		w.empty <- chunk[:0]
	}
}

func (w *imageWriter) write(parts ...[]byte) {
	for _, part := range parts {
		w.bytes += int64(len(part))
		for len(part) > 0 && w.err == nil {
			n := min(len(part), cap(w.chunk)-len(w.chunk))
			w.chunk, part = append(w.chunk, part[:n]...), part[n:]
			if len(w.chunk) == cap(w.chunk) {
				w.flush()
			}
		}
	}
}

// flush passes on the current chunk.
func (w *imageWriter) flush() {
	w.full <- w.chunk
	w.chunk = <-w.empty
	if err := w.failed.Load(); err != nil {
		w.err = *err
	}
}

// sum returns the hash of everything that was written so far.
func (w *imageWriter) sum() []byte {
	w.flush()
	idle := [][]byte{w.chunk}
	for range imageWriterChunks - 1 { // when all other chunks have come back, they are written
		idle = append(idle, <-w.empty)
	}
	for _, chunk := range idle[1:] {
		w.empty <- chunk
	}
	return w.hash.Sum(nil)
}

// close waits until everything is written. Further calls return the same error.
func (w *imageWriter) close() error {
	if w.full == nil {
		return w.err
	}
	w.flush()
	close(w.full)
	w.full = nil
	<-w.ended
	if err := w.failed.Load(); err != nil {
		w.err = *err
	}
	return w.err
}
