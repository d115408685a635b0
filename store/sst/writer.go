package sst

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"sync"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
	"github.com/dgraph-io/ristretto/v2/z"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/internal/sys/durable"
)

// Writer creates a directory that badger can open, with a manifest and with all tables in the last
// level. Keys must be added in order. Badger's own stream writer is not used, because it encodes
// and decodes a message for each key, which took a quarter of the time needed to load a snapshot.
// It also terminates the process if keys are out of order.
type Writer struct {
	dir     string
	options table.Options
	level   uint32
	version uint64

	builder *table.Builder // nil between two tables
	key     []byte         // the last key with its version
	changes []*pb.ManifestChange
	writing errgroup.Group // writes the tables that are full
	buffers sync.Pool      // buffers for the tables that are being written
}

// Up to maxConcurrentWrites full tables are written to disk while the next one is filled. Each uses
// twice its size in memory.
const (
	tableBytes          = 8 << 20
	maxConcurrentWrites = 2
)

// NewWriter returns a writer that stores every key with the given version. o must be the options
// that badger will use to open the directory.
func NewWriter(dir string, o badger.Options, version uint64) *Writer {
	w := &Writer{dir: dir, level: uint32(o.MaxLevels - 1), version: version, options: table.Options{
		TableSize: tableBytes, BlockSize: o.BlockSize, BloomFalsePositive: o.BloomFalsePositive,
		Compression: o.Compression, ZSTDCompressionLevel: o.ZSTDCompressionLevel,
		AllocPool: z.NewAllocatorPool(maxConcurrentWrites + 1)}}
	w.writing.SetLimit(maxConcurrentWrites)
	return w
}

var errNotInOrder = errors.New("its keys are not in order")

// Add adds a key to the current table. It does not retain the slices.
func (w *Writer) Add(key, value []byte) error {
	if last := len(w.key) - 8; last >= 0 && bytes.Compare(key, w.key[:last]) <= 0 {
		return errNotInOrder
	}
	if w.builder != nil && w.builder.ReachedCapacity() {
		w.flushTable()
	}
	if w.builder == nil {
		w.builder = table.NewTableBuilder(w.options)
	}
	w.key = binary.BigEndian.AppendUint64(append(w.key[:0], key...), ^w.version) // in badger's format
	w.builder.Add(w.key, y.ValueStruct{Value: value}, 0)
	return nil
}

// flushTable starts writing the current table. It blocks while too many writes are in progress.
func (w *Writer) flushTable() {
	builder, id := w.builder, uint64(len(w.changes)+1)
	w.builder = nil
	w.changes = append(w.changes, &pb.ManifestChange{Id: id, Op: pb.ManifestChange_CREATE,
		Level: w.level, Compression: uint32(w.options.Compression)})
	w.writing.Go(func() error {
		defer builder.Close()
		done := builder.Done()
		buffer, _ := w.buffers.Get().(*[]byte)
		if buffer == nil || cap(*buffer) < done.Size {
			buffer = new(make([]byte, done.Size+done.Size/8))
		}
		defer w.buffers.Put(buffer)
		data := (*buffer)[:done.Size]
		if n := done.Copy(data); n != len(data) {
			return fmt.Errorf("table %d has %d bytes, not %d", id, n, len(data))
		}
		return createSyncedFile(table.NewFilename(id, w.dir), data)
	})
}

// Close waits for pending table writes, and returns the first error. Unlike Finish, it does not
// write the manifest that makes the tables usable.
func (w *Writer) Close() error {
	if w.builder != nil {
		w.builder.Finish() // ends its goroutines
		w.builder.Close()
		w.builder = nil
	}
	err := w.writing.Wait()
	w.options.AllocPool.Release()
	return err
}

// Finish writes the remaining data to disk, followed by the manifest.
func (w *Writer) Finish() error {
	if w.builder != nil {
		w.flushTable()
	}
	if err := w.Close(); err != nil {
		return err
	}
	set, err := proto.Marshal(&pb.ManifestChangeSet{Changes: w.changes})
	if err != nil {
		return err
	}
	// "Bdgr" | u16 external magic 0 | u16 version 8 | u32 length | CRC-32C | changes
	manifest := append([]byte("Bdgr"), 0, 0, 0, 8)
	manifest = binary.BigEndian.AppendUint32(manifest, uint32(len(set)))
	manifest = binary.BigEndian.AppendUint32(manifest, crc32.Checksum(set, y.CastagnoliCrcTable))
	if err := durable.ReplaceFile(filepath.Join(w.dir, badger.ManifestFilename), append(manifest, set...)); err != nil {
		return fmt.Errorf("write the table manifest: %w", err)
	}
	return nil
}

// createSyncedFile creates a file and syncs its content. The directory is synced later, when the manifest
// is written.
func createSyncedFile(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Sync(), f.Close())
}
