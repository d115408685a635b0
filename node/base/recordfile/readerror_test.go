package recordfile

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/iotest"

	"github.com/risknet/risknet/internal/testkit/unreadable"
)

func TestReadErrorIsNotTreatedAsDamage(t *testing.T) {
	path := filepath.Join(t.TempDir(), "records")
	file, err := Create(path, slices.Values([][]byte{[]byte("record")}))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for offset := range data {
		disk := io.MultiReader(bytes.NewReader(data[:offset]), iotest.ErrReader(syscall.EIO))
		if _, err := readRecord(bufio.NewReader(disk)); !errors.Is(err, syscall.EIO) {
			t.Errorf("a read error at byte %d is reported as: %v", offset, err)
		}
	}
	restore := unreadable.File(t, path)
	if _, err := Read(path, func([]byte) error { return nil }); err == nil {
		t.Error("an unreadable file is treated as empty")
	}
	restore()
}
