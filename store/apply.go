package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listinghint"
	"github.com/risknet/risknet/store/envelope"
	"github.com/risknet/risknet/store/ledger"
)

// Kind is the kind of a log entry.
type Kind uint8

// The kinds of entry.
const (
	Command       Kind = 1
	Configuration Kind = 2 // a Raft configuration; stored unchanged and returned in Position
	Other         Kind = 3 // only advances the log position
)

// Entry is one entry of the log.
type Entry struct {
	Index, Term uint64
	Kind        Kind
	Data        []byte
}

// uncompressedBytes returns the size of the entry's data, or of the command in its envelope.
func (e *Entry) uncompressedBytes() int {
	entry, err := risk.DecodeEntry(e.Data)
	if err != nil {
		return len(e.Data)
	}
	return max(len(e.Data), envelope.ContentBytes(entry.Signed))
}

// Applied is the result of applying an entry.
type Applied struct {
	Result  risk.Result
	Leaf    uint64    // the command's ledger leaf; for a repeated command, the original leaf
	Head    risk.Head // ledger head after the entry
	At      int64     // the leader's time stamp
	Skipped bool      // the entry had already been applied
	Err     error     // the store has failed; nothing was applied
}

// Key is a token and its kind.
type Key struct {
	Kind  risk.Kind
	Token risk.Token
}

// TokenChange identifies a token (a hashed identifier) whose listings have changed. The index
// entries of each token have a checksum, and Delta is the change in that checksum; see linkSum.
type TokenChange struct {
	Key
	Delta uint16
}

// TransactionChanges describes the changes of one transaction.
type TransactionChanges struct {
	Version uint64 // state version after the transaction
	Head    risk.Head
	Time    int64 // the network's time

	Protocol uint32 // the protocol in force; zero unless the network's record has changed

	Linked   []TokenChange // tokens with a new or changed listing
	Unlinked []TokenChange // tokens that have lost a listing; they may still have others

	Hints []listinghint.Change // Hints[i] belongs to Linked[i]; for this module's use

	ScopesChanged, EpochsChanged, RulesChanged, NodesChanged, RevocationsChanged, InstitutionsChanged, PolicyChanged, ProtectionsChanged bool
	PermitsChanged                                                                                                                       bool // also set if products or institution codes changed

	ReputationsChanged bool
	SuspensionsChanged bool // a listing has changed that is or was suspended
}

// Apply applies entries in order, and returns a result for each. It skips entries that were already
// applied. If an entry fails, the earlier entries remain applied, the store stops applying entries,
// and [Store.Err] returns the error. Apply blocks until [Store.WaitForChecksums] returns.
func (s *Store) Apply(entries []Entry) []Applied {
	results := make([]Applied, len(entries))
	if err := s.WaitForChecksums(context.Background()); err != nil {
		s.opts.Logger.Error("the store has failed and cannot apply further entries", "error", s.fail(err))
	}
	cores.BeginWork()
	defer cores.EndWork()
	s.opts.compactionGate.BeginBatch()
	defer s.opts.compactionGate.EndBatch()
	for from := 0; from < len(entries); {
		if err := s.Err(); err != nil {
			for i := from; i < len(entries); i++ {
				results[i] = Applied{Head: s.Head(), Err: err}
			}
			return results
		}
		done, err := s.applyBatch(entries[from:], results[from:])
		if err != nil {
			s.opts.Logger.Error("the store has failed and cannot apply further entries", "error", s.fail(err))
		}
		from += done
	}
	return results
}

// applyBatch applies as many entries as fit into one transaction, commits them, and returns their
// number. If an entry fails, the transaction is discarded, and the entries before it are applied
// again in a new one.
func (s *Store) applyBatch(entries []Entry, results []Applied) (done int, err error) {
	defer s.committed.Load().gen.recoverBadgerPanic(&err)
	c := s.begin()
	defer c.end()
	n := 0
	for n < len(entries) && (n == 0 || c.hasRoom(entries[n].uncompressedBytes())) {
		if err := c.apply(&entries[n], &results[n]); err != nil {
			err = fmt.Errorf("entry %d: %w", entries[n].Index, err)
			if n == 0 {
				return 0, err
			}
			done, retryErr := s.applyBatch(entries[:n], results)
			return done, errors.Join(err, retryErr)
		}
		n++
	}
	if err := c.commit(); err != nil {
		return 0, err
	}
	return n, nil
}

// maxBytesPerCommand and maxWritesPerCommand are upper bounds on the bytes and keys that one command
// writes. maxBytesPerCommand excludes the size of the command itself.
const (
	maxBytesPerCommand  = 7 << 18
	maxWritesPerCommand = 16_128
)

// hasRoom reports whether a command of the given size in bytes still fits into the transaction. It
// allows only 80% of badger's maximum transaction size.
func (c *stateTxn) hasRoom(command int) bool {
	db := c.meta.gen.db
	return c.bytes+maxBytesPerCommand+int64(command) < db.MaxBatchSize()*8/10 && c.writes+maxWritesPerCommand < db.MaxBatchCount()*8/10
}

func (c *stateTxn) apply(e *Entry, out *Applied) error {
	*out = Applied{Head: c.meta.head}
	if e.Index <= c.meta.position.Index {
		out.Skipped = true
		return nil
	}
	c.meta.position.Index, c.meta.position.Term = e.Index, e.Term
	switch e.Kind {
	case Configuration:
		c.meta.position.Configuration, c.meta.position.ConfigurationIndex = bytes.Clone(e.Data), e.Index
	case Command:
		return c.command(e, out)
	}
	return nil
}

// command applies a command, and appends its leaf to the ledger. An entry that cannot be decoded
// has no effect. Such an entry cannot come from a newer protocol, because this program would
// already have stopped at the command that raised the protocol version.
func (c *stateTxn) command(e *Entry, out *Applied) error {
	entry, err := risk.DecodeEntry(e.Data)
	if err != nil {
		refusal, _ := errors.AsType[*risk.Error](err)
		out.Result.Refusal = refusal
		return nil
	}
	if err := c.unwrapCommand(entry); err != nil {
		return err
	}
	clear(c.requiredRecords)
	out.At = entry.At
	c.meta.latestTimestamp = max(c.meta.latestTimestamp, entry.At)
	leaf := c.meta.edge.Size()
	if out.Result, err = risk.Step(c, entry, leaf, nil); err != nil {
		return err
	}
	if err := c.store.checkFounding(&out.Result); err != nil {
		return err
	}
	if first := out.Result.First; first != nil {
		out.Leaf = first.Leaf
	}
	if reset, ok := timeAfterReset(&out.Result); ok {
		c.meta.latestTimestamp = reset // the time stamps before the reset were wrong
	}
	if !out.Result.Leaf {
		return nil
	}
	out.Leaf = leaf
	if err := c.appendLeaf(entry, &out.Result); err != nil {
		return err
	}
	out.Head = c.meta.head
	return nil
}

// unwrapCommand replaces an envelope with its command. Under a protocol without envelopes it does
// nothing, so that the entry is refused here as it is by older programs.
func (c *stateTxn) unwrapCommand(entry *risk.Entry) error {
	if envelope.ContentBytes(entry.Signed) == 0 {
		return nil
	}
	net, err := risk.LoadNetwork(c)
	if err != nil {
		return err
	}
	if net != nil && net.Protocol >= envelope.FirstProtocol {
		entry.Signed = envelope.Unwrap(entry.Signed)
	}
	return nil
}

// timeAfterReset returns the new network time if the command was a successful ResetTime.
func timeAfterReset(res *risk.Result) (int64, bool) {
	if !res.Leaf || res.Refusal != nil {
		return 0, false
	}
	p, ok := res.Command.Params.(*risk.ResetTime)
	if !ok {
		return 0, false
	}
	return p.Time, true
}

// encodeAppliedLeaf returns the leaf of the command that was just applied.
func (c *stateTxn) encodeAppliedLeaf(entry *risk.Entry, res *risk.Result) []byte {
	l := risk.Leaf{Header: entry.Signed.Header, Signatures: entry.Signed.Signatures, At: entry.At,
		Proposer: entry.Proposer, Outcomes: res.Outcomes, State: c.meta.lanes.Digest()}
	if res.Refusal != nil {
		l.Refusal = res.Refusal.Kind
	}
	return l.Encode()
}

// appendLeaf appends the leaf of a command to the ledger.
func (c *stateTxn) appendLeaf(entry *risk.Entry, res *risk.Result) error {
	size := c.meta.edge.Size()
	encoded := c.encodeAppliedLeaf(entry, res)
	if c.store.opts.StateOnly {
		c.meta.edge.Append(nil, ledger.LeafHash(encoded))
		c.meta.setHead()
		c.meta.initialFirstLeaf = c.meta.head.Size
		return nil
	}
	if err := c.set(numberedKey(prefixLeaf, size), encoded); err != nil {
		return err
	}
	at := ledger.StoredCount(size)
	for i, h := range c.meta.edge.Append(nil, ledger.LeafHash(encoded)) {
		if err := c.set(numberedKey(prefixHash, uint64(at)+uint64(i)), append([]byte(nil), h[:]...)); err != nil {
			return err
		}
	}
	c.meta.setHead()
	return nil
}

// commit commits the transaction, and then reports its changes by calling [Options.OnCut]. The
// position is written in the same transaction as the data. So after a crash, either both are on
// disk or neither is.
func (c *stateTxn) commit() error {
	s, m := c.store, c.meta
	if m.position.Index == s.committed.Load().position.Index {
		return nil // all entries were skipped
	}
	clock, err := risk.LoadClock(&reader{meta: m})
	if err != nil {
		return err
	}
	protocol := uint32(0)
	if c.changed[risk.TableNetwork] {
		net, err := risk.LoadNetwork(&reader{meta: m})
		if err != nil {
			return err
		}
		m.format, protocol = formatOf(net.Protocol), net.Protocol
	}
	encoded, err := m.encode()
	if err != nil {
		return err
	}
	if err := errors.Join(c.flushPendingListing(), c.writeDueGroups(), c.packLeaves(), c.writeMeta(encoded)); err != nil {
		return err
	}
	if err := m.gen.audit.verify(); err != nil {
		return err // the commands may have missed records, so their results must not be stored
	}
	hints := c.changedHints(clock.Time)
	// If we crash here, nothing was changed, and raft delivers the entries again.
	fault.Point("store: before commit")
	if err := c.txn.CommitAt(m.version(), nil); err != nil {
		return fmt.Errorf("commit: %w", err)
	}
	// If we crash here, raft delivers the entries again, and Apply skips them. If the machine has
	// lost data that was not synced, they are applied again.
	fault.Point("store: after commit")
	s.earliestDueTimes, s.inForceChanges = c.earliestDueTimes, c.pendingInForceChanges
	s.publish(m, c.pendingInForceChanges)
	m.gen.recordVersion(m.version(), c.writes)
	linked, unlinked := c.changedTokens()
	s.opts.OnCut(TransactionChanges{
		Version: m.version(), Head: m.head, Time: clock.Time, Protocol: protocol, Linked: linked, Unlinked: unlinked, Hints: hints,
		ScopesChanged: c.changed[risk.TableScopes], EpochsChanged: c.changed[risk.TableEpochs],
		RulesChanged: c.changed[risk.TableRulesHead] || c.changed[risk.TableRulesActivation] || c.changed[risk.TableStagedRules], NodesChanged: c.changed[risk.TableNodes],
		RevocationsChanged: c.changed[risk.TableRevocations], InstitutionsChanged: c.changed[risk.TableInstitutions],
		PolicyChanged:      c.changed[risk.TablePolicy] || c.changed[risk.TableNetwork], // the protocol determines the built-in policy
		ReputationsChanged: c.changed[risk.TableReputations],
		SuspensionsChanged: c.hasChangedSuspension,
		ProtectionsChanged: c.changed[risk.TableProtections],
		PermitsChanged:     c.changed[risk.TablePermits] || c.changed[risk.TableProducts] || c.changed[risk.TableInstitutionCodes],
	})
	return nil
}

// writeMeta writes the encoded metadata, and replaces the marker that identifies the latest
// transaction; see checkNoLostTxn.
func (c *stateTxn) writeMeta(encoded []byte) error {
	if err := c.set([]byte(keyMeta), encoded); err != nil {
		return err
	}
	if err := c.delete(numberedKey(prefixLastTxn, c.store.committed.Load().version())); err != nil {
		return err
	}
	return c.set(numberedKey(prefixLastTxn, c.meta.version()), nil)
}

// Verify verifies a command before a node proposes it, so that an invalid command is refused early;
// see [risk.Verify].
func (s *Store) Verify(signed *risk.Signed, at int64) (command *risk.Command, err error) {
	err = s.queryNewest(func(m *meta, txn *badger.Txn) error {
		command, err = risk.Verify(&reader{meta: m, txn: txn}, signed, at)
		return err
	})
	return command, err
}

// LookupOutcome returns a command's recorded outcome and the current ledger head; see
// [risk.LookupOutcome].
func (s *Store) LookupOutcome(id risk.Hash, notAfter int64) (found *risk.CommandOutcome, head risk.Head, err error) {
	err = s.queryNewest(func(m *meta, txn *badger.Txn) error {
		head = m.head
		found, err = risk.LookupOutcome(&reader{meta: m, txn: txn}, id, notAfter)
		return err
	})
	return found, head, err
}
