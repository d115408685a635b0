package store

import (
	"errors"
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

// newerProtocolFoundingCommand returns a command that founds a network with an unsupported protocol
// version.
func newerProtocolFoundingCommand() (*testLog, *risk.Signed) {
	log := &testLog{hub: newAuthor('h', 2), now: startTime}
	return log, log.propose(log.hub, &risk.FoundNetwork{Name: "net", Origin: "net.example/log", Protocol: risk.ProtocolVersion + 1, Threshold: 2,
		HubKeys: []risk.PublicKey{publicKeyOf(log.hub.keys[0]), publicKeyOf(log.hub.keys[1])}, EpochKey: risk.Hash{9}}, nil, nil)
}

// A node that skipped the founding command would silently stay empty forever.
func TestApplyStopsAtUnsupportedFoundingProtocol(t *testing.T) {
	log, founding := newerProtocolFoundingCommand()
	s, err := Open(t.TempDir(), Options{Network: founding.ID()})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	applied := s.Apply(log.entries)
	if _, isTooOld := errors.AsType[*risk.TooOldError](applied[0].Err); !isTooOld || s.Position().Index != 0 {
		t.Errorf("got index %d, error %v; want 0 and TooOldError", s.Position().Index, applied[0].Err)
	}
}

// A snapshot or data directory may come from a newer release that already uses a newer protocol.
func TestStateWithNewerProtocolIsRefused(t *testing.T) {
	log := newTestLog()
	s, err := Open(t.TempDir(), Options{Network: log.network})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.Apply(log.entries)
	m := s.committed.Load().cloneForTxn()
	if err := s.checkNetwork(m); err != nil {
		t.Fatal(err)
	}
	for _, records := range m.smallTables {
		for key, record := range records {
			for i := range record {
				incremented := slices.Clone(record)
				incremented[i]++
				records[key] = incremented
				network, err := risk.LoadNetwork(&reader{meta: m})
				if err != nil || network.Protocol != risk.ProtocolVersion+1 {
					records[key] = record
					continue
				}
				if _, isTooOld := errors.AsType[*risk.TooOldError](s.checkNetwork(m)); !isTooOld {
					t.Errorf("a state of protocol %d is accepted", network.Protocol)
				}
				return
			}
		}
	}
	t.Fatal("found no record that stores the protocol version")
}

func TestCloseAndDiscardEmpty(t *testing.T) {
	dir := t.TempDir()
	log, _ := newerProtocolFoundingCommand()
	s, err := Open(dir, Options{}) // without a network id, checkFounding is skipped
	if err != nil {
		t.Fatal(err)
	}
	if applied := s.Apply(log.entries); applied[0].Err != nil || !s.IgnoredAllCommands() {
		t.Fatalf("got index %d, error %v; want all commands ignored without an error", s.Position().Index, applied[0].Err)
	}
	if err := s.CloseAndDiscardEmpty(); err != nil {
		t.Fatal(err)
	}
	log = newTestLog()
	if s, err = Open(dir, Options{}); err != nil || s.Position().Index != 0 || s.IgnoredAllCommands() {
		t.Fatalf("after discarding: got index %d, error %v; want a new empty state", s.Position().Index, err)
	}
	s.Apply(log.entries)
	size := s.Head().Size
	if err := s.CloseAndDiscardEmpty(); err == nil || size == 0 {
		t.Errorf("a state with %d leaves was replaced", size)
	}
	if s, err = Open(dir, Options{}); err != nil || s.Head().Size != size {
		t.Fatalf("after reopening: want %d leaves, got %d, %v", size, s.Head().Size, err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
