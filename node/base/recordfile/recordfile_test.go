package recordfile

import (
	"bytes"
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func create(t *testing.T, path string, records ...string) *File {
	t.Helper()
	f, err := Create(path, func(yield func([]byte) bool) {
		for _, r := range records {
			if !yield([]byte(r)) {
				return
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

func readAll(t testing.TB, path string) (records []string, damage Damage) {
	t.Helper()
	damage, err := Read(path, func(r []byte) error { records = append(records, string(r)); return nil })
	if err != nil {
		t.Fatal(err)
	}
	return records, damage
}

func TestDamagedFilesAreRead(t *testing.T) {
	for name, c := range map[string]struct {
		change func(file []byte) []byte // the file has the records "one", "two" and "three"
		want   string
		damage Damage
	}{
		"nothing is damaged":           {func(b []byte) []byte { return b }, "one two three", Undamaged},
		"the file is empty":            {func([]byte) []byte { return nil }, "", Undamaged},
		"the last record is cut short": {func(b []byte) []byte { return b[:len(b)-1] }, "one two", CutShort},
		"the last length is cut short": {func(b []byte) []byte { return b[:len(b)-11] }, "one two", CutShort},
		"the middle is damaged":        {func(b []byte) []byte { b[20] ^= 1; return b }, "one three", DamagedInside},
		"a length is damaged":          {func(b []byte) []byte { b[11] = 0xff; return b }, "one three", DamagedInside},
		"a length is too large":        {func(b []byte) []byte { b[14]++; return b }, "one three", DamagedInside},
		"zeros are in the middle":      {func(b []byte) []byte { clear(b[11:22]); return b }, "one three", DamagedInside},
		"trailing zeros":               {func(b []byte) []byte { return append(b, make([]byte, 4096)...) }, "one two three", CutShort},
		"the end became zeros":         {func(b []byte) []byte { clear(b[22:]); return b }, "one two", CutShort},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "file")
			create(t, path, "one", "two", "three")
			data, err := os.ReadFile(path)
			if err == nil {
				err = os.WriteFile(path, c.change(data), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
			if got, damage := readAll(t, path); strings.Join(got, " ") != c.want || damage != c.damage {
				t.Errorf("read %q, damage %v; want %q, %v", got, damage, c.want, c.damage)
			}
		})
	}
}

// Earlier releases wrote files in this format without using this package. Their first record is
// often empty.
func TestOldFileFormatIsRead(t *testing.T) {
	const old = "0000000000000000" + "000000037a6c86f1" + "6f6e65"
	data, err := hex.DecodeString(old)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	if got, damage := readAll(t, path); !slices.Equal(got, []string{"one"}) || damage != Undamaged {
		t.Errorf("got unexpected records %q or damage %v", got, damage)
	}
	create(t, path, "", "one")
	if written, err := os.ReadFile(path); err != nil || !bytes.Equal(written, data) {
		t.Errorf("writing the same records: got %x (%v), want %s", written, err, old)
	}
}

func TestTooLongRecordIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	f := create(t, path, "one")
	longRecord := make([]byte, MaxRecord+1)
	if err := f.Append(longRecord); err == nil {
		t.Error("a record above the maximum size was written")
	}
	if _, err := Create(path, slices.Values([][]byte{longRecord})); err == nil {
		t.Error("a file with a record above the maximum size was created")
	}
	if err := f.Append(longRecord[:MaxRecord]); err != nil {
		t.Error(err)
	}
	if got, damage := readAll(t, path); len(got) != 2 || damage != Undamaged || f.RecordCount != 2 {
		t.Errorf("read %d records, damage %v, and %d were written", len(got), damage, f.RecordCount)
	}
	if _, err := os.Stat(path + ".new"); err == nil {
		t.Error("the temporary file of a failed Create is still there")
	}
}

func TestUnfinishedNewFileIsIgnored(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	create(t, path, "one", "two")
	if err := os.WriteFile(path+".new", []byte("a long part of a file that was never finished"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, damage := readAll(t, path); len(got) != 2 || damage != Undamaged {
		t.Errorf("got unexpected records %q or damage %v", got, damage)
	}
	create(t, path, "three")
	if got, damage := readAll(t, path); !slices.Equal(got, []string{"three"}) || damage != Undamaged {
		t.Errorf("got unexpected records %q or damage %v", got, damage)
	}
}

// A partial record, as left by a full disk, must not hide later records.
func TestIncompleteRecordIsOverwritten(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	f := create(t, path, "one")
	if _, err := f.file.WriteAt([]byte("\x00\x00\x00\x09half"), f.end); err != nil {
		t.Fatal(err)
	}
	for _, r := range []string{"two", "three"} {
		if err := f.Append([]byte(r)); err != nil {
			t.Fatal(err)
		}
	}
	if got, damage := readAll(t, path); !slices.Equal(got, []string{"one", "two", "three"}) || damage != Undamaged {
		t.Errorf("got unexpected records %q or damage %v", got, damage)
	}
}

// Read must terminate on any input, and the records that it finds must survive a round trip.
func FuzzRead(f *testing.F) {
	f.Add([]byte{})
	f.Add([]byte("\x00\x00\x00\x03\x7a\x6c\x86\xf1one"))
	f.Add([]byte("\x00\x00\x00\x03\x7a\x6c\x86\xf1one\xff\xff\xff\xff"))
	f.Add(make([]byte, 3*headerBytes))
	f.Fuzz(func(t *testing.T, data []byte) {
		path := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		firstRead, _ := readAll(t, path)
		create(t, path, firstRead...)
		if secondRead, damage := readAll(t, path); !slices.Equal(firstRead, secondRead) || damage != Undamaged {
			t.Errorf("read %q, but %q after a round trip (damage %v)", firstRead, secondRead, damage)
		}
	})
}
