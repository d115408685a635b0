package store

import (
	"bufio"
	"errors"
	"io"

	"github.com/klauspost/compress/s2"
)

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
