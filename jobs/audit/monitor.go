package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// Monitor watches a network on behalf of one institution. It verifies that:
//   - the ledger only grows, and follows the rules
//   - all nodes serve the same ledger
//   - ledger entries (leaves) are not backdated
//   - every command that a leader promised to append for this institution is in the ledger
//   - nobody else submits commands in this institution's name
//
// The first Poll builds a replica of the ledger, so it takes as long as a full verification.
type Monitor struct {
	Log     *Log
	Network risk.Hash
	Dir     string // for the replica; see Options
	// Keep is the directory in which the monitor saves its state between runs. Protect it as
	// carefully as the client profile. If Keep is "", nothing is saved.
	Keep  string
	Nodes Nodes
	Now   func() time.Time

	// Reporter is the institution's reporting id, and Outbox returns the commands that it has sent.
	// Both are needed to check promises and to detect commands forged in the institution's name.
	Reporter risk.ID
	Outbox   func() (map[risk.Hash]*client.Sent, error)
	// KeyNames holds optional names of signing keys, for alarms.
	KeyNames map[risk.ID]string

	replica         *Replica
	savedSize       uint64            // number of leaves covered by the saved state
	lastCheckpoint  *SignedCheckpoint // largest checkpoint from Log that matches the replica
	chain           trustChain
	cosignatures    cosignatureLog
	ownCommands     map[risk.Hash]uint64 // leaf index of each command by Reporter
	checkedCommands map[risk.Hash]bool   // commands that need not be checked again
	reportedAlarms  map[string]bool
	alarms          []Alarm
	unchecked       []UncheckedNode
}

// UncheckedNode is a node whose ledger the monitor could not compare with its own copy.
type UncheckedNode struct {
	Name        string
	Institution string // the institution that runs the node
	Err         error  // why the comparison failed
}

// Nodes connects to the other nodes of the network.
type Nodes interface {
	// Ledger returns a Log for node n. key verifies the node's signatures.
	Ledger(n *risk.NodeRecord, key ledger.Verifier) *Log
	// Absent asks a node to confirm that a promised command is not in the ledger. It returns a
	// signed note, or "" if the command is in the ledger after all.
	Absent(ctx context.Context, n *risk.NodeRecord, promise string) (note string, err error)
}

// Alarm reports a violation of the rules. Evidence is empty unless a third party could verify the
// violation offline.
type Alarm struct {
	Text     string
	Accused  []string
	Evidence []byte
	Leaf     []byte // a leaf that is too large to embed in Evidence

	chinese string
}

func newAlarm(text i18n.Text, accused ...string) Alarm {
	return Alarm{Text: text.String(), Accused: accused, chinese: text.Chinese()}
}

// Chinese returns Text in Chinese.
func (a Alarm) Chinese() string { return a.chinese }

// textOf returns the text of an error in both languages, or only in English if it has no translation.
func textOf(err error) i18n.Text { return i18n.Pair(err.Error(), problem.ChineseAlone(err)) }

// Close saves the monitor's state if Keep is set. Otherwise it deletes the replica.
func (m *Monitor) Close() error {
	if m.replica == nil {
		return nil
	}
	return errors.Join(m.saveState(), m.replica.Close())
}

// Size returns how many leaves the monitor has read.
func (m *Monitor) Size() uint64 {
	if m.replica == nil {
		return 0
	}
	return m.replica.Head().Size
}

// Unchecked returns the nodes that were left out when [Monitor.Poll] last compared the nodes.
func (m *Monitor) Unchecked() []UncheckedNode { return m.unchecked }

// Poll runs all checks once and returns the new alarms. On error, some checks may have been
// skipped, but the returned alarms are still valid. If another node is down, that is neither an alarm
// nor an error; see [Monitor.Unchecked].
func (m *Monitor) Poll(ctx context.Context) ([]Alarm, error) {
	m.alarms = nil
	err := m.poll(ctx)
	return m.alarms, err
}

func (m *Monitor) poll(ctx context.Context) error {
	if err := m.ensureReplica(); err != nil {
		return err
	}
	if err := m.followOwnNode(ctx); err != nil {
		return err
	}
	nodes, err := m.replica.store.Nodes()
	if err != nil {
		return err
	}
	var faults []error
	var unchecked []UncheckedNode
	for _, n := range nodes { // continue even if one node fails
		isFault, err := m.compareWithTimeout(ctx, n)
		if err != nil {
			unchecked = append(unchecked, UncheckedNode{n.Name, n.Institution, err})
		}
		if isFault {
			faults = append(faults, fmt.Errorf("%s: %w", n.Name, err))
		}
	}
	if ctx.Err() == nil { // an interrupted poll says nothing about the nodes
		m.unchecked = unchecked
	}
	return errors.Join(append(faults, m.checkOutbox(ctx, nodes))...)
}

// compareTimeout is the time limit for the comparison with one node.
const compareTimeout = time.Minute

func (m *Monitor) compareWithTimeout(ctx context.Context, n *risk.NodeRecord) (isFault bool, err error) {
	limited, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	isFault, err = m.compareWithNode(limited, n)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		err = &unreachableError{address: n.HTTP, err: limited.Err()}
	}
	return isFault, err
}

func (m *Monitor) ensureReplica() (err error) {
	if m.replica != nil {
		return nil
	}
	if m.Now == nil {
		m.Now = wallclock.Now
	}
	m.ownCommands, m.checkedCommands, m.reportedAlarms = map[risk.Hash]uint64{}, map[risk.Hash]bool{}, map[string]bool{}
	o := Options{Network: m.Network, Dir: m.Dir, Visit: m.recordLeaf}
	if m.Keep != "" {
		o.Keep, o.Ledger = filepath.Join(m.Keep, monitorDirName), true
	}
	replica, err := NewReplica(m.Log, o)
	if err != nil {
		return err
	}
	if m.replica = replica; m.Keep != "" {
		if err = m.restoreState(); err != nil {
			m.replica = nil
			return errors.Join(err, replica.Close())
		}
	}
	return nil
}

// raiseAlarm records an alarm, unless one with the same text was already reported.
func (m *Monitor) raiseAlarm(a Alarm) {
	if !m.reportedAlarms[a.Text] {
		m.reportedAlarms[a.Text] = true
		m.alarms = append(m.alarms, a)
	}
}

// accuse raises an alarm with evidence. It first completes the evidence and verifies it as a third
// party would. If either step fails, the alarm is raised without evidence.
func (m *Monitor) accuse(text i18n.Text, e *Evidence, leaf []byte) {
	var data []byte
	err := m.chain.completeEvidence(e, m.Network, leaf)
	if err == nil {
		data, err = e.Encode()
	}
	if err == nil {
		var finding *Finding
		if finding, err = VerifyEvidence(data, m.Network, leaf); err == nil {
			m.raiseAlarm(Alarm{Text: finding.Text, Accused: finding.Accused, Evidence: data, Leaf: leaf, chinese: finding.chinese})
			return
		}
	}
	m.raiseAlarm(newAlarm(i18n.Textf("%s (no evidence: %v)", text, textOf(err))))
}

// followOwnNode reads the new leaves from our own node.
func (m *Monitor) followOwnNode(ctx context.Context) error {
	signed, err := m.Log.Checkpoint(ctx)
	if err != nil {
		return err
	}
	if m.Size() > 0 {
		if differ, err := m.detectContradiction(ctx, m.Log, signed); differ || err != nil {
			return err
		}
	}
	if signed.Size > m.Size() {
		err := m.replica.extendToSigned(ctx, signed, signed.Size)
		_, isBadLeaf := errors.AsType[*BadLeaf](err)
		_, isBadTile := errors.AsType[*BadTile](err)
		if isBadLeaf || isBadTile {
			m.raiseAlarm(newAlarm(textOf(err)))
		}
		if err != nil {
			return err
		}
		m.reportBackdatedLeaf(signed)
	}
	// A node may revert to a smaller checkpoint. Keep the larger one, because evidence needs a
	// checkpoint that covers all leaves read so far.
	if m.lastCheckpoint == nil || signed.Size >= m.lastCheckpoint.Size {
		m.lastCheckpoint = signed
	}
	m.cosignatures.recordCheckpoint(m.replica, signed)
	if m.Size() >= m.savedSize+saveInterval {
		return m.saveState()
	}
	return nil
}

// compareWithNode compares another node's checkpoint with our replica. An error means that the node
// was not compared. isFault reports whether that error also fails the poll.
func (m *Monitor) compareWithNode(ctx context.Context, n *risk.NodeRecord) (isFault bool, err error) {
	key, err := ledger.NewVerifier(m.Log.origin, n.LogKey.Bytes[:])
	if err != nil {
		return true, err
	}
	if _, _, err := ledger.OpenCheckpoint(m.lastCheckpoint.Note, m.Log.origin, key); err == nil {
		// n signed our checkpoint, so it is our own node. Comparing key hashes would not be enough,
		// because a key hash can be forged.
		return false, nil
	}
	log := m.Nodes.Ledger(n, key)
	defer log.Close()
	signed, err := log.Checkpoint(ctx)
	if err != nil {
		if _, notSigning := errors.AsType[*notSigningError](err); notSigning {
			m.raiseAlarm(newAlarm(i18n.Textf("%s has stopped signing: %v", n.Name, err), n.Name))
		}
		return ctx.Err() != nil, cmp.Or(ctx.Err(), err) // a node that is down or slow is not accused
	}
	_, err = m.detectContradiction(ctx, log, signed)
	return err != nil, err
}

// detectContradiction reports whether a checkpoint contradicts the leaves that we have read. If so, it
// records an alarm.
func (m *Monitor) detectContradiction(ctx context.Context, log *Log, signed *SignedCheckpoint) (bool, error) {
	size := min(signed.Size, m.Size())
	if size == 0 {
		return false, nil
	}
	theirs := log.Hashes(ctx, signed.Checkpoint)
	same, err := m.sameRoot(ctx, size, signed, theirs)
	if err != nil || same {
		return false, err
	}
	text := i18n.Textf("the first %d leaves at %s differ from those read earlier from %s", size, log.address, m.Log.address)
	if m.lastCheckpoint == nil {
		m.raiseAlarm(newAlarm(i18n.Textf("%s (no evidence: no signed checkpoint covers the leaves read earlier)", text)))
		return true, nil
	}
	e, err := &Evidence{Kind: TwoRoots, Heads: []string{string(m.lastCheckpoint.Note), string(signed.Note)}}, error(nil)
	if signed.Size != m.lastCheckpoint.Size {
		e, err = m.proveDivergence(ctx, size, signed, theirs)
	}
	if err == nil && len(m.chain.keys) == 0 {
		err = m.readChain(ctx, m.lastCheckpoint, e)
	}
	if err != nil {
		m.raiseAlarm(newAlarm(i18n.Textf("%s (no evidence: %v)", text, textOf(err))))
		return true, nil
	}
	m.accuse(text, e, nil)
	return true, nil
}

func (m *Monitor) sameRoot(ctx context.Context, size uint64, signed *SignedCheckpoint, theirs ledger.HashReader) (bool, error) {
	ours, err := ledger.RootAt(size, m.replica.hashReader(ctx))
	if err != nil {
		return false, err
	}
	if size == signed.Size {
		return ours == signed.Root, nil
	}
	root, err := ledger.RootAt(size, theirs)
	return ours == root, err
}

// proveDivergence finds the first leaf that differs between the two trees, and returns evidence with
// an inclusion proof from each tree.
func (m *Monitor) proveDivergence(ctx context.Context, size uint64, signed *SignedCheckpoint, theirs ledger.HashReader) (*Evidence, error) {
	ours := m.replica.hashReader(ctx)
	sameSize, differentSize := uint64(0), size // tree sizes at which the roots match and differ
	for differentSize-sameSize > 1 {
		middle := sameSize + (differentSize-sameSize)/2
		equal, err := m.sameRoot(ctx, middle, signed, theirs)
		if err != nil {
			return nil, err
		}
		if equal {
			sameSize = middle
		} else {
			differentSize = middle
		}
	}
	e := &Evidence{Kind: TwoHistories, Heads: []string{string(m.lastCheckpoint.Note), string(signed.Note)}}
	for i, tree := range []struct {
		size uint64
		read ledger.HashReader
	}{{m.lastCheckpoint.Size, ours}, {signed.Size, theirs}} {
		leaf, err := proveHash(i, tree.size, sameSize, tree.read)
		if err != nil {
			return nil, err
		}
		e.Leaves = append(e.Leaves, leaf)
	}
	return e, nil
}

// checkOutbox compares the outbox with the ledger to detect forged commands and broken promises.
func (m *Monitor) checkOutbox(ctx context.Context, nodes []*risk.NodeRecord) error {
	if m.Outbox == nil {
		return nil
	}
	sent, err := m.Outbox()
	switch {
	case errors.Is(err, fs.ErrNotExist) && len(m.ownCommands) == 0:
		return nil // nothing was ever sent
	case errors.Is(err, fs.ErrNotExist):
		return problem.Errorf("outbox: %w, but the ledger has %d leaves in our name; specify the file in which this institution's programs record the commands they send", err, len(m.ownCommands))
	case err != nil:
		return err
	}
	m.checkAuthorship(sent)
	for id, command := range sent {
		if _, inLedger := m.ownCommands[id]; inLedger || m.checkedCommands[id] {
			continue
		}
		for _, promise := range command.Promises {
			if err := m.checkPromise(ctx, id, promise, nodes); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkAuthorship raises alarms for commands that are in our name but that we did not send.
func (m *Monitor) checkAuthorship(sent map[risk.Hash]*client.Sent) {
	var foreign []risk.Hash
	own := 0
	for id := range m.ownCommands {
		switch {
		case sent[id] != nil:
			own++
		case !m.checkedCommands[id]:
			m.checkedCommands[id] = true
			foreign = append(foreign, id)
		}
	}
	slices.SortFunc(foreign, func(a, b risk.Hash) int { return cmp.Compare(m.ownCommands[a], m.ownCommands[b]) })
	if own == 0 && len(foreign) > 1 {
		m.raiseAlarm(newAlarm(i18n.Textf("none of the %d leaves in our name is in the outbox (signed with %s): pass the correct file with --outbox, and add the outboxes of colleagues and other programs with --also-outbox. If the alarm persists, retire these keys",
			len(foreign), m.describeKeys(foreign...))))
		return
	}
	for _, id := range foreign {
		m.raiseAlarm(newAlarm(i18n.Textf("leaf %d is command %s in our name, and we did not send it according to the outbox (signed with %s): if a colleague or another program sent it, add their outbox with --also-outbox; otherwise retire the key",
			m.ownCommands[id], id, m.describeKeys(id))))
	}
}

// describeKeys lists our keys that signed the commands. It gives whole ids, as needed to retire a key.
func (m *Monitor) describeKeys(commands ...risk.Hash) (keys i18n.List) {
	isListed := map[risk.ID]bool{}
	for _, id := range commands {
		data, err := m.replica.store.Leaf(m.ownCommands[id])
		var command *risk.Command
		if err == nil {
			_, command, err = readLeaf(m.ownCommands[id], data)
		}
		if err != nil { // the alarm must be raised anyway
			return append(keys, i18n.Textf("a key that could not be read (%v)", textOf(err)))
		}
		for _, signer := range command.Signers {
			if signer.Reporter != m.Reporter || isListed[signer.Key] {
				continue
			}
			isListed[signer.Key] = true
			label := signer.Key.String()
			if name := m.KeyNames[signer.Key]; name != "" {
				label = name + " " + label
			}
			keys = append(keys, i18n.Textf("{monitor}key %s", label))
		}
	}
	return keys
}

// checkPromise asks the nodes about a promised command that we have not seen in the ledger.
func (m *Monitor) checkPromise(ctx context.Context, id risk.Hash, note string, nodes []*risk.NodeRecord) error {
	promise, leader := openPromise(note, m.Log.origin, m.chain.nodes())
	if leader == nil || risk.Hash(promise.Command) != id {
		m.raiseAlarm(newAlarm(i18n.Textf("the promise for command %s is not signed by a node of the network, or refers to a different command", id)))
		m.checkedCommands[id] = true
		return nil
	}
	if m.Now().UnixMilli() < promise.By+2*absenceTolerance.Milliseconds() {
		return nil
	}
	text := i18n.Textf("command %s was promised but is not in the ledger", id)
	absenceNotes, enough, err := m.collectAbsenceNotes(ctx, note, promise, leader, nodes)
	switch {
	case err != nil || len(absenceNotes) == 0:
		return err // we have not read the command's leaf yet, or no node answered
	case !enough: // others may answer next time
		m.raiseAlarm(newAlarm(i18n.Textf("%s (no evidence yet: the leader, or nodes of two other institutions, must confirm that the command is missing)", text)))
		return nil
	}
	m.checkedCommands[id] = true
	m.accuse(text, &Evidence{Kind: BrokenPromise, Promise: note, Absence: absenceNotes}, nil)
	return nil
}

// collectAbsenceNotes collects signed notes stating that a promised command is not in the ledger. One
// note is enough if it comes from the leader that made the promise. Otherwise, notes from two other
// institutions are required. Invalid notes are ignored, because they would invalidate the evidence.
func (m *Monitor) collectAbsenceNotes(ctx context.Context, note string, promise ledger.Promise, leader *risk.NodeRecord, nodes []*risk.NodeRecord) (absenceNotes []string, enough bool, err error) {
	var others []*risk.NodeRecord
	for _, n := range nodes {
		absence, err := m.Nodes.Absent(ctx, n, note)
		if ctx.Err() != nil {
			return nil, false, ctx.Err()
		}
		if err != nil || !provesAbsence(absence, promise, m.Log.origin, n) {
			continue
		}
		if n.Node == leader.Node {
			return []string{absence}, true, nil
		}
		if more := addInstitution(others, n, leader); len(more) > len(others) && len(others) < 2 {
			others, absenceNotes = more, append(absenceNotes, absence)
		}
	}
	return absenceNotes, len(others) >= 2, nil
}

// provesAbsence reports whether a note is valid evidence that the promise was broken.
func provesAbsence(note string, promise ledger.Promise, origin string, by *risk.NodeRecord) bool {
	key, err := ledger.NewVerifier(origin, by.LogKey.Bytes[:])
	if err != nil {
		return false
	}
	absence, err := ledger.OpenAbsence([]byte(note), key)
	return err == nil && absence.Promise == promise.Hash() && absence.Time >= promise.By+absenceTolerance.Milliseconds()
}

// openPromise decodes a promise, and returns the node that signed it, or nil if none did.
func openPromise(note, origin string, nodes []*risk.NodeRecord) (ledger.Promise, *risk.NodeRecord) {
	for _, n := range nodes {
		key, err := ledger.NewVerifier(origin, n.LogKey.Bytes[:])
		if err != nil {
			continue
		}
		if promise, err := ledger.OpenPromise([]byte(note), key); err == nil {
			return promise, n
		}
	}
	return ledger.Promise{}, nil
}
