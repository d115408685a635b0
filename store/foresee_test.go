package store

import (
	"errors"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestForeseeNodesPredictsWithoutAChange(t *testing.T) {
	log := newTestLog()
	record := func(name byte, raft string) *risk.NodeRecord {
		return &risk.NodeRecord{Node: risk.ID{name}, Name: string(name), Institution: "i", Raft: raft, API: "a", HTTP: "h", Suffrage: risk.Voter, LogKey: publicKeyOf(log.hub.keys[0])}
	}
	log.propose(log.hub, record('n', "n:1"), nil, nil)
	s := openStore(t, t.TempDir(), Options{Network: log.network})
	defer s.Close()
	mustApply(t, s, log.entries)
	applied, before := len(log.entries), s.Head()

	log.propose(log.hub, record('n', "n:2"), nil, nil)
	log.propose(log.acquirer, record('x', "x:1"), nil, nil) // it may not
	log.propose(log.hub, record('m', "m:1"), nil, nil)
	nodes, err := s.PreviewNodes(log.entries[applied-1:]) // the first is applied already
	if err != nil {
		t.Fatal(err)
	}
	if len(nodes) != 2 || nodes[0].Raft != "m:1" || nodes[1].Raft != "n:2" {
		t.Fatalf("foreseen are %+v", nodes)
	}
	now, err := s.Nodes()
	if err != nil || len(now) != 1 || now[0].Raft != "n:1" || s.Head() != before {
		t.Fatalf("the state is at %v with %+v (%v)", s.Head(), now, err)
	}
	mustApply(t, s, log.entries[applied:])
	other := openStore(t, t.TempDir(), Options{Network: log.network})
	defer other.Close()
	mustApply(t, other, log.entries)
	if s.Head() != other.Head() {
		t.Fatal("the question has left something")
	}
}

// A server must be able to check a change of the configuration, even behind very many reports.
// Otherwise it could not follow any leader.
func TestForeseeNodesWorksBehindManyReports(t *testing.T) {
	log := newTestLog()
	s := openStore(t, t.TempDir(), Options{Network: log.network, MemTableBytes: MinMemTableBytes})
	defer s.Close()
	mustApply(t, s, log.entries)
	applied := len(log.entries)
	for i := range 12 {
		var many []int
		for n := range 500 {
			many = append(many, 1000*i+n)
		}
		log.publish(log.acquirer, strings.Repeat("x", risk.MaxTextBytes), many...)
	}
	log.propose(log.hub, &risk.NodeRecord{Node: risk.ID{'n'}, Name: "n", Institution: "i", Raft: "n:1", API: "a", HTTP: "h",
		Suffrage: risk.Voter, LogKey: publicKeyOf(log.hub.keys[0])}, nil, nil)
	nodes, err := s.PreviewNodes(log.entries[applied:])
	if err != nil || len(nodes) != 1 {
		t.Errorf("%d nodes, %v", len(nodes), err)
	}
}

// An image is only installed at the announced position, with the announced configuration, and if
// its node records are accepted. Otherwise the old state stays.
func TestImageThatIsNotAcceptedIsNotInstalled(t *testing.T) {
	log := newTestLog()
	log.addEntry(Configuration, []byte("configuration"))
	from := openStore(t, t.TempDir(), Options{Network: log.network})
	defer from.Close()
	mustApply(t, from, log.entries)
	image, at := imageOf(t, from), from.Position()
	s := openStore(t, t.TempDir(), Options{Network: log.network})
	defer s.Close()
	forged := at
	forged.Configuration = []byte("forged")
	if err := install(s, image, forged); err == nil || s.Head().Size != 0 {
		t.Errorf("another configuration than was announced: %v", err)
	}
	no := errors.New("these are not our nodes")
	if err := installChecked(s, image, at, func([]*risk.NodeRecord) error { return no }); !errors.Is(err, no) || s.Head().Size != 0 {
		t.Errorf("nodes that are not accepted: %v", err)
	}
	if err := install(s, image, at); err != nil || s.Head() != from.Head() {
		t.Errorf("the image itself: %v", err)
	}
}
