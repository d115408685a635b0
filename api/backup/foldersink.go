package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/internal/problem"
)

// tempPart is the file of the part that is being written. The next backup overwrites it after a crash.
const tempPart = "part.new"

// folderSink stores parts in a folder, under their checksums.
type folderSink struct {
	ctx          context.Context
	dir          string
	requireSpace func(bytes uint64) error // may be nil

	file       *os.File // nil between parts
	addedPaths []string
	addedBytes int64
}

func (s *folderSink) create() (_ io.Writer, err error) {
	s.file, err = os.OpenFile(filepath.Join(s.dir, tempPart), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	return s, err
}

func (s *folderSink) Write(data []byte) (int, error) {
	if s.requireSpace != nil {
		if err := s.requireSpace(uint64(len(data))); err != nil {
			return 0, err
		}
	}
	return s.file.Write(data)
}

// commit keeps the new file, unless the folder has an intact part with the same content.
func (s *folderSink) commit(part *Part) error {
	file, folder := s.file, os.DirFS(s.dir)
	s.file = nil
	oldErr := verifyPart(s.ctx, folder, part)
	if oldErr == nil {
		return errors.Join(file.Close(), os.Remove(file.Name()))
	}
	if err := errors.Join(file.Sync(), file.Close()); err != nil {
		return err
	}
	path := filepath.Join(s.dir, part.path())
	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	if errors.Is(oldErr, fs.ErrNotExist) { // otherwise an older backup may need the repaired part
		s.addedPaths = append(s.addedPaths, path)
	}
	s.addedBytes += part.Bytes
	if err := verifyPart(s.ctx, folder, part); err != nil {
		return problem.Errorf("read the backup back: %w", err)
	}
	return nil
}

// discard removes what a failed backup has written. If that fails, Prune removes it later.
func (s *folderSink) discard() {
	if s.file != nil {
		_ = s.file.Close()
	}
	for _, path := range append(s.addedPaths, filepath.Join(s.dir, tempPart)) {
		_ = os.Remove(path)
	}
}
