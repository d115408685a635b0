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

// An image has the whole state at one size of the ledger, without the ledger:
//
//	"risknet image 1\n" | network 32 | u32 meta | last leaf as u32 + bytes (none
//	in an empty ledger) | u32 edge before the last leaf | parts | u8 0 | SHA-256
//	of all this
//
// A part is u8 kind | u32 key | u32 value. The kind is the first byte of the
// key. The parts are records, links, and the bodies that the records need. They are
// sorted by their keys. Up to format 5 of the state, each body is a part of its own. From format 6
// on, the part of a listing is its stored value, which usually includes the body; see beside.go. So
// the sender reads each listing only once, and the receiver writes a third fewer keys.
const imageMagic = "risknet image 1\n"

const imagesDir = "images"

// Image is an image on disk that can be sent.
type Image struct {
	*os.File
	size     int64
	position Position
}

// Size returns the number of bytes.
func (i *Image) Size() int64 { return i.size }

// Position returns the position of the state.
func (i *Image) Position() Position { return i.position }

// Close closes and removes the image.
func (i *Image) Close() error { return errors.Join(i.File.Close(), os.Remove(i.File.Name())) }

// OpenImage writes an image of the newest state. Commands can be applied meanwhile. After each
// megabyte it calls wanted, and gives up if that returns an error. From protocol 8 on, the image is
// compressed; see imagecompress.go.
func (s *Store) OpenImage(wanted func() error) (*Image, error) {
	image, _, err := s.openImage(wanted, true)
	return image, err
}

func (s *Store) openImage(wanted func() error, mayCompress bool) (image *Image, of *meta, err error) {
	if err := errors.Join(s.WaitForChecksums(context.Background()), s.roomForImage()); err != nil {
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
		image.position, of = m.position, m
		room := func(bytes uint64) error { return cmp.Or(wanted(), s.opts.Room(bytes)) }
		write := func(w io.Writer) error { return writeImage(&roomy{to: w, room: room}, m, txn) }
		if mayCompress && m.format >= metaFormat8 {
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
	return image, of, nil
}

// roomForImage asks for disk space before an image is written. It estimates the size by that of the
// tables on disk. For data in memory and compressed data, the writer asks for more space as it
// needs it.
func (s *Store) roomForImage() error {
	tables, err := filepath.Glob(filepath.Join(s.committed.Load().gen.dir, "*.sst"))
	if err != nil {
		return err
	}
	var bytes int64
	for _, table := range tables {
		if info, err := os.Stat(table); err == nil { // otherwise it was just merged into others
			bytes += info.Size()
		}
	}
	return s.opts.Room(uint64(bytes))
}

func (w *imageWriter) long(part []byte) {
	w.write(binary.BigEndian.AppendUint32(nil, uint32(len(part))), part)
}

func (w *imageWriter) part(key, value []byte) {
	w.write(key[:1])
	w.long(key)
	w.long(value)
}

// imageOrder has all tables, with bodies and links. An image without one of them could not be
// installed.
var imageOrder = slices.Sorted(slices.Values(append([]byte{prefixBody, prefixLink}, tables...)))

// imageHasStoredListings reports whether an image of this state has listings as they are stored.
func (m *meta) imageHasStoredListings() bool { return m.format >= metaFormat8 }

func writeImage(f io.Writer, m *meta, txn *badger.Txn) error {
	w := newImageWriter(f)
	defer w.close()
	if err := writeImageHead(w, m, txn); err != nil {
		return err
	}
	put := func(key, value []byte) error { w.part(key, value); return w.err }
	part := func(item *badger.Item) error { return eachRecord(item, put) }
	storedPart := func(item *badger.Item) error {
		return item.Value(func(value []byte) error { return put(item.Key(), value) })
	}
	for _, prefix := range imageOrder {
		var err error
		switch {
		case prefix == prefixLink:
			err = walkLinks(txn, part)
		case m.imageHasStoredListings():
			err = walk(txn, []byte{prefix}, storedPart) // the receiver counts these
		case prefix == prefixBody:
			err = walkBodies(txn, put)
		default:
			err = walk(txn, []byte{prefix}, part) // the receiver counts these
		}
		if err != nil {
			return err
		}
	}
	w.write([]byte{0})
	w.write(w.sum())
	return w.close()
}

func writeImageHead(w *imageWriter, m *meta, txn *badger.Txn) error {
	net, err := risk.LoadNetwork(&reader{meta: m})
	if err != nil {
		return err
	}
	var id risk.Hash
	if net != nil {
		id = net.ID
	}
	encoded, err := m.encode()
	if err != nil {
		return err
	}
	var leaf []byte
	var before ledger.Edge
	if size := m.head.Size; size > 0 {
		if leaf, err = m.gen.leaf(txn, size-1); err == nil && leaf == nil {
			err = fmt.Errorf("%w: the last leaf is missing", ErrDamaged)
		}
		if err != nil {
			return err
		}
		if before, err = ledger.EdgeAt(size-1, m.gen.hashes(txn)); err != nil {
			return err
		}
	}
	edge, err := before.MarshalBinary()
	if err != nil {
		return err
	}
	w.write([]byte(imageMagic), id[:])
	w.long(encoded)
	w.long(leaf)
	w.long(edge)
	return w.err
}
