package velocity

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/owndata"
)

// register declares the counters as a kind of own data, before the files are listed.
func (l *Log) register() {
	restore := func(from *owndata.Restored) (bool, error) { return true, l.restore(from.Dir) }
	l.opts.OwnData.Register(owndata.Kind{
		Name: "habits", Files: []string{filepath.Base(l.dir)}, Save: l.snapshot, Restore: restore,
	})
}

// snapshot saves the latest changes, and has one stream for each file. It keeps the files open, because a
// later save may remove the older ones.
func (l *Log) snapshot() (owndata.Snapshot, error) {
	l.save(false)
	l.mu.Lock()
	defer l.mu.Unlock()
	var files []*os.File
	snapshot := owndata.Snapshot{Count: owndata.Uncounted, Close: func() { closeAll(files) }}
	for _, number := range append(slices.Clone(l.olderFiles), l.fileNumber) {
		file, err := os.Open(l.path(number))
		if errors.Is(err, fs.ErrNotExist) {
			continue // the current file is created with its first block
		}
		var info os.FileInfo
		if err == nil {
			files = append(files, file)
			info, err = file.Stat()
		}
		if err != nil {
			snapshot.Close()
			return snapshot, err
		}
		size := info.Size()
		if number == l.fileNumber {
			size = l.size // without the remains of a failed write
		}
		open := func() (io.ReaderAt, func(), error) { return file, func() {}, nil }
		snapshot.Streams = append(snapshot.Streams, owndata.GrowingFile(filepath.Base(file.Name()), size, open))
	}
	return snapshot, nil
}

func closeAll(files []*os.File) {
	for _, file := range files {
		_ = file.Close() // only read
	}
}

// blockInFile is a block, and the file that holds it.
type blockInFile struct {
	block
	file *checkedReader
}

// restore replaces the log's files with one that has their blocks and those in savedDir, ordered by time.
// Load then uses the newest record of each subject.
func (l *Log) restore(savedDir string) error {
	var files []*os.File
	defer func() { closeAll(files) }()
	var blocks []blockInFile
	var numbers []uint32
	for _, dir := range []string{savedDir, l.dir} {
		var err error
		if numbers, err = listFiles(dir); err != nil {
			return err
		}
		for _, number := range numbers {
			file, err := os.Open(filePath(dir, number))
			if err != nil {
				return err
			}
			files = append(files, file)
			found, err := l.blocksToRestore(file, number, dir == savedDir)
			if err != nil {
				return err
			}
			blocks = append(blocks, found...)
		}
	}
	slices.SortStableFunc(blocks, func(a, b blockInFile) int { return cmp.Compare(a.writtenAt, b.writtenAt) })
	if err := l.writeMerged(slices.Max(append(numbers, 0))+1, blocks); err != nil {
		return err
	}
	// If we crash here, the older files hold nothing that the new one lacks.
	for _, number := range numbers {
		if err := os.Remove(l.path(number)); err != nil {
			return err
		}
	}
	return nil
}

// blocksToRestore returns the blocks of a file. Those of a backup have the origin of the node that made it,
// whose id differs from this node's if the hub has replaced it.
func (l *Log) blocksToRestore(file *os.File, number uint32, isSaved bool) (blocks []blockInFile, err error) {
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	origin, header := l.opts.Origin, make([]byte, headerSize)
	reader := &checkedReader{ReaderAt: file}
	if _, err := reader.ReadAt(header, 0); err == nil && isSaved {
		if first, ok, _ := parseHeader(header); ok {
			origin = first.origin
		}
	}
	for _, b := range findBlocks(reader, info.Size(), origin, number, &skippedPages{}) {
		blocks = append(blocks, blockInFile{b, reader})
	}
	if reader.err != nil {
		return nil, durable.WithReadAdvice(reader.err)
	}
	return blocks, nil
}

// writeMerged writes a new file atomically. It leaves out damaged blocks, and repeated ones.
func (l *Log) writeMerged(number uint32, blocks []blockInFile) error {
	temp := filepath.Join(l.dir, "restored.new")
	file, err := os.OpenFile(temp, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	buffer, page := make([]byte, headerSize+check.MaxPortion+pageSize), uint32(0)
	isWritten := map[block]bool{}
	for _, b := range blocks {
		content := block{writtenAt: b.writtenAt, length: b.length, checksum: b.checksum}
		if isWritten[content] {
			continue
		}
		data := b.read(b.file, buffer[headerSize:])
		if b.file.err != nil {
			err = durable.WithReadAdvice(b.file.err)
			break
		}
		if data == nil {
			continue
		}
		isWritten[content] = true
		encoded := finishBlock(buffer[:headerSize+b.length], l.opts.Origin, number, page, b.writtenAt)
		if _, err = file.Write(encoded); err != nil {
			break
		}
		page += uint32(b.pageCount())
	}
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	if err := os.Rename(temp, l.path(number)); err != nil {
		return err
	}
	return durable.SyncDir(l.dir)
}
