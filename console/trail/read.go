package trail

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
)

const extension = ".jsonl"

func hashOf(line []byte) string {
	sum := sha256.Sum256(line)
	return hex.EncodeToString(sum[:])
}

func fileNames(dir string) ([]string, error) {
	return durable.GlobDir(dir, "????-??-??"+extension)
}

// Chain is the part of a trail that has been verified. It can begin at any line, so old files can be
// archived.
type Chain struct {
	Lines    int
	LastHash string
}

// Verify reads all files in dir. A desk may write meanwhile.
func Verify(dir string) (chain Chain, err error) {
	names, err := fileNames(dir)
	for _, name := range names {
		if _, err := chain.follow(filepath.Join(dir, name), func([]byte) error { return nil }); err != nil {
			return chain, err
		}
	}
	return chain, err
}

// follow verifies the whole lines of a file, and returns their size.
func (c *Chain) follow(path string, visit func(line []byte) error) (size int64, err error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	lines := bufio.NewReader(file)
	for number := 1; ; number++ {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return size, nil
		}
		if err != nil {
			return size, err
		}
		size += int64(len(line))
		line = line[:len(line)-1]
		if !bytes.HasPrefix(line, []byte(`{"previous":"`+c.LastHash)) || visit(line) != nil {
			return size, problem.Errorf("trail: line %d of %s does not follow from the previous line, so the audit log was modified or damaged; compare it with your logging system, then restore it or move this file and the older ones elsewhere", number, path)
		}
		c.LastHash = hashOf(line)
		c.Lines++
	}
}

func (t *Trail) load() error {
	names, err := fileNames(t.dir)
	if err != nil || len(names) == 0 {
		return err
	}
	t.lastFile = names[len(names)-1]
	oldest := min(dayOf(t.now().AddDate(0, 0, -timelineDays)), t.lastFile)
	var chain Chain
	var size int64
	for _, name := range names {
		if name < oldest {
			continue
		}
		if size, err = chain.follow(filepath.Join(t.dir, name), t.loadLine); err != nil {
			return err
		}
	}
	t.lastHash = chain.LastHash
	// A crash may have left part of a line. Its act has not happened.
	return os.Truncate(filepath.Join(t.dir, t.lastFile), size)
}

func (t *Trail) loadLine(line []byte) error {
	if bytes.Contains(line, []byte(`"act":"read","step"`)) { // most lines, and nothing to remember
		return nil
	}
	var e Entry
	if err := json.Unmarshal(line, &e); err != nil {
		return err
	}
	t.remember(e)
	return nil
}
