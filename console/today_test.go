package console

import (
	"context"
	"crypto/ed25519"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/risk"
)

// memoryLedger is a ledger in memory, with a leaf for each second. It counts the leaves that were
// read.
type memoryLedger struct {
	leaves       [][]byte
	bodies       []risk.Body // returned for every leaf
	servedLeaves atomic.Uint64
	release      chan struct{} // until it is closed, only the newest leaves are returned
}

func (l *memoryLedger) Close() {}

func (l *memoryLedger) Bodies(context.Context, uint64) ([]risk.Body, error) { return l.bodies, nil }

func (l *memoryLedger) Checkpoint(context.Context) (*audit.Signed, error) {
	return &audit.Signed{Checkpoint: ledger.Checkpoint{Size: uint64(len(l.leaves))}}, nil
}

func (l *memoryLedger) Leaves(ctx context.Context, from, size uint64, visit func(uint64, [][]byte) error) error {
	if l.release != nil && size+bundleLeaves <= uint64(len(l.leaves)) {
		select {
		case <-l.release:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	l.servedLeaves.Add(size - from)
	return visit(from, l.leaves[from:size])
}

// grow adds leaves, each of which switches a rule or reports two identifiers in one case.
func (l *memoryLedger) grow(t *testing.T, begin int64, n int) {
	t.Helper()
	_, key, _ := ed25519.GenerateKey(nil)
	for range n {
		i := int64(len(l.leaves))
		command := &risk.Command{Author: risk.ID{1}, Time: begin, NotAfter: begin + 1000, Params: &risk.SwitchRule{Version: 1, Rule: "large", Millis: 1000}}
		leaf := &risk.Leaf{At: begin + 1000*i, Outcomes: []risk.Outcome{}}
		if i%2 == 1 {
			command.Params = &risk.Listings{}
			item := risk.Item{Op: risk.ItemPublish, Commitment: risk.Hash{1}, Kind: risk.KindMerchant, Code: 12, Level: 1, List: risk.ListBlack, Expiry: begin + 1e9, SourceDate: begin, Origin: risk.Origin{Kind: risk.OriginOwn}}
			command.Items = []risk.Item{item, {Op: risk.ItemAlso, Commitment: risk.Hash{2}, Kind: risk.KindPhone}}
			leaf.Outcomes = []risk.Outcome{{Status: risk.Created}, {Status: risk.Created}}
		}
		public := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
		command.Signers = []risk.Signer{{Reporter: command.Author, Key: public.ID(), Algorithm: risk.Ed25519}}
		var err error
		if leaf.Header, err = command.Encode(); err != nil {
			t.Fatal(err)
		}
		leaf.Signatures = [][]byte{make([]byte, 64)}
		l.leaves = append(l.leaves, leaf.Encode())
	}
}

func TestEachEntryOfLedgerIsCountedOnce(t *testing.T) {
	const begin = 1_790_000_000_000
	l := &memoryLedger{}
	l.grow(t, begin, 10_000)
	var day ledgerCounter
	run := func(f func()) { go f() }
	open := func() (leafReader, error) { return l, nil }
	since := int64(begin + 9_000*1000) // the last 1,000 leaves
	countNewLeaves := func() ledgerCounts {
		t.Helper()
		day.startReading(t.Context(), run, since, open)
		state := day.waitForCounts(since, time.Minute)
		if state.err != nil || !state.hasOldest || !state.hasNewest {
			t.Fatalf("%+v", state)
		}
		return state.ledgerCounts
	}
	counts := countNewLeaves()
	if counts.leaves != 1000 || counts.listings[listingKey{risk.ID{1}, 12}].Created != 1000 || len(counts.rules) != 500 || counts.rules[0].leaf != 9998 {
		t.Errorf("%d leaves, %d rules, %+v", counts.leaves, len(counts.rules), counts.listings)
	}
	if served := l.servedLeaves.Load(); served > 4000 {
		t.Errorf("%d leaves were read for 1,000", served)
	}
	l.servedLeaves.Store(0)
	l.grow(t, begin, 100)
	if counts = countNewLeaves(); counts.leaves != 1100 || l.servedLeaves.Load() != 100 {
		t.Errorf("%d leaves, %d were read for 100 new ones", counts.leaves, l.servedLeaves.Load())
	}
}

func TestCountsAreShownWhileLedgerIsRead(t *testing.T) {
	const begin = 1_790_000_000_000
	l := &memoryLedger{release: make(chan struct{})}
	l.grow(t, begin, 5000)
	var day ledgerCounter
	run, open := func(f func()) { go f() }, func() (leafReader, error) { return l, nil }
	day.startReading(t.Context(), run, begin, open)
	state := day.waitForCounts(begin, 50*time.Millisecond)
	for range 100 {
		if state.leaves > 0 {
			break
		}
		state = day.waitForCounts(begin, 50*time.Millisecond)
	}
	if state.err != nil || state.hasOldest || state.leaves == 0 || state.leaves == 5000 || state.newest != begin+4999*1000 {
		t.Errorf("%d leaves up to %d, back %v, %v", state.leaves, state.newest, state.hasOldest, state.err)
	}
	close(l.release)
	if state = day.waitForCounts(begin, time.Minute); state.err != nil || !state.hasOldest || !state.hasNewest || state.leaves != 5000 {
		t.Errorf("then %d leaves, back %v, new %v, %v", state.leaves, state.hasOldest, state.hasNewest, state.err)
	}
}

func TestUnreachableLedgerIsReadAgain(t *testing.T) {
	l := &memoryLedger{}
	l.grow(t, 1_790_000_000_000, 10)
	var day ledgerCounter
	isDown := true
	open := func() (leafReader, error) {
		if isDown {
			return nil, errors.New("out of reach")
		}
		return l, nil
	}
	run := func(f func()) { go f() }
	day.startReading(t.Context(), run, 1, open)
	if state := day.waitForCounts(1, time.Minute); state.err == nil || state.hasOldest {
		t.Errorf("%+v", state)
	}
	isDown = false
	day.startReading(t.Context(), run, 1, open)
	if state := day.waitForCounts(1, time.Minute); state.err != nil || !state.hasOldest || state.leaves != 10 {
		t.Errorf("%+v", state)
	}
}

// UseLeaves makes the page of today read a ledger in memory.
func (c *Console) UseLeaves(leaves ...[]byte) {
	c.newLeafReader = func() (leafReader, error) { return &memoryLedger{leaves: leaves}, nil }
}

// BlockLedger makes the console wait for the ledger until the returned function is called.
func (c *Console) BlockLedger() (release func()) {
	held := make(chan struct{})
	c.newLeafReader = func() (leafReader, error) {
		<-held
		return &memoryLedger{}, nil
	}
	return func() { close(held) }
}
