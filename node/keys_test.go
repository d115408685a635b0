package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/node/serving"
)

func TestTokenKeyFileIsReadStrictly(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token.keys")
	want := []serving.TokenKey{{Epoch: 1, Secret: [32]byte{1}}, {Epoch: 2, Secret: [32]byte{2}}}
	if err := os.WriteFile(path, FormatTokenKeys(want), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := LoadTokenKeys(path)
	if err != nil || len(got) != 2 || got[0] != want[0] || got[1] != want[1] {
		t.Errorf("got %v, %v; want the keys that were written", got, err)
	}
	for name, text := range map[string]string{"an empty file": "", "a short key": "1 abcd\n", "a non-numeric epoch": "x " + strings.Repeat("0", 64) + "\n"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := LoadTokenKeys(path); err == nil || strings.Contains(err.Error(), "abcd") {
			t.Errorf("%s: got %v, want an error that does not reveal the key", name, err)
		}
	}
}
