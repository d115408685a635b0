package lastgood

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/risk"
)

// FileName is the file with the last confirmation. It is in the anchor directory, which is never
// restored from a backup, so a confirmation that was voided cannot come back.
//
//	u8 version=1 | u64 incarnation | i64 Unix ms | u64 log index | u64 ledger size | root | u32 CRC-32
const FileName = "confirmed"

const (
	fileVersion = 1
	fileBytes   = 1 + 4*8 + len(risk.Hash{}) + crc32.Size
)

// confirmation says that a view had everything that was committed before a time.
type confirmation struct {
	incarnation uint64
	at          time.Time
	index       uint64
	head        risk.Head
}

func (c *confirmation) encode() []byte {
	data := []byte{fileVersion}
	for _, number := range []uint64{c.incarnation, uint64(c.at.UnixMilli()), c.index, c.head.Size} {
		data = binary.BigEndian.AppendUint64(data, number)
	}
	data = append(data, c.head.Root[:]...)
	return binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data))
}

var errDamaged = errors.New("the file is damaged")

func decode(data []byte) (*confirmation, error) {
	if len(data) != fileBytes || data[0] != fileVersion {
		return nil, errDamaged
	}
	content, checksum := data[:fileBytes-crc32.Size], data[fileBytes-crc32.Size:]
	if crc32.ChecksumIEEE(content) != binary.BigEndian.Uint32(checksum) {
		return nil, errDamaged
	}
	number := func(i int) uint64 { return binary.BigEndian.Uint64(content[1+8*i:]) }
	return &confirmation{
		incarnation: number(0),
		at:          time.UnixMilli(int64(number(1))),
		index:       number(2),
		head:        risk.Head{Size: number(3), Root: risk.Hash(content[1+4*8:])},
	}, nil
}

func read(anchorDir string) (*confirmation, error) {
	data, err := os.ReadFile(filepath.Join(anchorDir, FileName))
	if err != nil {
		return nil, err
	}
	return decode(data)
}

func (c *confirmation) write(anchorDir string) error {
	return durable.ReplaceFile(filepath.Join(anchorDir, FileName), c.encode())
}

// Remove voids the confirmation of a node that is not running.
func Remove(anchorDir string) error {
	err := os.Remove(filepath.Join(anchorDir, FileName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return durable.SyncDir(anchorDir)
}
