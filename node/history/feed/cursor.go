package feed

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/recordlog"
)

// cursor is a reader's place in each log. Readers store its text, so the form must stay readable: base64url of
// the four fields of each recordlog.Cursor in 8 bytes each, and a CRC-32 of the node's name and those bytes. All
// numbers are big-endian. The fields of a backfill follow those of the logs only while it lasts.
type cursor struct {
	logs     [len(logNames)]recordlog.Cursor
	backfill backfill
}

func (c *cursor) encode(node string) string {
	data, _ := binary.Append(nil, binary.BigEndian, c.logs) // it fails only for types without a fixed size
	if c.backfill.isActive() {
		data, _ = binary.Append(data, binary.BigEndian, c.backfill)
	}
	data = binary.BigEndian.AppendUint32(data, checksum(node, data))
	return base64.RawURLEncoding.EncodeToString(data)
}

func parseCursor(text, node string) (c cursor, err error) {
	if text == "" {
		return c, nil
	}
	data, _ := base64.RawURLEncoding.DecodeString(text) // a wrong text fails the comparison below
	size, _ := binary.Decode(data, binary.BigEndian, &c.logs)
	_, _ = binary.Decode(data[size:], binary.BigEndian, &c.backfill)
	if c.encode(node) != text {
		return cursor{}, problem.Errorf("cursor: not a complete cursor from node %s; send the cursor from this node's last response, or omit it to read from the oldest record", node)
	}
	return c, nil
}

func checksum(node string, data []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE([]byte(node)), crc32.IEEETable, data)
}
