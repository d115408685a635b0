package client_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
)

// After a crash in the middle of a line, only that line is lost. Lines appended later are still read.
func TestOutboxSkipsOnlyTruncatedLine(t *testing.T) {
	path := filepath.Join(t.TempDir(), "outbox")
	whole := `{"command":"` + strings.Repeat("ab", 32) + `"}` + "\n"
	if err := os.WriteFile(path, []byte(whole+whole[:20]), 0o600); err != nil {
		t.Fatal(err)
	}
	box, err := client.OpenOutbox(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := box.Close(); err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	_, err = file.WriteString(strings.Replace(whole, "ab", "cd", 1))
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	in, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	if sent, err := client.ReadOutbox(in); err != nil || len(sent) != 2 {
		t.Errorf("%d commands, %v", len(sent), err)
	}
}

// endlessLineReader returns a line that never ends.
type endlessLineReader struct{ read int }

func (e *endlessLineReader) Read(p []byte) (int, error) {
	e.read += len(p)
	return len(p), nil
}

func TestALineWithoutAnEndIsNotReadIntoMemory(t *testing.T) {
	in := &endlessLineReader{}
	if _, err := client.ReadOutbox(in); err == nil || !strings.Contains(err.Error(), "line 1 has more than 16384 bytes") || in.read > 1<<20 {
		t.Errorf("%d bytes were read, %v", in.read, err)
	}
}
