package store

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// FuzzArchive corrupts one byte of a backup or truncates it. ReadArchive must either reject the
// backup and leave no files behind, or restore the original state. The test recomputes the backup's
// checksum after the change, so that ReadArchive reaches its other checks.
func FuzzArchive(f *testing.F) {
	log := newTestLog()
	log.publish(log.acquirer, "", 1, 2)
	source := openStore(f, f.TempDir(), Options{})
	mustApply(f, source, log.entries)
	archive, want := archiveOf(f, source)
	mustClose(f, source)
	archive = archive[:len(archive)-sha256.Size]
	want.Bytes = 0
	f.Add(uint32(0), byte(0), uint32(len(archive)))
	f.Add(uint32(len(archiveMagic)), byte(0x80), uint32(len(archive)))
	f.Add(uint32(len(archive)-5), byte(1), uint32(len(archive)))
	f.Add(uint32(len(archive)/2), byte(1), uint32(len(archive)))
	f.Add(uint32(0), byte(0), uint32(len(archive)/2))
	f.Fuzz(func(t *testing.T, offset uint32, mask byte, length uint32) {
		corrupted := bytes.Clone(archive[:min(int(length), len(archive))])
		if int(offset) < len(corrupted) {
			corrupted[offset] ^= mask
		}
		sum := sha256.Sum256(corrupted)
		dir := filepath.Join(t.TempDir(), "state")
		got, err := ReadArchive(dir, bytes.NewReader(append(corrupted, sum[:]...)), Options{Logger: discardLogger})
		if got.Bytes = 0; err == nil && got != want {
			t.Fatalf("offset %d, mask %#x, length %d: got %+v, want %+v", offset, mask, len(corrupted), got, want)
		}
		if files, _ := os.ReadDir(dir); err != nil && len(files) > 0 {
			t.Fatalf("ReadArchive failed (%v) but left %s behind", err, files[0].Name())
		}
		// ErrDamagedImage means that the snapshot inside the archive is damaged.
		if err != nil && !errors.Is(err, ErrArchive) && !errors.Is(err, ErrDamagedImage) {
			t.Fatalf("got %v, want ErrArchive or ErrDamagedImage", err)
		}
	})
}
