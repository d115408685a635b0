package owndata

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Snapshot describes a kind's records for a backup.
type Snapshot struct {
	Count   int64 // number of records, or Uncounted
	Streams []Stream
	Close   func() // may be nil
}

// Uncounted is the Count of a kind that cannot count its records.
const Uncounted = -1

// Stream is a sequence of bytes in a backup. A stream that only grows has a Mark, so that a later backup
// can continue it. Any other stream is written whole, and a folder stores equal content only once.
type Stream struct {
	// Name consists of lower-case letters, digits and ".-_", and may have one slash.
	Name string
	// End is the present position of the stream's end, in a unit of the kind's choice.
	End uint64
	// Mark identifies the content up to a position. It is nil if the stream cannot be continued.
	Mark func(position uint64) (string, error)
	// Write writes the content from a position to End. If Mark or Write returns [fs.ErrNotExist] before
	// anything is written, the content has expired meanwhile, and the stream is left out.
	Write func(w io.Writer, from uint64) error
}

// markBytes is how much of each end of a file's content is hashed for its mark.
const markBytes = 4 << 10

// GrowingFile returns the stream of the first size bytes of a file that is only appended to. open returns
// the file, and a function that releases it. The file's records must differ from those of any earlier
// file of that name, as they do if they contain times.
func GrowingFile(name string, size int64, open func() (io.ReaderAt, func(), error)) Stream {
	copyRanges := func(w io.Writer, ranges ...[2]int64) error {
		file, release, err := open()
		if err != nil {
			return err
		}
		defer release()
		for _, r := range ranges {
			if _, err := io.CopyN(w, io.NewSectionReader(file, r[0], r[1]-r[0]), r[1]-r[0]); err != nil {
				return fmt.Errorf("read %s: %w", name, err)
			}
		}
		return nil
	}
	mark := func(position uint64) (string, error) {
		hash, end := sha256.New(), int64(position)
		err := copyRanges(hash, [2]int64{0, min(end, markBytes)}, [2]int64{max(0, end-markBytes), end})
		return fmt.Sprintf("%.12x", hash.Sum(nil)), err
	}
	write := func(w io.Writer, from uint64) error { return copyRanges(w, [2]int64{int64(from), size}) }
	return Stream{Name: name, End: uint64(size), Mark: mark, Write: write}
}

// Message is a protocol buffer.
type Message interface{ MarshalVT() ([]byte, error) }

// Messages returns a stream of messages, each preceded by its length as a varint. Equal records should
// give equal messages in equal order. [Restored.ReadMessages] reads the stream.
func Messages(name string, produce func(add func(Message) error) error) Stream {
	return Stream{Name: name, Write: func(w io.Writer, _ uint64) error {
		return produce(func(message Message) error {
			data, err := message.MarshalVT()
			if err != nil {
				return err
			}
			if _, err := w.Write(binary.AppendUvarint(nil, uint64(len(data)))); err != nil {
				return err
			}
			_, err = w.Write(data)
			return err
		})
	}}
}

// Restored is the part of a backup that belongs to one kind. Times are Unix milliseconds.
type Restored struct {
	// Dir has one file for each stream that is not empty. The kind may move or change the files.
	Dir      string
	Node     string // the name of the node that made the backup
	MadeAtMs int64

	// HasAllContacts is true once every sibling has answered. Before that, KnownUntilMs may still rise.
	HasAllContacts bool
	// KnownUntilMs is the time until which this node or a sibling has received the changes of the node
	// that made the backup. If an older record is nowhere now, it has been removed.
	KnownUntilMs int64
	// IsConfirmed is true once a sibling has given back all later changes, or an operator has
	// acknowledged the restore. Records that act by themselves must wait for it.
	IsConfirmed bool
}

// ReadMessages calls visit with each message of all streams, which [Messages] must have written.
func (r *Restored) ReadMessages(visit func(data []byte) error) error {
	return filepath.WalkDir(r.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		return readMessages(bufio.NewReader(file), visit)
	})
}

// maxMessageBytes is above the size of the largest record of any kind.
const maxMessageBytes = 64 << 20

func readMessages(from *bufio.Reader, visit func([]byte) error) error {
	for {
		size, err := binary.ReadUvarint(from)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil || size > maxMessageBytes {
			return errors.New("a record has an invalid length")
		}
		data := make([]byte, size)
		if _, err := io.ReadFull(from, data); err != nil {
			return fmt.Errorf("a record is incomplete: %w", err)
		}
		if err := visit(data); err != nil {
			return err
		}
	}
}
