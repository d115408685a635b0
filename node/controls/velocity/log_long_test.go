//go:build guides

package velocity

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"
)

// A truncated file must restore the counts of some earlier save. A corrupted byte must never
// inflate the counts, and any loss must cause exactly one warning.
func TestDamagedFilesNeverInflateCounts(t *testing.T) {
	node := newTestNode(t, 40)
	payments := map[int]int64{}
	for save := range 2 {
		for payer := range 3 {
			for id := range payer + 1 {
				node.checkPayment(payer, 100*save+10*payer+id)
				payments[payer]++
			}
		}
		node.log.Save()
	}
	files := node.readFiles()
	rng := rand.New(rand.NewPCG(1, 1))
	for path, data := range files {
		for offset := range data {
			isTruncated := offset%509 == 0
			if data[offset] == 0 && rng.IntN(400) != 0 && !isTruncated {
				continue // mostly padding between blocks
			}
			damaged := bytes.Clone(data)
			if damaged[offset] ^= byte(1 + rng.IntN(255)); isTruncated {
				damaged = data[:offset]
			}
			node.replaceFiles(map[string][]byte{path: damaged})
			node.logged.Reset()
			node.restart()
			missing := int64(0)
			for payer, total := range payments {
				count, _ := node.checkPayment(payer, 1000)
				if missing += total - count; count > total || isTruncated && count%int64(payer+1) != 0 {
					t.Fatalf("byte %d, truncated %v: payer %d: restored %d payments of %d", offset, isTruncated, payer, count, total)
				}
			}
			if warnings := strings.Count(node.logged.String(), "WARN"); warnings > 1 || missing > 0 && warnings == 0 && !isTruncated {
				t.Fatalf("byte %d: %d payments missing; got log %q, want one warning", offset, missing, node.logged.String())
			}
		}
	}
}
