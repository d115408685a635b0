package consensus

import (
	"sync"

	"github.com/hashicorp/raft"
)

// proposalTracker follows commands in this server's log before they are committed. It tells a proposal when it
// is on this disk. It tells the caller which commands were removed from the log again, because the
// leader of a later term did not have them.
type proposalTracker struct {
	dropped func(payload []byte)

	mu      sync.Mutex
	waiting map[*byte]func() // by the address of the payload, because raft does not copy it
}

func newProposalTracker(dropped func([]byte)) *proposalTracker {
	return &proposalTracker{dropped: dropped, waiting: map[*byte]func(){}}
}

// callWhenStored calls a function once when the payload is on disk.
func (f *proposalTracker) callWhenStored(payload []byte, stored func()) {
	if stored == nil || len(payload) == 0 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.waiting[&payload[0]] = stored
}

// stopTracking is called when raft has answered the proposal.
func (f *proposalTracker) stopTracking(payload []byte) {
	if len(payload) == 0 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.waiting, &payload[0])
}

// notifyStored is called by the log after each write.
func (f *proposalTracker) notifyStored(logs []*raft.Log) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, l := range logs {
		if len(f.waiting) == 0 {
			return
		}
		if l.Type != raft.LogCommand || len(l.Data) == 0 {
			continue
		}
		if stored := f.waiting[&l.Data[0]]; stored != nil {
			delete(f.waiting, &l.Data[0])
			stored()
		}
	}
}

// notifyDropped passes on the commands that are about to be removed.
func (f *proposalTracker) notifyDropped(payloads [][]byte) {
	for _, p := range payloads {
		f.dropped(p)
	}
}

// readPayloads returns the commands between two indexes, up to the first entry that cannot be read.
func (f *proposalTracker) readPayloads(log raft.LogStore, from, to uint64) (payloads [][]byte) {
	if f == nil || f.dropped == nil {
		return nil
	}
	for index := from; index <= to; index++ {
		var entry raft.Log
		if err := log.GetLog(index, &entry); err != nil {
			return payloads // the next reader of the log reports the error
		}
		if entry.Type == raft.LogCommand {
			payloads = append(payloads, entry.Data)
		}
	}
	return payloads
}
