package store

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/lthash"
)

// An archive is a backup of a replica. It contains an image (a snapshot of the state), followed by
// the earlier ledger leaves in chunks, newest first.
//
//	archiveMagic
//	u64 length | image
//	u8 1 | u32 length | chunk    once per chunk
//	u8 0 | u32 number of chunks
//	SHA-256 of everything above
const archiveMagic = "risknet archive 1\n"

// ErrArchive means that an archive is damaged or forged.
var ErrArchive = errors.New("the archive is damaged or forged")

// ArchiveInfo describes the content of an archive.
type ArchiveInfo struct {
	Network    risk.Hash
	Name       string
	Size       uint64 // size of the ledger
	Root       risk.Hash
	Index      uint64 // position in the log
	Term       uint64
	LedgerFrom uint64 // first leaf in the archive
	Listings   uint64 // number of listings, including ended ones
	Bytes      int64  // size of the archive
}

func archiveInfoOf(m *meta) (ArchiveInfo, error) {
	info := ArchiveInfo{Size: m.head.Size, Root: m.head.Root, Index: m.position.Index, Term: m.position.Term,
		LedgerFrom: m.gen.firstStoredLeaf.Load(), Listings: m.listings}
	net, err := risk.LoadNetwork(&reader{meta: m})
	if net != nil {
		info.Network, info.Name = net.ID, net.Name
	}
	return info, err
}

// WriteArchive writes the newest state and its ledger. It needs disk space for an image in the
// state's directory. It may be called from any goroutine, even while commands are being applied.
func (s *Store) WriteArchive(ctx context.Context, w io.Writer) (ArchiveInfo, error) {
	image, m, err := s.openImage(ctx, ctx.Err, false)
	if err != nil {
		return ArchiveInfo{}, err
	}
	defer image.Close()
	if m.version() == 0 {
		return ArchiveInfo{}, errors.New("this state is empty; there is nothing to archive")
	}
	info, err := archiveInfoOf(m)
	if err != nil {
		return ArchiveInfo{}, err
	}
	out := newImageWriter(w)
	defer out.close()
	out.write([]byte(archiveMagic), binary.BigEndian.AppendUint64(nil, uint64(image.Size())))
	out.copy(ctx, image)
	if info.LedgerFrom, err = out.writeChunks(ctx, s, m); err != nil {
		return ArchiveInfo{}, fmt.Errorf("write an archive: %w", err)
	}
	out.write(out.sum())
	info.Bytes = out.bytes
	if err := out.close(); err != nil {
		return ArchiveInfo{}, fmt.Errorf("write an archive: %w", err)
	}
	return info, nil
}

// copy copies the reader to w until EOF, an error or cancellation.
func (w *imageWriter) copy(ctx context.Context, from io.Reader) {
	part := make([]byte, 1<<20)
	for w.err == nil {
		n, err := from.Read(part)
		w.write(part[:n])
		if err == io.EOF {
			return
		}
		if w.err == nil {
			w.err = errors.Join(err, pace.Step(ctx))
		}
	}
}

var errReplaced = errors.New("the state was replaced by a snapshot while the archive was being written; try again")

// writeChunks writes the leaves that precede the image's last leaf, followed by the end marker. It
// returns the number of the oldest leaf in the archive.
func (w *imageWriter) writeChunks(ctx context.Context, s *Store, state *meta) (from uint64, err error) {
	n := uint32(0)
	for from = max(state.head.Size, 1) - 1; from > state.gen.firstStoredLeaf.Load() && w.err == nil; n++ {
		if err := pace.Step(ctx); err != nil {
			return from, err
		}
		c, err := s.ReadChunk(from)
		if s.committed.Load().gen != state.gen { // the new state may have fewer leaves
			return from, errReplaced
		}
		if err != nil {
			return from, err
		}
		w.write([]byte{1})
		w.writeWithLength(c.Encode())
		from = c.From
	}
	w.write([]byte{0}, binary.BigEndian.AppendUint32(nil, n))
	return from, w.err
}

// ReadArchive verifies an archive and restores it into an empty directory, which can then be passed
// to [Open]. After an error, it leaves nothing in the directory.
func ReadArchive(dir string, r io.Reader, o Options) (info ArchiveInfo, err error) {
	if err := o.setDefaults(); err != nil {
		return info, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return info, err
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		return info, errors.Join(err, fmt.Errorf("%s is not empty; specify a new or empty directory", dir))
	}
	const name = "state-1"
	s := &Store{dir: dir, opts: o, hasher: lthash.NewHasher()}
	if info, err = s.unpack(filepath.Join(dir, name), r); err != nil {
		return ArchiveInfo{}, errors.Join(fmt.Errorf("read an archive: %w", err), os.RemoveAll(filepath.Join(dir, name)))
	}
	// If we crash here, the directory has no file CURRENT, so Open refuses it.
	fault.Point("store: archive before CURRENT")
	return info, s.setCurrent(name)
}

// unpack restores the archived state into dir, syncs it to disk and closes it.
func (s *Store) unpack(dir string, in io.Reader) (info ArchiveInfo, err error) {
	r := &archiveReader{in: bufio.NewReaderSize(in, 1<<20), hash: sha256.New()}
	size, err := r.readHeader()
	if err != nil {
		return info, err
	}
	image := &hashedReader{from: io.LimitReader(r.in, size), reader: r}
	head, err := s.receive(dir, image)
	if err != nil {
		return info, err
	}
	m, err := s.openReceived(dir, head.completedScan)
	if err != nil {
		return info, err
	}
	defer func() { err = errors.Join(err, m.gen.close()) }()
	if err := r.readChunks(m); err != nil {
		return info, err
	}
	if err := m.gen.sync(m.position); err != nil {
		return info, err
	}
	info, err = archiveInfoOf(m)
	info.Bytes = r.bytes
	return info, err
}

// archiveReader reads the parts of an archive.
type archiveReader struct {
	in    *bufio.Reader
	hash  hash.Hash
	bytes int64
}

func badArchive(err error) error { return fmt.Errorf("%w: %w", ErrArchive, err) }

func (r *archiveReader) take(n int) ([]byte, error) {
	part := make([]byte, n)
	_, err := io.ReadFull(r.in, part)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, fmt.Errorf("%w: it is truncated", ErrArchive)
	}
	if err != nil {
		return nil, err
	}
	r.hash.Write(part)
	r.bytes += int64(n)
	return part, nil
}

// readHeader reads everything before the image, and returns the size of the image.
func (r *archiveReader) readHeader() (int64, error) {
	head, err := r.take(len(archiveMagic) + 8)
	if err != nil {
		return 0, err
	}
	size, ok := readNumber(head[len(archiveMagic):])
	if string(head[:len(archiveMagic)]) != archiveMagic || !ok || int64(size) < 0 {
		return 0, fmt.Errorf("%w: it does not start with a format 1 archive header", ErrArchive)
	}
	return int64(size), nil
}

// hashedReader reads the image, and adds its bytes to the archive's hash and size.
type hashedReader struct {
	from   io.Reader
	reader *archiveReader
}

func (h *hashedReader) Read(p []byte) (int, error) {
	n, err := h.from.Read(p)
	h.reader.hash.Write(p[:n])
	h.reader.bytes += int64(n)
	return n, err
}

// readChunks adds the ledger to the state, and verifies the end marker.
func (r *archiveReader) readChunks(m *meta) error {
	for n := uint32(0); ; n++ {
		kind, err := r.take(1)
		if err != nil {
			return err
		}
		if kind[0] == 0 {
			return r.verifyTrailer(n)
		}
		length, err := r.take(4)
		if err != nil {
			return err
		}
		size := binary.BigEndian.Uint32(length)
		if kind[0] != 1 || size > MaxChunkBytes {
			return fmt.Errorf("%w: it contains an invalid chunk", ErrArchive)
		}
		data, err := r.take(int(size))
		if err != nil {
			return err
		}
		c, err := DecodeChunk(data)
		if err == nil {
			err = m.gen.addChunk(m.gen.firstStoredLeaf.Load(), c)
		}
		if err != nil {
			return badArchive(err)
		}
	}
}

func (r *archiveReader) verifyTrailer(chunks uint32) error {
	count, err := r.take(4)
	if err != nil {
		return err
	}
	if n := binary.BigEndian.Uint32(count); n != chunks {
		return fmt.Errorf("%w: it contains %d chunks but declares %d", ErrArchive, chunks, n)
	}
	want := r.hash.Sum(nil)
	sum, err := r.take(len(want))
	if err != nil {
		return err
	}
	if !bytes.Equal(sum, want) {
		return fmt.Errorf("%w: its checksum is wrong", ErrArchive)
	}
	if _, err := r.in.ReadByte(); !errors.Is(err, io.EOF) {
		return fmt.Errorf("%w: it has extra data after its end", ErrArchive)
	}
	return nil
}
