package desk

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
)

// backupPatterns are in the opposite order of writing, so a backup of a running desk has the trail of
// each report in it. Proposals are left out, because a restored one could be released a second time.
var backupPatterns = []string{tasksFolder + "/*.json", reportsFolder + "/*.json", outboxFile, trailFolder + "/*.jsonl"}

// Backup verifies the trail, and writes the desk's folder to a new .tar.gz file.
func Backup(c Config, path string) (trail.Chain, error) {
	chain, err := trail.Verify(filepath.Join(c.Data, trailFolder))
	if err != nil {
		return chain, err
	}
	if chain.Lines == 0 {
		return chain, problem.Errorf("data: no audit log found in %s; run this as the desk's user, after the desk has started at least once", c.Data)
	}
	if _, err := os.Lstat(path); err == nil {
		return chain, problem.Errorf("%s already exists; choose another file name", path)
	}
	if err := writeBackup(os.DirFS(c.Data), path); err != nil {
		return chain, problem.Errorf("out: no backup was written: %w; specify a file in a directory with enough space", err)
	}
	return chain, nil
}

func writeBackup(data fs.FS, path string) error {
	file, err := os.CreateTemp(filepath.Dir(path), ".desk-backup-")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	if err := errors.Join(writeArchive(file, data), file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(path))
}

func writeArchive(out io.Writer, data fs.FS) error {
	compressed := gzip.NewWriter(out)
	archive := tar.NewWriter(compressed)
	for _, pattern := range backupPatterns {
		names, err := durable.Glob(data, pattern)
		if err != nil {
			return err
		}
		for _, name := range names {
			if err := addFile(archive, data, name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return errors.Join(archive.Close(), compressed.Close())
}

// addFile leaves out what is appended meanwhile. The desk can read a file that ends within a line.
func addFile(archive *tar.Writer, data fs.FS, name string) error {
	file, err := data.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if err := archive.WriteHeader(&tar.Header{Name: name, Size: info.Size(), Mode: 0o600, ModTime: info.ModTime()}); err != nil {
		return err
	}
	_, err = io.CopyN(archive, file, info.Size())
	return err
}
