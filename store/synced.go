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

	"github.com/risknet/risknet/internal/durable"
)

// syncedFile has the position of the state at the last sync. If the end of badger's log is damaged,
// badger assumes that a crash has interrupted a write, and continues after the last valid entry.
// For data after this position that is right, because raft delivers its entries again. If older
// data is missing, it is lost.
//
//	u8 version=1 | u64 index | u64 term | u32 CRC-32C of all before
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
		return Position{}, fmt.Errorf("%w: %s is not of version %d", ErrDamaged, syncedFile, syncedVersion)
	}
	at := Position{Index: binary.BigEndian.Uint64(b[1:]), Term: binary.BigEndian.Uint64(b[9:])}
	if !bytes.Equal(encodeSynced(at), b) {
		return Position{}, fmt.Errorf("%w: the checksum of %s is wrong", ErrDamaged, syncedFile)
	}
	return at, nil
}

// note writes the file, unless it already has this position or a later one.
func (g *generation) note(at Position) error {
	g.mark.Lock()
	defer g.mark.Unlock()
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
		return fmt.Errorf("%w: %w; %s", ErrDamaged, err, cure)
	}
	at, err := decodeSynced(raw)
	if err != nil {
		return fmt.Errorf("%w; %s", err, cure)
	}
	m.gen.synced = at
	if m.version() < at.Index {
		return fmt.Errorf("%w: the state was on disk up to entry %d and ends at %d; %s", ErrDamaged, at.Index, m.position.Index, cure)
	}
	return nil
}

// checkCuts fails if a transaction was lost. Each transaction writes a key for its own version, and
// removes the key of the one before it. So there is one such key, for the newest version. If a
// transaction in between is lost, there are two.
func checkCuts(m *meta, txn *badger.Txn) error {
	n := 0
	err := walk(txn, []byte{prefixLastTxn}, func(item *badger.Item) error {
		n++
		if version, ok := readNumber(item.Key()[1:]); !ok || version != m.version() {
			return fmt.Errorf("%w: what was written after entry %d is lost, and the state ends at %d; %s", ErrDamaged, version, m.version(), cure)
		}
		return nil
	})
	if err == nil && n == 0 && m.version() > 0 {
		err = fmt.Errorf("%w: the marker of its last transaction is missing; %s", ErrDamaged, cure)
	}
	return err
}

func readNumber(b []byte) (uint64, bool) {
	if len(b) != 8 {
		return 0, false
	}
	return binary.BigEndian.Uint64(b), true
}

// syncTables syncs the logs of the tables in memory to which badger does not write any more. If a
// log has disappeared meanwhile, its table is already on disk.
func syncTables(dir string) error {
	logs, err := filepath.Glob(filepath.Join(dir, "*.mem"))
	if err != nil {
		return err
	}
	for _, path := range logs {
		f, err := os.OpenFile(path, os.O_RDWR, 0)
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
