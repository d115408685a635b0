package brake

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestPayersAreKeptUntilTheTableIsFull(t *testing.T) {
	payers := NewPayers(1 << 16)
	countKnown := func(from, to uint64) (n int) {
		for key := from; key < to; key++ {
			if payers.Has(key) {
				n++
			}
		}
		return n
	}
	var wg sync.WaitGroup
	for part := range uint64(4) {
		wg.Go(func() {
			for key := range uint64(1 << 13) {
				payers.Add(part<<13 + key)
			}
		})
	}
	wg.Wait()
	if n := countKnown(0, 1<<15); n < 1<<15*99/100 {
		t.Errorf("%d of %d payers are known in a table with twice as many slots", n, 1<<15)
	}
	if n := countKnown(1<<20, 1<<21); n > 0 {
		t.Errorf("got %d false positives, want 0", n)
	}
	for key := uint64(1 << 30); key < 1<<30+1<<18; key++ {
		payers.Add(key)
		if !payers.Has(key) {
			t.Fatal("a payer is not known right after it was added")
		}
	}
	if n := countKnown(0, 1<<15); n > 1<<15/10 {
		t.Errorf("%d old payers are still known after many newer payers were added", n)
	}
}

func TestMergeAndClearPart(t *testing.T) {
	known, other := NewPayers(1000), NewPayers(1000)
	if !known.IsEmpty() || known.Slots() != other.Slots() {
		t.Error("want new tables to be empty and of equal size")
	}
	for key := range uint64(200) {
		[]*Payers{known, other}[key%2].Add(key)
	}
	known.Merge(other)
	known.Merge(NewPayers(2000)) // ignored: different size
	for key := range uint64(200) {
		if !known.Has(key) {
			t.Errorf("payer %d is not known", key)
		}
	}
	for part := range 7 {
		if known.IsEmpty() {
			t.Errorf("the table is empty after %d of 7 parts were cleared", part)
		}
		known.ClearPart(part, 7)
	}
	if !known.IsEmpty() {
		t.Error("the table is not empty after all parts were cleared")
	}
}

func TestKeyDependsOnKindAndToken(t *testing.T) {
	token := risk.Token{1, 2, 3}
	keys := []uint64{TokenKey(risk.KindCard, &token), TokenKey(risk.KindAccount, &token), TokenKey(risk.KindCard, &risk.Token{1, 2, 4})}
	slices.Sort(keys)
	if len(slices.Compact(keys)) != 3 {
		t.Errorf("%x: keys of different payers are the same", keys)
	}
	// Keys are persisted, so they must never change.
	if key := TokenKey(risk.KindCard, &token); key != 0xc191bc828f32fc57 {
		t.Errorf("got key %#x, want 0xc191bc828f32fc57", key)
	}
}

func encodePayers(t testing.TB, payers *Payers) []byte {
	t.Helper()
	var file bytes.Buffer
	if n, err := payers.WriteTo(&file); err != nil || n != int64(file.Len()) {
		t.Fatalf("WriteTo returned %d, %v", n, err)
	}
	return file.Bytes()
}

func TestReadPayersReturnsTheWrittenTable(t *testing.T) {
	for _, slots := range []int{1, 16, 1000, 3 * chunkSlots} {
		payers := NewPayers(slots)
		for key := range uint64(slots) {
			payers.Add(key)
		}
		decoded, err := ReadPayers(bytes.NewReader(encodePayers(t, payers)))
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(decoded.fingerprints, payers.fingerprints) {
			t.Errorf("%d slots: the table changed in a round trip", slots)
		}
	}
}

func TestReadPayersRejectsDamagedFiles(t *testing.T) {
	payers := NewPayers(64)
	payers.Add(7)
	validFile := encodePayers(t, payers)
	for _, c := range []struct {
		name, want string
		file       []byte
	}{
		{"empty", "is truncated", nil},
		{"truncated", "is truncated", validFile[:len(validFile)-1]},
		{"another file", "not a table", []byte("name: industry-starter\n")},
		{"zero slots", "not a table", append([]byte(payersFormat), 0, 0, 0, 0)},
		{"too many slots", "not a table", append([]byte(payersFormat), 0, 0, 0, 255)},
		{"header claims more slots than the file has", "is truncated", append([]byte(payersFormat), 0, 0, 0, 4)},
	} {
		if _, err := ReadPayers(bytes.NewReader(c.file)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got unexpected error %v", c.name, err)
		}
	}
	for i := range validFile {
		damagedFile := slices.Clone(validFile)
		damagedFile[i] ^= 16
		if _, err := ReadPayers(bytes.NewReader(damagedFile)); err == nil {
			t.Errorf("a table in which byte %d was changed is accepted", i)
		}
	}
}

// Any file that parses must yield a usable table that survives a round trip.
func FuzzReadPayers(f *testing.F) {
	payers := NewPayers(32)
	payers.Add(1)
	payers.Add(2)
	f.Add(encodePayers(f, payers))
	f.Add([]byte(payersFormat))
	f.Fuzz(func(t *testing.T, file []byte) {
		payers, err := ReadPayers(bytes.NewReader(file))
		if err != nil {
			return
		}
		payers.Add(3)
		if !payers.Has(3) {
			t.Error("a payer cannot be added")
		}
		decoded, err := ReadPayers(bytes.NewReader(encodePayers(t, payers)))
		if err != nil || !decoded.Has(3) {
			t.Errorf("round trip failed: %v", err)
		}
	})
}
