package shared

import (
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"pgregory.net/rapid"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// testNode is a node with its own fake clock and data directory.
type testNode struct {
	*Store
	set  *Set
	env  *env.Env
	kind Kind
	now  time.Time
}

var noon = time.Date(2026, 12, 3, 12, 0, 0, 0, time.UTC)

func newTestNode(t testing.TB, number byte, kind Kind) *testNode {
	node := &testNode{kind: kind, now: noon}
	node.env = &env.Env{Config: &config.Config{Data: t.TempDir()}, ID: risk.ID{number}, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return node.now }}
	node.start()
	t.Cleanup(func() { _ = node.Close() })
	return node
}

// start reopens the store, as after a restart.
func (node *testNode) start() {
	if err := node.Close(); err != nil {
		panic(err)
	}
	node.Store = New(node.env)
	var err error
	if node.set, err = node.Open(node.kind); err != nil {
		panic(err)
	}
}

// copyFrom merges the other node's records into this node, without using a network. It returns the
// number of records copied.
func (node *testNode) copyFrom(other *testNode) (copied int) {
	err := other.copyTo(&apiv1.CopyRecordsRequest{Kinds: []*apiv1.RecordSums{{Kind: node.kind.Name, Sums: node.set.bucketChecksums(node.set.now())}}}, func(part *apiv1.RecordsPart) error {
		for _, g := range part.Groups {
			copied += len(g.Ids)
		}
		return node.merge(part)
	})
	if err != nil {
		panic(err)
	}
	return copied
}

// contents returns the values of all live records, by ID.
func (node *testNode) contents() map[string]string {
	values := map[string]string{}
	for r := range node.set.All() {
		values[r.ID] = r.Value
	}
	return values
}

var draftsKind = Kind{Name: "drafts", MaxRecords: 1_000, MaxBytes: 1 << 20, TombstoneRetention: 30 * 24 * time.Hour}

// clusterModel is a rapid state machine over two or three nodes. rapid calls its exported methods
// in random order.
type clusterModel struct {
	nodes  []*testNode
	latest map[string]storedRecord // latest acknowledged version of each record
	down   map[*testNode]bool
}

// Nodes with skewed clocks randomly change and copy records, go down and restart. After a full
// sync, every node must have the latest version of every record.
func TestNodesConvergeToSameRecords(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		model := &clusterModel{latest: map[string]storedRecord{}, down: map[*testNode]bool{}}
		for i := range rapid.IntRange(2, 3).Draw(r, "nodes") {
			node := newTestNode(t, byte(i+1), draftsKind)
			node.now = noon.Add(time.Duration(rapid.IntRange(-120, 120).Draw(r, "clock")) * time.Second)
			model.nodes = append(model.nodes, node)
		}
		r.Repeat(rapid.StateMachineActions(model))
		model.synchronize()
		want := map[string]string{}
		for id, record := range model.latest {
			if record.isCurrent(model.nodes[0].set.now()) {
				want[id] = record.value
			}
		}
		for _, node := range model.nodes {
			if got := node.contents(); !maps.Equal(got, want) {
				r.Fatalf("node %d: got %v, want %v", node.ID[0], got, want)
			}
			for _, other := range model.nodes {
				if copied := node.copyFrom(other); copied != 0 {
					r.Fatalf("node %d copies %d records again", node.ID[0], copied)
				}
			}
		}
	})
}

func (model *clusterModel) drawNode(r *rapid.T) *testNode {
	return model.nodes[rapid.IntRange(0, len(model.nodes)-1).Draw(r, "node")]
}

func drawID(r *rapid.T) string { return rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(r, "id") }

// recordAcknowledged adds an acknowledged change to the model.
func (model *clusterModel) recordAcknowledged(node *testNode, id string) {
	record, exists := node.set.find(id)
	if old, ok := model.latest[id]; exists && (!ok || record.isNewer(old.stamp)) {
		model.latest[id] = record
	}
}

// synchronize aligns the clocks and copies records between all pairs of nodes.
func (model *clusterModel) synchronize() {
	latest := slices.MaxFunc(model.nodes, func(a, b *testNode) int { return a.now.Compare(b.now) }).now
	for _, node := range model.nodes {
		node.now = latest
	}
	for range model.nodes { // a change may have to pass through a third node
		for _, to := range model.nodes {
			for _, from := range model.nodes {
				to.copyFrom(from)
			}
		}
	}
}

func (model *clusterModel) Put(r *rapid.T) {
	node, record := model.drawNode(r), Record{ID: drawID(r), Value: rapid.StringN(0, 3, 3).Draw(r, "value")}
	if rapid.Bool().Draw(r, "ends") {
		record.EndsAt = node.set.now() + rapid.Int64Range(1, 3*dayMillis).Draw(r, "after")
	}
	if err := node.set.Put(record); err != nil {
		r.Fatal(err)
	}
	if got, ok := node.set.Get(record.ID); !ok || got.Value != record.Value {
		r.Fatalf("put %q, got %q, %v", record.Value, got.Value, ok)
	}
	model.recordAcknowledged(node, record.ID)
}

func (model *clusterModel) Remove(r *rapid.T) {
	node, id := model.drawNode(r), drawID(r)
	if err := node.set.Remove(id); err != nil {
		r.Fatal(err)
	}
	if _, ok := node.set.Get(id); ok {
		r.Fatalf("%s still exists after Remove", id)
	}
	model.recordAcknowledged(node, id)
}

func (model *clusterModel) Copy(r *rapid.T) {
	if from, to := model.drawNode(r), model.drawNode(r); !model.down[from] && !model.down[to] {
		to.copyFrom(from)
	}
}

func (model *clusterModel) ToggleDown(r *rapid.T) {
	node := model.drawNode(r)
	model.down[node] = !model.down[node]
}

func (model *clusterModel) Restart(r *rapid.T) {
	node := model.drawNode(r)
	before := node.contents()
	node.start()
	if after := node.contents(); !maps.Equal(before, after) {
		r.Fatalf("had %v before the restart, got %v", before, after)
	}
}

func (model *clusterModel) Wait(r *rapid.T) {
	duration := time.Duration(rapid.Int64Range(0, 2*dayMillis).Draw(r, "milliseconds")) * time.Millisecond
	for _, node := range model.nodes {
		node.now = node.now.Add(duration)
	}
}

// Check is required by rapid. There is no invariant to check between steps.
func (model *clusterModel) Check(*rapid.T) {}

// A crash during a write loses only unacknowledged changes.
func TestCrashKeepsAcknowledgedChanges(t *testing.T) {
	node := newTestNode(t, 1, draftsKind)
	if err := node.set.Put(Record{ID: "a", Value: "1"}, Record{ID: "b", Value: "2"}); err != nil {
		t.Fatal(err)
	}
	want := node.contents()
	before, err := os.ReadFile(node.set.path)
	if err != nil {
		t.Fatal(err)
	}
	if err := node.set.Put(Record{ID: "a", Value: "3"}); err != nil {
		t.Fatal(err)
	}
	after, err := os.ReadFile(node.set.path)
	if err != nil {
		t.Fatal(err)
	}
	for size := len(before); size < len(after); size++ {
		if err := os.WriteFile(node.set.path, after[:size], 0o600); err != nil {
			t.Fatal(err)
		}
		node.start()
		if got := node.contents(); !maps.Equal(got, want) {
			t.Fatalf("%d of %d bytes: %v, want %v", size, len(after), got, want)
		}
	}
}

func TestDamagedRecordsAreCopiedFromOtherNode(t *testing.T) {
	nodeA, nodeB := newTestNode(t, 1, draftsKind), newTestNode(t, 2, draftsKind)
	for i := range 10 {
		if err := nodeA.set.Put(Record{ID: fmt.Sprint(i), Value: "value"}); err != nil {
			t.Fatal(err)
		}
	}
	nodeB.copyFrom(nodeA)
	data, err := os.ReadFile(nodeA.set.path)
	if err != nil {
		t.Fatal(err)
	}
	data[len(data)/2] ^= 1
	if err := os.WriteFile(nodeA.set.path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	nodeA.start()
	if len(nodeA.contents()) != 9 {
		t.Fatalf("got %d records, want 9", len(nodeA.contents()))
	}
	nodeA.copyFrom(nodeB)
	if !maps.Equal(nodeA.contents(), nodeB.contents()) || len(nodeA.contents()) != 10 {
		t.Errorf("got %v", nodeA.contents())
	}
}

func TestLimitsDoNotApplyToCopiedRecords(t *testing.T) {
	smallKind := Kind{Name: "few", MaxRecords: 2, MaxBytes: 10, TombstoneRetention: 24 * time.Hour}
	nodeA, nodeB := newTestNode(t, 1, smallKind), newTestNode(t, 2, smallKind)
	put := func(node *testNode, id, value string) codes.Code {
		return status.Code(node.set.Put(Record{ID: id, Value: value}))
	}
	for _, c := range []struct {
		node      *testNode
		id, value string
		want      codes.Code
	}{
		{nodeA, "1", "12345", codes.OK}, {nodeA, "2", "123456", codes.ResourceExhausted}, {nodeA, "2", "12345", codes.OK}, {nodeA, "3", "", codes.ResourceExhausted},
		{nodeA, "1", "1234", codes.OK}, {nodeA, "1", strings.Repeat("x", maxValueBytes+1), codes.InvalidArgument}, {nodeB, "4", "1", codes.OK},
	} {
		if got := put(c.node, c.id, c.value); got != c.want {
			t.Errorf("%s with %d bytes: %v, want %v", c.id, len(c.value), got, c.want)
		}
	}
	nodeB.copyFrom(nodeA)
	if len(nodeB.contents()) != 3 {
		t.Errorf("got %v", nodeB.contents())
	}
	if err := nodeB.set.Remove("1", "2"); err != nil {
		t.Error(err)
	}
	if got := put(nodeB, "5", "1"); got != codes.OK {
		t.Errorf("after a removal: got %v, want OK", got)
	}
}

func TestCursorsIncreaseWithEachChange(t *testing.T) {
	var changes []string
	watchedKind := draftsKind
	watchedKind.OnChange = func(records []Record) {
		for _, r := range records {
			changes = append(changes, fmt.Sprintf("%d %s%s %v", r.Cursor, r.ID, r.Value, r.IsRemoved))
		}
	}
	nodeA, nodeB := newTestNode(t, 1, draftsKind), newTestNode(t, 2, watchedKind)
	if err := nodeB.set.Put(Record{ID: "old", Cursor: 7, ChangedAt: 1}, Record{ID: "b"}); err != nil {
		t.Fatal(err)
	}
	if err := nodeA.set.Put(Record{ID: "a", Value: "1"}); err != nil {
		t.Fatal(err)
	}
	nodeB.copyFrom(nodeA)
	nodeB.start()
	if err := nodeB.set.Remove("a"); err != nil {
		t.Fatal(err)
	}
	if want := []string{"7 old false", "8 b false", "9 a1 false", "10 a true"}; !slices.Equal(changes, want) {
		t.Errorf("got %q, want %q", changes, want)
	}
	if err := nodeB.set.Put(Record{ID: "b", Value: "from an old file", ChangedAt: 1}); err != nil {
		t.Fatal(err)
	}
	if r, _ := nodeB.set.Get("b"); r.Value != "" {
		t.Errorf("an older change replaced a newer change: %v", r)
	}
}

// Records of 2 MiB can be saved and copied. Removing them frees the disk space.
func TestLargeRecordsAreCopiedAndRemoved(t *testing.T) {
	largeKind := Kind{Name: "large", MaxRecords: 100, MaxBytes: 64 << 20, TombstoneRetention: 24 * time.Hour}
	nodeA, nodeB := newTestNode(t, 1, largeKind), newTestNode(t, 2, largeKind)
	largeValue := strings.Repeat("sealed. ", 2<<20/8)
	for _, id := range []string{"1", "2", "3"} {
		if err := nodeA.set.Put(Record{ID: id, Value: largeValue}); err != nil {
			t.Fatal(err)
		}
	}
	nodeB.copyFrom(nodeA)
	nodeB.start()
	if got := nodeB.contents(); len(got) != 3 || got["3"] != largeValue {
		t.Fatalf("got %d records, want 3", len(got))
	}
	if err := nodeB.set.Remove("1", "2", "3"); err != nil {
		t.Fatal(err)
	}
	if nodeA.copyFrom(nodeB); len(nodeA.contents()) != 0 {
		t.Error("the other node still has the removed records")
	}
	for _, node := range []*testNode{nodeA, nodeB} {
		if info, err := os.Stat(filepath.Join(node.Config.Data, "shared", "large")); err != nil || info.Size() > minCompactBytes {
			t.Errorf("got a file of %d bytes (%v), want it compacted", info.Size(), err)
		}
	}
}

func TestRemovedRecordsAreDeletedLater(t *testing.T) {
	node := newTestNode(t, 1, draftsKind)
	if err := node.set.Put(Record{ID: "a"}, Record{ID: "b", EndsAt: node.set.now() + 1}, Record{ID: "c"}); err != nil {
		t.Fatal(err)
	}
	if err := node.set.Remove("a"); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		elapsed time.Duration
		want    [2]int // with and without tombstones
	}{{0, [2]int{3, 2}}, {time.Millisecond, [2]int{3, 1}}, {draftsKind.TombstoneRetention, [2]int{3, 1}}, {draftsKind.TombstoneRetention + 12*time.Hour, [2]int{1, 1}}} {
		node.now = noon.Add(c.elapsed)
		node.set.sweep(node.set.now())
		if got := node.set.currentTotals(); [2]int{got.allRecords, got.liveRecords} != c.want {
			t.Errorf("after %v: got %v, want %v", c.elapsed, got, c.want)
		}
	}
}

// BenchmarkManySmallRecords measures startup, comparison and lookup with 2,000,000 small records.
func BenchmarkManySmallRecords(b *testing.B) {
	const merchants = 2_000_000
	node := newTestNode(b, 1, Kind{Name: "watched", MaxRecords: merchants, MaxBytes: 1 << 30, TombstoneRetention: 24 * time.Hour})
	records := make([]Record, 0, 10_000)
	for i := range merchants {
		if records = append(records, Record{ID: fmt.Sprintf("%017d", i)}); len(records) == cap(records) {
			if err := node.set.Put(records...); err != nil {
				b.Fatal(err)
			}
			records = records[:0]
		}
	}
	b.Run("start", func(b *testing.B) {
		for b.Loop() {
			node.start()
		}
	})
	b.Run("compare", func(b *testing.B) {
		for b.Loop() {
			if copied := node.copyFrom(node); copied != 0 {
				b.Fatal(copied)
			}
		}
	})
	b.Run("find", func(b *testing.B) {
		for b.Loop() {
			if _, ok := node.set.Get("00000000001234567"); !ok {
				b.Fatal("the record is missing")
			}
		}
	})
}
