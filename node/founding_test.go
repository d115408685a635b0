package node

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestFoundingFileOfAnotherNetworkIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "founding.bin")
	signed := &risk.Signed{Header: []byte("header"), Signatures: nil}
	file := FormatFounding([]*risk.Signed{signed, signed})
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	if commands, err := loadFounding(path, signed.ID()); err != nil || len(commands) != 2 {
		t.Errorf("got %d commands, %v; want 2", len(commands), err)
	}
	if _, err := loadFounding(path, risk.Hash{1}); err == nil {
		t.Error("the founding file of another network was accepted")
	}
	for size := 1; size < len(file); size += 7 {
		if err := os.WriteFile(path, file[:size], 0o600); err != nil {
			t.Fatal(err)
		}
		if commands, err := loadFounding(path, signed.ID()); err == nil && len(commands) != 1 {
			t.Errorf("a file of %d bytes was read as %d commands", size, len(commands))
		}
	}
}
