package sst

import (
	"bytes"
	"encoding/binary"
	"os"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/table"
)

// writeTable writes a table with the keys 0 to 999, and returns its directory.
func writeTable(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	w := NewWriter(dir, badger.DefaultOptions(dir).WithCompression(options.None), 7)
	for i := range uint64(1000) {
		if err := w.Add(binary.BigEndian.AppendUint64(nil, i), bytes.Repeat([]byte{byte(i)}, 50)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Finish(); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestBadgerOpensAWrittenTable(t *testing.T) {
	dir := writeTable(t)
	db, err := badger.OpenManaged(badger.DefaultOptions(dir).WithCompression(options.None).WithLogger(nil))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	item, err := db.NewTransactionAt(7, false).Get(binary.BigEndian.AppendUint64(nil, 999))
	if err != nil || item.Version() != 7 {
		t.Fatalf("reading the last key: got error %v, want an item of version 7", err)
	}
}

func TestDamageAnywhereInATableIsFound(t *testing.T) {
	path := table.NewFilename(1, writeTable(t))
	var c Checker
	first, last, err := c.CheckEnds(path, options.None)
	if err != nil || first[7] != 0 || binary.BigEndian.Uint64(last) != 999 {
		t.Errorf("got first key %x, last key %x, %v; want 0 and 999", first, last, err)
	}
	if err := c.CheckAll(path, options.None); err != nil {
		t.Error(err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for offset := 0; offset < len(data); offset += 1 + len(data)/97 {
		damaged := bytes.Clone(data)
		damaged[offset] ^= 0x10
		if err := os.WriteFile(path, damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := c.CheckAll(path, options.None); err == nil {
			t.Errorf("CheckAll missed a flipped bit in byte %d of %d", offset, len(data))
		}
	}
}

func TestAddRefusesKeysOutOfOrder(t *testing.T) {
	dir := t.TempDir()
	w := NewWriter(dir, badger.DefaultOptions(dir), 1)
	defer w.Close()
	if err := w.Add([]byte("b"), nil); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"b", "a"} {
		if err := w.Add([]byte(key), nil); err == nil || !strings.Contains(err.Error(), "not in order") {
			t.Errorf("Add(%q) after b: got %v, want a not-in-order error", key, err)
		}
	}
}
