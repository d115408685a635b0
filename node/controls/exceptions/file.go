package exceptions

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/fault"
)

// exceptionsFile is an append-only log of changes to an institution's exceptions. An exception
// overrides the result of payment checks for one identifier. Later changes supersede earlier
// changes. When the log has grown much larger than its live contents, it is compacted by rewriting.
//
// The log is a sequence of frames. Each frame has this layout, with little-endian integers:
//
//	4 bytes  length of the message
//	4 bytes  CRC-32C of the message
//	4 bytes  CRC-32C of the preceding 8 bytes
//	n bytes  the message, an ExceptionsPart
type exceptionsFile struct {
	path             string
	size             int64 // total size of the complete frames, in bytes
	rewriteThreshold int64 // size that triggers a rewrite
}

const (
	frameHeaderSize = 12
	// targetFrameSize is the approximate maximum size of a frame. A zero-filled tail of up to twice
	// this size is treated as an interrupted write.
	targetFrameSize = 1 << 20
	// minRewriteBytes is the lowest value of rewriteThreshold.
	minRewriteBytes = 4 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func encodeFrame(part *apiv1.ExceptionsPart) ([]byte, error) {
	message, err := part.MarshalVT()
	if err != nil {
		return nil, err
	}
	frame := binary.LittleEndian.AppendUint32(make([]byte, 0, frameHeaderSize+len(message)), uint32(len(message)))
	frame = binary.LittleEndian.AppendUint32(frame, crc32.Checksum(message, castagnoli))
	frame = binary.LittleEndian.AppendUint32(frame, crc32.Checksum(frame, castagnoli))
	return append(frame, message...), nil
}

var errIncomplete = errors.New("the last frame is incomplete")

// readFrame returns the next message and the size of its frame. remaining is the number of unread
// bytes in the file.
//
// It returns errIncomplete if the last frame is incomplete. This usually means that a write was
// interrupted and never acknowledged, but corruption of the last frame looks the same.
func readFrame(r *bufio.Reader, remaining int64) (*apiv1.ExceptionsPart, int64, error) {
	var header [frameHeaderSize]byte
	if _, err := io.ReadFull(r, header[:]); errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, 0, errIncomplete
	} else if err != nil {
		return nil, 0, err // io.EOF, or a read error that intact frames may follow
	}
	size := int64(binary.LittleEndian.Uint32(header[:]))
	switch {
	case header == [frameHeaderSize]byte{} && remaining <= 2*targetFrameSize:
		return nil, 0, errIncomplete // the file grew, but the data never reached the disk
	case crc32.Checksum(header[:8], castagnoli) != binary.LittleEndian.Uint32(header[8:]):
		return nil, 0, errors.New("a frame's header is damaged")
	case frameHeaderSize+size > remaining:
		return nil, 0, errIncomplete
	}
	message := make([]byte, size)
	if _, err := io.ReadFull(r, message); err != nil {
		return nil, 0, err
	}
	if crc32.Checksum(message, castagnoli) != binary.LittleEndian.Uint32(header[4:]) {
		if frameHeaderSize+size == remaining {
			return nil, 0, errIncomplete
		}
		return nil, 0, errors.New("a frame is damaged")
	}
	part := &apiv1.ExceptionsPart{}
	return part, frameHeaderSize + size, part.UnmarshalVT(message)
}

// load calls visit for each message in the file, in order. If the last frame is incomplete,
// droppedBytes is its size. The next call to appendPart removes that frame.
func (f *exceptionsFile) load(visit func(*apiv1.ExceptionsPart) error) (droppedBytes int64, err error) {
	f.size, f.rewriteThreshold = 0, minRewriteBytes
	file, err := os.Open(f.path)
	if errors.Is(err, os.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return 0, err
	}
	for r := bufio.NewReaderSize(file, 1<<16); ; {
		part, size, err := readFrame(r, info.Size()-f.size)
		if errors.Is(err, io.EOF) || errors.Is(err, errIncomplete) {
			return info.Size() - f.size, nil
		}
		if durable.IsReadError(err) {
			return 0, err
		}
		if err == nil {
			err = visit(part)
		}
		if err != nil {
			return 0, fmt.Errorf("%s: byte %d: %w; restore the file from a backup or delete it; this node will then fetch any missing exceptions from the institution's other nodes", f.path, f.size, err)
		}
		f.size += size
	}
}

// appendPart appends one frame and syncs the file.
func (f *exceptionsFile) appendPart(part *apiv1.ExceptionsPart) error {
	frame, err := encodeFrame(part)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(f.path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	err = file.Truncate(f.size) // drop any incomplete frame
	if err == nil {
		_, err = file.WriteAt(frame, f.size)
	}
	fault.Point("node: exceptions written, not synced")
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if f.size == 0 {
		err = durable.SyncDir(filepath.Dir(f.path))
	}
	f.size += int64(len(frame))
	return err
}

// rewrite atomically replaces the file's contents with parts.
func (f *exceptionsFile) rewrite(parts func(yield func(*apiv1.ExceptionsPart) error) error) error {
	newFile := exceptionsFile{path: f.path + ".new"}
	file, err := os.OpenFile(newFile.path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	err = parts(func(part *apiv1.ExceptionsPart) error {
		frame, err := encodeFrame(part)
		if err == nil {
			_, err = file.Write(frame)
		}
		newFile.size += int64(len(frame))
		return err
	})
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(newFile.path))
	}
	// If we crash here, the old file remains. It contains the same exceptions.
	if err := os.Rename(newFile.path, f.path); err != nil {
		return err
	}
	f.size, f.rewriteThreshold = newFile.size, max(minRewriteBytes, 3*newFile.size)
	return durable.SyncDir(filepath.Dir(f.path))
}
