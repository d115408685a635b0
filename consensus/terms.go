package consensus

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// The names under which raft stores its term and its vote.
const (
	keyTerm          = "CurrentTerm"
	keyVoteTerm      = "LastVoteTerm"
	keyVoteCandidate = "LastVoteCand"
)

// storedTerm returns the stored term, or zero if there is none. Raft's stores for tests have an
// error for that.
func storedTerm(s raft.StableStore) (uint64, error) {
	term, err := s.GetUint64([]byte(keyTerm))
	if err != nil && err.Error() == "not found" {
		return 0, nil
	}
	return term, err
}

// terms is raft's store for the term and the vote. It reports a new term before it stores it.
type terms struct {
	raft.StableStore
	onTerm func(uint64) error
	fail   func(error) error
	begun  atomic.Bool   // raft has stored its term at the start
	known  atomic.Uint64 // the stored term

	mu           sync.Mutex
	reportedTerm uint64 // the highest reported term; at first the one that was stored at the start
}

func (t *terms) SetUint64(key []byte, value uint64) error {
	first := string(key) == keyTerm && !t.begun.Swap(true) // this call comes from Start
	if string(key) == keyTerm && !first && value <= t.known.Load() {
		return nil // a candidate that follows a leader stores its term again, and entries would wait
	}
	err := t.set(key, value)
	if string(key) != keyTerm {
		return err
	}
	if err == nil {
		t.known.Store(value)
		return nil
	}
	t.fail(fmt.Errorf("store term %d: %w", value, err))
	if !first {
		// Raft would panic if its term cannot be stored. Instead, its goroutine ends here,
		// and the process can still stop normally.
		runtime.Goexit()
	}
	return err
}

func (t *terms) set(key []byte, value uint64) error {
	if name := string(key); name == keyTerm || name == keyVoteTerm {
		if err := t.reportTerm(value); err != nil {
			return err
		}
	}
	return t.StableStore.SetUint64(key, value)
}

// maxTermsAhead is how far another server's term may be ahead of ours. That is enough for twelve
// days with an election each second. Raft accepts every higher term, and after one close to the
// largest number there would be no next term.
const maxTermsAhead = 1 << 20

// maxTerm is the limit for a new server, which knows no term yet.
const maxTerm = 1 << 62

// checkPlausible returns an error for a term that no real network can have reached.
func (t *terms) checkPlausible(term uint64) error {
	known := t.known.Load()
	if term <= known+maxTermsAhead || known == 0 && term <= maxTerm {
		return nil
	}
	return fmt.Errorf("term %d is too far ahead of this server's, %d", term, known)
}

func (t *terms) reportTerm(term uint64) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if term <= t.reportedTerm || t.onTerm == nil {
		return nil
	}
	if err := t.onTerm(term); err != nil {
		return fmt.Errorf("term %d is not anchored: %w", term, err)
	}
	t.reportedTerm = term
	return nil
}
