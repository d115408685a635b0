package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/sys/durable"
)

// syncedFile records the position of the state at the last sync. If the end of badger's log is
// damaged, badger assumes that a crash interrupted a write, and silently drops the damaged part.
// That is harmless for data after the recorded position, because Raft delivers those entries again.
// If earlier data is missing, the state is damaged.
//
//	u8 version=1 | u64 index | u64 term | u32 CRC-32C of the preceding bytes
const syncedFile = "SYNCED"

const (
	syncedVersion = 1
	syncedBytes   = 1 + 8 + 8 + 4
)

func encodeSynced(at Position) []byte {
	dst := binary.BigEndian.AppendUint64([]byte{syncedVersion}, at.Index)
	dst = binary.BigEndian.AppendUint64(dst, at.Term)
	return binary.BigEndian.AppendUint32(dst, crc32.Checksum(dst, crc32.MakeTable(crc32.Castagnoli)))
}

func decodeSynced(b []byte) (Position, error) {
	if len(b) != syncedBytes || b[0] != syncedVersion {
		return Position{}, fmt.Errorf("%w: %s is not a valid version %d file", ErrDamaged, syncedFile, syncedVersion)
	}
	at := Position{Index: binary.BigEndian.Uint64(b[1:]), Term: binary.BigEndian.Uint64(b[9:])}
	if !bytes.Equal(encodeSynced(at), b) {
		return Position{}, fmt.Errorf("%w: the checksum of %s is wrong", ErrDamaged, syncedFile)
	}
	return at, nil
}

// saveSynced writes the position to syncedFile, unless the file is already at or past it.
func (g *generation) saveSynced(at Position) error {
	g.syncedMu.Lock()
	defer g.syncedMu.Unlock()
	if at.Index <= g.synced.Index {
		return nil
	}
	if err := durable.ReplaceFile(filepath.Join(g.dir, syncedFile), encodeSynced(at)); err != nil {
		return err
	}
	g.synced = at
	return nil
}

// checkSynced fails if the state ends before the position in the file. For an empty state it
// creates the file.
func checkSynced(m *meta) error {
	raw, err := os.ReadFile(filepath.Join(m.gen.dir, syncedFile))
	if errors.Is(err, os.ErrNotExist) && m.version() == 0 {
		return durable.ReplaceFile(filepath.Join(m.gen.dir, syncedFile), encodeSynced(Position{}))
	}
	if err != nil {
		return damagedUnlessUnavailable(err)
	}
	at, err := decodeSynced(raw)
	if err != nil {
		return fmt.Errorf("%w; %s", err, damageRemedy)
	}
	m.gen.synced = at
	if m.version() < at.Index {
		return fmt.Errorf("%w: the state was synced up to entry %d but now ends at entry %d; %s", ErrDamaged, at.Index, m.position.Index, damageRemedy)
	}
	return nil
}

// checkNoLostTxn fails if a transaction was lost. Each transaction writes a marker key for its own
// version, and deletes the previous marker. Normally only the newest marker exists. A lost
// transaction leaves an older marker behind.
func checkNoLostTxn(m *meta, txn *badger.Txn) error {
	n := 0
	err := walk(txn, []byte{prefixLastTxn}, func(item *badger.Item) error {
		n++
		if version, ok := readNumber(item.Key()[1:]); !ok || version != m.version() {
			return fmt.Errorf("%w: a transaction after entry %d is lost, although the state ends at entry %d; %s", ErrDamaged, version, m.version(), damageRemedy)
		}
		return nil
	})
	if err == nil && n == 0 && m.version() > 0 {
		err = fmt.Errorf("%w: the marker of its last transaction is missing; %s", ErrDamaged, damageRemedy)
	}
	return err
}

func readNumber(b []byte) (uint64, bool) {
	if len(b) != 8 {
		return 0, false
	}
	return binary.BigEndian.Uint64(b), true
}

// syncTables syncs the write-ahead logs of badger's memtables, including the inactive ones. If a
// log has disappeared meanwhile, its memtable is already on disk.
func syncTables(dir string) error {
	files, err := os.ReadDir(dir) // filepath.Glob would hide an error
	if err != nil {
		return err
	}
	for _, file := range files {
		if filepath.Ext(file.Name()) != ".mem" {
			continue
		}
		f, err := os.OpenFile(filepath.Join(dir, file.Name()), os.O_RDWR, 0)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		if err := errors.Join(f.Sync(), f.Close()); err != nil {
			return err
		}
	}
	return nil
}
