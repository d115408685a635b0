package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/risk"
)

// checkNodeRecords calls accept with the node records of a state.
func (m *meta) checkNodeRecords(accept func(nodes []*risk.NodeRecord) error) error {
	nodes, err := m.nodes()
	if err != nil {
		return err
	}
	return accept(nodes)
}

// removeOldState removes a replaced state once all its queries have ended. It runs in the
// background, because queries may be slow.
func (s *Store) removeOldState(old *generation) {
	err := old.close()
	// If we crash here, the next start removes the old state.
	fault.Point("store: restore before the old state is removed")
	if err := errors.Join(err, os.RemoveAll(old.dir)); err != nil {
		s.opts.Logger.Warn("failed to remove the old state after installing an image; it will be removed at the next start", "dir", old.dir, "error", err)
	}
}

// prepareNextStateName returns the directory name for the next state, and removes any existing
// directory with that name.
func (s *Store) prepareNextStateName() (string, error) {
	name, err := stateNameAfter(filepath.Base(s.committed.Load().gen.dir))
	if err != nil {
		return "", err
	}
	return name, os.RemoveAll(filepath.Join(s.dir, name))
}

func stateNameAfter(name string) (string, error) {
	n, err := strconv.Atoi(strings.TrimPrefix(name, "state-"))
	if err != nil {
		return "", fmt.Errorf("%s: %q is not of the form state-N", currentFile, name)
	}
	return fmt.Sprintf("state-%d", n+1), nil
}

// receive builds a state from an image, in a new directory. openReceived verifies it.
func (s *Store) receive(dir string, image io.Reader) (*imageHead, error) {
	r := newImageReader(image)
	head, err := r.readHeader()
	if err == nil {
		err = head.checkPosition(nil)
	}
	if err != nil {
		return nil, err
	}
	if !s.opts.Network.IsZero() && head.network != s.opts.Network && len(head.leaf) > 0 {
		return nil, badImage("it belongs to network %s, not %s", head.network, s.opts.Network)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return head, load(dir, badgerOptions(dir, s.opts.MemTableBytes, s.opts.Logger), r, head)
}

// checkPosition returns an error if the image is not at the wanted position. If want is nil, any
// nonzero position is accepted.
func (h *imageHead) checkPosition(want *Position) error {
	at := h.meta.position
	if at.Index == 0 {
		return badImage("it contains no log entries")
	}
	if want != nil && (at.Index != want.Index || at.Term != want.Term || !bytes.Equal(at.Configuration, want.Configuration)) {
		return badImage("its position (index %d, term %d) or its configuration differs from what the sender announced", at.Index, at.Term)
	}
	return nil
}

// openReceived opens, verifies and syncs a state built by receive.
func (s *Store) openReceived(dir string, early *earlyScan) (m *meta, err error) {
	gen, err := openGeneration(dir, s.opts)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, gen.close())
		}
	}()
	defer gen.recoverBadgerPanic(&err)
	if m, err = loadMeta(gen); err != nil {
		return nil, err
	}
	if err := s.checkNetwork(m); err != nil { // check this first: a newer release may have written the state
		return nil, err
	}
	if err := verify(m, early); err != nil {
		return nil, err
	}
	// If we crash here, the next start removes the new directory.
	fault.Point("store: restore built")
	return m, gen.sync(m.position)
}

// verify checks the links (index entries) and bodies of the new state, because the digest does not
// cover them. A missing link would let a listed subject pass a check. early may be nil.
func verify(m *meta, early *earlyScan) error {
	txn := m.gen.db.NewTransactionAt(m.version(), false)
	defer txn.Discard()
	if err := errors.Join(verifyListings(m, txn, early), verifyRuleSets(txn), verifyProtections(txn), verifyTextRecords(txn), verifyEarlierVersions(txn)); err != nil {
		return fmt.Errorf("%w: %w", ErrDamagedImage, err)
	}
	return nil
}

// verifyListings reads the links, and then verifies the listings in parallel, one range per
// processor. If early is not nil, most listings were verified on arrival, and only the rest are
// read.
func verifyListings(m *meta, txn *badger.Txn, early *earlyScan) error {
	if early != nil {
		return early.finish(m, txn)
	}
	scan, err := scanListings(context.Background(), m, txn)
	if err != nil {
		return err
	}
	defer scan.close()
	parts := make([]listingRangeVerifier, cores.Count())
	var group errgroup.Group
	for i := range parts {
		p := &parts[i]
		p.from, p.to = m.head.Size*uint64(i)/uint64(len(parts)), m.head.Size*uint64(i+1)/uint64(len(parts))
		p.scan = *scan
		p.scan.keyedHasher, p.scan.element = scan.keyedHasher.Clone(), nil
		group.Go(func() error { return p.verifyRange(m) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	n := uint64(0)
	for i := range parts {
		n += parts[i].count
		scan.expectedLinks.Join(&parts[i].scan.expectedLinks)
	}
	if n != m.listings {
		return damageErrorf("%d of %d listings can be read", n, m.listings)
	}
	return scan.compareSums()
}

// listingRangeVerifier verifies the listings in a range of leaves.
type listingRangeVerifier struct {
	from, to uint64 // leaves
	scan     listingScan
	count    uint64
}

func (p *listingRangeVerifier) verifyRange(m *meta) (err error) {
	defer m.gen.recoverBadgerPanic(&err)
	txn := m.gen.db.NewTransactionAt(m.version(), false)
	defer txn.Discard()
	first := risk.ListingID{Leaf: p.from}
	p.scan.txn, p.scan.bodies = txn, cursorAt(txn, bodyKey(first))
	defer p.scan.close()
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{risk.TableListings}})
	defer it.Close()
	for it.Seek(risk.ListingRecordKey(first)); it.Valid(); it.Next() {
		item := it.Item()
		id := risk.ParseListingRecordKey(item.Key())
		if id.Leaf >= p.to {
			return nil
		}
		p.count++
		if err := item.Value(func(raw []byte) error { return p.scan.verifyNext(id, item.Version(), raw) }); err != nil {
			return err
		}
	}
	return nil
}

func verifyRuleSets(txn *badger.Txn) error {
	return walk(txn, []byte{risk.TableRuleSets}, func(item *badger.Item) error {
		return item.Value(func(raw []byte) error {
			set, err := risk.ReadRuleSet(item.Key(), raw)
			if err != nil {
				return fmt.Errorf("invalid rule set: %w", err)
			}
			return verifyBody(txn, risk.ItemID{Leaf: set.Leaf}, set.Commitment)
		})
	})
}

func verifyProtections(txn *badger.Txn) error {
	return walk(txn, []byte{risk.TableProtections}, func(item *badger.Item) error {
		return item.Value(func(raw []byte) error {
			p, err := risk.ReadProtection(item.Key(), raw)
			if err != nil {
				return fmt.Errorf("invalid protection: %w", err)
			}
			return verifyBody(txn, p.ID, p.Commitment)
		})
	})
}

func verifyBody(txn *badger.Txn, id risk.ItemID, commitment risk.Hash) error {
	body, err := readBody(txn, id)
	if err != nil {
		return fmt.Errorf("body %s: %w", id, err)
	}
	return checkCommitment(&body, id, commitment)
}

func checkCommitment(body *risk.Body, id risk.ItemID, commitment risk.Hash) error {
	if body.Erased() || body.Commit() != commitment {
		return bodyMismatchError(id)
	}
	return nil
}

func bodyMismatchError(id risk.ItemID) error {
	return fmt.Errorf("body %s is missing or does not match its recorded hash", id)
}

// ReplaceState replaces the state in dir with the state that [ReadArchive] created in source.
// Neither state may be open. After a crash, dir contains either the complete old state or the
// complete new state.
func ReplaceState(dir, source string) error {
	s, sourceStore := &Store{dir: dir}, &Store{dir: source}
	oldName, err := s.currentStateName()
	if err != nil {
		return err
	}
	sourceName, err := sourceStore.currentStateName()
	if err != nil {
		return err
	}
	newName, err := stateNameAfter(oldName)
	if err != nil {
		return err
	}
	newPath := filepath.Join(dir, newName)
	if err := os.RemoveAll(newPath); err != nil { // left over from an attempt that crashed
		return err
	}
	if err := os.Rename(filepath.Join(source, sourceName), newPath); err != nil {
		return fmt.Errorf("replace the state: %w", err)
	}
	// If we crash here, the next start removes the new state.
	fault.Point("store: restore before CURRENT")
	if err := errors.Join(durable.SyncDir(dir), s.setCurrent(newName)); err != nil {
		return fmt.Errorf("replace the state: %w", err)
	}
	// If we crash here, the next start removes the old state.
	fault.Point("store: restore after CURRENT")
	return s.removeAllStatesExcept(newName)
}
