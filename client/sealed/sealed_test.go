package sealed

import (
	"bytes"
	"errors"
	"testing"
)

type keyPair struct{ private, public []byte }

func newKeyPairs(t testing.TB, n int) (pairs []keyPair) {
	t.Helper()
	for range n {
		private, public, err := NewKey()
		if err != nil {
			t.Fatal(err)
		}
		pairs = append(pairs, keyPair{private, public})
	}
	return pairs
}

func TestOnlyReadersCanDecryptBody(t *testing.T) {
	keys := newKeyPairs(t, 4)
	text := []byte("申诉人称号码已于三月换人。")
	body, err := Seal(text, keys[0].public, keys[1].public, keys[2].public)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		if got, err := Open(body, keys[3].private, keys[i].private); err != nil || !bytes.Equal(got, text) {
			t.Errorf("reader %d: got %q, %v", i, got, err)
		}
	}
	if got, err := Open(body, keys[3].private); !errors.Is(err, ErrNoMatchingKey) {
		t.Errorf("a non-reader decrypted %q, %v", got, err)
	}
	if bytes.Contains(body, keys[0].public) || bytes.Contains(body, []byte("申诉")) {
		t.Error("the body leaks a reader's key or part of the text")
	}
}

func TestBodyHidesReadersAndLength(t *testing.T) {
	keys := newKeyPairs(t, 5)
	sizes := map[int]bool{}
	for n := 1; n <= 5; n++ {
		var readers [][]byte
		for _, pair := range keys[:n] {
			readers = append(readers, pair.public)
		}
		body, err := Seal(bytes.Repeat([]byte("x"), n*100), readers...)
		if err != nil {
			t.Fatal(err)
		}
		sizes[len(body)] = true
	}
	if len(sizes) != 1 {
		t.Errorf("got body sizes %v, want a single size", sizes)
	}
}

func TestChangedBodyIsRefused(t *testing.T) {
	keys := newKeyPairs(t, 1)
	body, err := Seal([]byte("x"), keys[0].public)
	if err != nil {
		t.Fatal(err)
	}
	for offset := 0; offset < len(body); offset += 7 {
		changed := bytes.Clone(body)
		changed[offset] ^= 1
		if _, err := Open(changed, keys[0].private); err == nil {
			t.Fatalf("Open succeeded although byte %d was changed", offset)
		}
	}
}

func TestTextAndReadersHaveLimits(t *testing.T) {
	keys := newKeyPairs(t, MaxReaders+1)
	var readers [][]byte
	for _, pair := range keys {
		readers = append(readers, pair.public)
	}
	if body, err := Seal([]byte("x"), readers[:MaxReaders]...); err != nil {
		t.Errorf("Seal refused %d readers: %v", MaxReaders, err)
	} else if got, err := Open(body, keys[MaxReaders-1].private); err != nil || string(got) != "x" {
		t.Errorf("the last reader got %q, %v", got, err)
	}
	if _, err := Seal([]byte("x"), readers...); err == nil {
		t.Errorf("Seal accepted %d readers", len(readers))
	}
	if body, err := Seal(make([]byte, MaxText), keys[0].public); err != nil || len(body) > 12<<10 {
		t.Errorf("the longest text takes %d bytes, %v", len(body), err)
	}
	if _, err := Seal(make([]byte, MaxText+1), keys[0].public); err == nil {
		t.Error("Seal accepted a text above the limit")
	}
	if _, err := Seal(nil); err == nil {
		t.Error("Seal accepted an empty list of readers")
	}
	if _, err := Seal(nil, []byte("short")); err == nil {
		t.Error("Seal accepted an invalid public key")
	}
}

func FuzzOpen(f *testing.F) {
	keys := newKeyPairs(f, 1)
	body, err := Seal([]byte("text"), keys[0].public)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(body)
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, data []byte) {
		if got, err := Open(data, keys[0].private); err == nil && !bytes.Equal(data, body) {
			t.Errorf("%q is decrypted from a body that was not sealed", got)
		}
	})
}
