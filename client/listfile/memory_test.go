package listfile

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"testing"
)

// generatedList is an io.Reader that generates a long list on demand.
type generatedList struct {
	linesLeft int
	line      []byte
}

func (g *generatedList) Read(p []byte) (n int, err error) {
	for n < len(p) {
		if len(g.line) == 0 {
			if g.linesLeft == 0 {
				return n, io.EOF
			}
			g.linesLeft--
			g.line = fmt.Appendf(nil, "10.%d.%d.%d,seen in a scan\n", g.linesLeft>>16&255, g.linesLeft>>8&255, g.linesLeft&255)
		}
		copied := copy(p[n:], g.line)
		n, g.line = n+copied, g.line[copied:]
	}
	return n, nil
}

// A list may be too large to fit in memory.
func TestReturnedRowsAreNotKeptInMemory(t *testing.T) {
	const lines = 200_000 // retaining them would far exceed maxGrowth
	rows, err := NewRowReader(&generatedList{linesLeft: lines, line: []byte("ip,note\n")}, RowOptions{Format: FormatCSV, Fields: []string{"ip", "note", "reference"}})
	if err != nil {
		t.Fatal(err)
	}
	rows.Peek()
	const maxGrowth = 8 << 20
	before := heapInUse()
	for rowsRead := 0; ; rowsRead++ {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) && rowsRead == lines {
			return
		}
		if err != nil || row.Fault != "" {
			t.Fatalf("row %d: %v %s", rowsRead, err, row.Fault)
		}
		if rowsRead%(lines/4) == lines/5 {
			if now := heapInUse(); now > before+maxGrowth {
				t.Fatalf("after %d rows, the heap has grown by %d KiB", rowsRead, (now-before)>>10)
			}
		}
	}
}

func heapInUse() uint64 {
	var memory runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&memory)
	return memory.HeapAlloc
}
