package store

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/envelope"
)

// compressEntries returns the entries with their large commands in envelopes.
func compressEntries(t *testing.T, entries []Entry) []Entry {
	t.Helper()
	entries = slices.Clone(entries)
	for i := range entries {
		entry, err := risk.DecodeEntry(entries[i].Data)
		if err != nil {
			t.Fatal(err)
		}
		entry.Signed = envelope.Wrap(entry.Signed)
		entries[i].Data = entry.Encode()
	}
	return entries
}

// Programs of protocol 8 refuse an envelope, so all others must do so until the protocol is raised.
func TestEnvelopeCountsFromProtocol9On(t *testing.T) {
	log := newTestLogWithProtocol(8)
	first := len(log.entries)
	command := log.publish(log.bank, "", subjectRange(0, 512)...)
	log.propose(log.hub, &risk.RaiseProtocol{Version: 9}, nil, nil)
	log.addCommand(command)
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	applied := s.Apply(compressEntries(t, log.entries))
	if before := applied[first].Result; before.Leaf || before.Refusal == nil {
		t.Errorf("under protocol 8: leaf %t, refusal %v", before.Leaf, before.Refusal)
	}
	if after := applied[first+2].Result; !after.Leaf || after.Refusal != nil {
		t.Errorf("under protocol 9: leaf %t, refusal %v", after.Leaf, after.Refusal)
	}
}
