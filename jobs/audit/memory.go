package audit

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// monitorDirName is the [Monitor]'s subdirectory of the audit directory. monitorStateFile is a file
// in that subdirectory, containing a checksum and the [savedState].
const monitorDirName, monitorStateFile = "monitor", "memory"

// saveInterval is the number of ledger entries (leaves) between two saves. After a crash, the
// monitor rereads at most this many leaves from its own disk.
const saveInterval = 1 << 17

// savedState is the data that the monitor has collected from the leaves, apart from its replica of
// the store.
type savedState struct {
	Size            uint64             `json:"size"` // number of leaves covered
	Reporter        string             `json:"reporter,omitempty"`
	Keys            []SignedHeader     `json:"keys"`
	Records         []savedNode        `json:"records"`
	HubKeysReplaced bool               `json:"replaced,omitempty"`  // by a vote of the nodes
	OwnCommands     []byte             `json:"mine,omitempty"`      // hash and leaf index of each command by Reporter
	Cosignatures    []savedCosignature `json:"seen,omitempty"`      // each institution's latest cosignature
	CosignedSize    uint64             `json:"seen_size,omitempty"` // size of the cosigned checkpoint
	CosignedNote    []byte             `json:"seen_note,omitempty"`
}

type savedNode struct {
	SignedHeader
	AfterReplacement bool `json:"later,omitempty"` // added after the hub's keys were replaced
}

type savedCosignature struct {
	Institution string    `json:"institution"`
	At          time.Time `json:"at"`
}

// ownCommandBytes is the length of one entry of OwnCommands: a command hash and an 8-byte leaf
// index.
const ownCommandBytes = len(risk.Hash{}) + 8

// saveState writes the monitor's state to disk. It does nothing if m.Keep, the directory for the
// state, is empty.
func (m *Monitor) saveState() error {
	if m.Keep == "" || m.replica == nil {
		return nil
	}
	saved := savedState{Size: m.Size(), Reporter: m.Reporter.String(), Keys: m.chain.keys, HubKeysReplaced: m.chain.hubKeysReplaced, CosignedSize: m.cosignatures.size, CosignedNote: m.cosignatures.note}
	for _, r := range m.chain.records {
		saved.Records = append(saved.Records, savedNode{r.signed, r.afterReplacement})
	}
	saved.OwnCommands = make([]byte, 0, len(m.ownCommands)*ownCommandBytes)
	for id, index := range m.ownCommands {
		saved.OwnCommands = binary.BigEndian.AppendUint64(append(saved.OwnCommands, id[:]...), index)
	}
	for _, s := range m.cosignatures.seen {
		saved.Cosignatures = append(saved.Cosignatures, savedCosignature{s.institution, s.at})
	}
	data, err := json.Marshal(saved)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(data)
	if err = durable.ReplaceFile(filepath.Join(m.replica.dir, monitorStateFile), append([]byte(hex.EncodeToString(sum[:])+"\n"), data...)); err == nil {
		m.savedSize = saved.Size
	}
	return err
}

// restoreState loads the saved state, and then catches up by rereading newer leaves from the
// monitor's own disk. If the saved state is unusable, it rereads all leaves.
func (m *Monitor) restoreState() error {
	note, err := os.ReadFile(filepath.Join(m.replica.dir, checkpointFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	data, err := os.ReadFile(filepath.Join(m.replica.dir, monitorStateFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if !m.decodeState(data) {
		m.savedSize, m.chain, m.cosignatures, m.ownCommands = 0, trustChain{}, cosignatureLog{}, map[risk.Hash]uint64{}
	}
	for index := m.savedSize; index < m.Size(); index++ {
		leaf, err := m.replica.store.Leaf(index)
		if err != nil {
			return newSavedStateError(m.replica.dir, i18n.Textf("is damaged"))
		}
		m.recordLeaf(index, leaf)
	}
	if m.Size() > 0 {
		m.lastCheckpoint = m.openSavedCheckpoint(note)
	}
	return nil
}

// decodeState applies the saved state to m. It returns false if the data is unusable.
func (m *Monitor) decodeState(data []byte) bool {
	savedSum, data, _ := bytes.Cut(data, []byte("\n"))
	sum := sha256.Sum256(data)
	var saved savedState
	if string(savedSum) != hex.EncodeToString(sum[:]) || json.Unmarshal(data, &saved) != nil ||
		saved.Size > m.Size() || saved.Reporter != m.Reporter.String() || len(saved.Keys) == 0 || len(saved.OwnCommands)%ownCommandBytes != 0 {
		return false
	}
	founding, err := risk.DecodeCommand(saved.Keys[0].Header)
	if err != nil {
		return false
	}
	m.chain = trustChain{keys: saved.Keys, hub: founding.Author, hubKeysReplaced: saved.HubKeysReplaced}
	for _, r := range saved.Records {
		command, err := risk.DecodeCommand(r.Header)
		if err != nil {
			return false
		}
		record, ok := command.Params.(*risk.NodeRecord)
		if !ok {
			return false
		}
		m.chain.records = append(m.chain.records, nodeRecord{record, r.SignedHeader, r.AfterReplacement})
	}
	for rest := saved.OwnCommands; len(rest) > 0; rest = rest[ownCommandBytes:] {
		m.ownCommands[risk.Hash(rest)] = binary.BigEndian.Uint64(rest[len(risk.Hash{}):])
	}
	m.cosignatures = cosignatureLog{size: saved.CosignedSize, note: saved.CosignedNote}
	for _, s := range saved.Cosignatures {
		m.cosignatures.seen = append(m.cosignatures.seen, cosignatureTime{s.Institution, s.At})
	}
	m.savedSize = saved.Size
	return true
}

// openSavedCheckpoint verifies and decodes the saved checkpoint. It accepts the signature of any
// node, because the monitor may have been following a different node before.
func (m *Monitor) openSavedCheckpoint(note []byte) *SignedCheckpoint {
	for _, n := range m.chain.nodes() {
		key, err := ledger.NewVerifier(m.Log.origin, n.LogKey.Bytes[:])
		if err != nil {
			continue
		}
		if c, _, err := ledger.OpenCheckpoint(note, m.Log.origin, key); err == nil {
			return &SignedCheckpoint{c, note}
		}
	}
	return nil
}
