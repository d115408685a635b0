package store

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/fault"
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/risk"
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
// version 8 of the network protocol on, the image is compressed; see imagecompress.go.
func (s *Store) OpenImage(abortErr func() error) (*Image, error) {
	image, _, err := s.openImage(abortErr, true /* mayCompress */)
	return image, err
}

func (s *Store) openImage(abortErr func() error, mayCompress bool) (image *Image, imageMeta *meta, err error) {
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
	err = s.scanNewest(func(m *meta, txn *badger.Txn) error {
		image.position, imageMeta = m.position, m
		requireSpace := func(bytes uint64) error { return cmp.Or(abortErr(), s.opts.Room(bytes)) }
		write := func(w io.Writer) error { return writeImage(&spaceCheckingWriter{to: w, room: requireSpace}, m, txn) }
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

func writeImage(f io.Writer, m *meta, txn *badger.Txn) error {
	w := newImageWriter(f)
	defer w.close()
	if err := writeImageHead(w, m, txn); err != nil {
		return err
	}
	writePair := func(key, value []byte) error { w.writePart(key, value); return w.err }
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
