package shared

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/node/base/owndata"
)

// A node learns from a lower version that it has lost own rules or lists.
func TestFileThatHasLostARecordHasALowerVersion(t *testing.T) {
	const kind = "own-rules"
	ids := []string{"a", "b", "c"}
	for name, afterPut := range map[string]func(*testNode){
		"appended":       func(*testNode) {},
		"after restarts": (*testNode).restartWithRegistry,
		"compacted": func(node *testNode) {
			if err := node.set.compact(); err != nil {
				t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			node := newTestNode(t, 1, Kind{Name: kind, MaxRecords: 10, MaxBytes: 100, TombstoneRetention: time.Hour})
			node.restartWithRegistry()
			for _, id := range ids {
				if err := node.set.Put(Record{ID: id, Value: id}); err != nil {
					t.Fatal(err)
				}
				afterPut(node)
			}
			version := node.OwnData.ControlVersions()[kind]
			whole, err := os.ReadFile(node.set.path)
			if err != nil {
				t.Fatal(err)
			}
			load := func(data []byte) (isLower, hasAll bool) {
				if err := os.WriteFile(node.set.path, data, 0o600); err != nil {
					t.Fatal(err)
				}
				node.restartWithRegistry()
				return node.OwnData.ControlVersions()[kind] < version, len(slices.Collect(node.set.All())) == len(ids)
			}
			for i := range whole {
				flipped := slices.Clone(whole)
				flipped[i] ^= 0x10
				if isLower, hasAll := load(flipped); !hasAll && !isLower {
					t.Errorf("damage at byte %d of %d goes unnoticed", i, len(whole))
				}
				if isLower, hasAll := load(whole[:i]); !hasAll && !isLower {
					t.Errorf("a cut at byte %d of %d goes unnoticed", i, len(whole))
				}
			}
			if isLower, hasAll := load(append(whole, 0, 0, 0, 9, 1)); isLower || !hasAll {
				t.Error("an interrupted write counts as a loss")
			}
		})
	}
}

func (node *testNode) restartWithRegistry() {
	node.env.OwnData = &owndata.Registry{}
	node.start()
}
