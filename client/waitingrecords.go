package client

import (
	"bufio"
	"compress/flate"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/gob"
	"io"
	"math"
	"os"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// waitingRecord is an import record that has been read but not yet sent.
type waitingRecord struct {
	Line            int
	Text            string
	EncodedListings []byte
}

// waitingRecords buffers records in a temporary file, because a long list may not fit in memory.
// Each record includes its raw text for reporting rejections. To protect that text, the file is
// encrypted with a key held only in memory.
type waitingRecords struct {
	file       *os.File
	key        cipher.Block
	buffer     *bufio.Writer
	compressor *flate.Writer
	encoder    *gob.Encoder
	count      int
}

func newWaitingRecords() (w *waitingRecords, err error) {
	w = &waitingRecords{}
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails
	if w.key, err = aes.NewCipher(secret); err != nil {
		return nil, err
	}
	if w.file, err = os.CreateTemp("", "risknet-import-"); err != nil {
		return nil, err
	}
	_ = os.Remove(w.file.Name()) // unlink now so that a crash leaves no file; fails on Windows
	w.buffer = bufio.NewWriterSize(cipher.StreamWriter{S: w.newStream(), W: w.file}, 64<<10)
	w.compressor, _ = flate.NewWriter(w.buffer, flate.BestSpeed) // fails only for an invalid level
	w.encoder = gob.NewEncoder(w.compressor)
	return w, nil
}

// newStream returns the key stream from the start of the file. A zero IV is safe, because each key
// is used for one file that is written once.
func (w *waitingRecords) newStream() cipher.Stream {
	return cipher.NewCTR(w.key, make([]byte, aes.BlockSize))
}

// add appends a record. It omits the random salts and hashes, which do not compress.
func (w *waitingRecords) add(row Row, items []risk.Item, bodies []risk.Body) error {
	// An item is the header of a listing, and a body is its content. risk.Comparison is used here
	// only for its compact encoding.
	parts := risk.Comparison{Items: append([]risk.Item(nil), items...), Bodies: bodies}
	for i := range parts.Items {
		parts.Items[i].Commitment = risk.Hash{}
	}
	w.count++
	return w.encoder.Encode(&waitingRecord{Line: row.Line, Text: row.Text, EncodedListings: parts.Encode()})
}

// finish flushes the file. No records can be added afterwards.
func (w *waitingRecords) finish() error {
	if err := w.compressor.Close(); err != nil {
		return err
	}
	return w.buffer.Flush()
}

// visit calls fn for each wanted record, in order. Records are numbered from zero. Call finish
// first.
func (w *waitingRecords) visit(isWanted func(index int) bool, fn func(Row, []casePart) error) error {
	in := cipher.StreamReader{S: w.newStream(), R: io.NewSectionReader(w.file, 0, math.MaxInt64)}
	decoder := gob.NewDecoder(flate.NewReader(in))
	for index := range w.count {
		var record waitingRecord
		if err := decoder.Decode(&record); err != nil {
			return temporaryFileError(err)
		}
		if !isWanted(index) {
			continue
		}
		parts, err := record.decodeParts()
		if err != nil {
			return temporaryFileError(err)
		}
		if err := fn(Row{Line: record.Line, Text: record.Text}, parts); err != nil {
			return err
		}
	}
	return nil
}

// decodeParts rebuilds the record's items and bodies, with fresh salts.
func (r *waitingRecord) decodeParts() ([]casePart, error) {
	decoded, err := risk.DecodeComparison(r.EncodedListings)
	if err != nil {
		return nil, err
	}
	parts := make([]casePart, len(decoded.Items))
	for i, item := range decoded.Items {
		p := &parts[i]
		p.item, p.body = decoded.Items[0], risk.NewBody(decoded.Bodies[i].Data) // Encode writes the shared fields only once
		p.item.Op, p.item.Kind, p.item.Scope, p.item.Commitment = item.Op, item.Kind, item.Scope, p.body.Commit()
		content, err := risk.DecodeListingBody(p.body.Data)
		if err != nil {
			return nil, err
		}
		p.key = listingKey{p.item.Kind, content.Token, p.item.List, p.item.Code, p.item.Origin}
	}
	return parts, nil
}

func (w *waitingRecords) close() {
	_ = w.file.Close()
	_ = os.Remove(w.file.Name())
}

func temporaryFileError(err error) error {
	return problem.Errorf("import: cannot use the temporary file: %w; free some space, or set TMPDIR to another directory", err)
}
