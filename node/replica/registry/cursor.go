package registry

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"

	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// cursor marks where the next page of listings starts. Listings have the same order on all nodes,
// so a cursor can be used on any node.
//
// ledgerSize is the ledger size at which the previous page was read. A node with a smaller ledger
// waits to catch up, so that the next page misses nothing.
//
// The encoding is the base64 of:
//
//	u8 version | uvarint ledgerSize | listing key | u32 CRC-32 of the preceding bytes
type cursor struct {
	ledgerSize uint64
	key        risk.ListingKey
}

const cursorVersion = 1

func (c cursor) String() string {
	raw := c.key.AppendTo(binary.AppendUvarint([]byte{cursorVersion}, c.ledgerSize))
	return base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(raw, crc32.ChecksumIEEE(raw)))
}

// parseCursor decodes a cursor. An empty string means the first page.
func parseCursor(text string) (c cursor, err error) {
	if text == "" {
		return c, nil
	}
	raw, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil || len(raw) < 5 || raw[0] != cursorVersion {
		return c, env.ErrCursor
	}
	raw, checksum := raw[:len(raw)-4], binary.BigEndian.Uint32(raw[len(raw)-4:])
	if crc32.ChecksumIEEE(raw) != checksum {
		return c, env.ErrCursor
	}
	size, n := binary.Uvarint(raw[1:])
	if n <= 0 {
		return c, env.ErrCursor
	}
	key := raw[1+n:]
	if len(key) != risk.ListingKeyBytes && len(key) != risk.ListingKeyBytes+risk.ItemIDBytes {
		return c, env.ErrCursor
	}
	return cursor{size, risk.ParseListingKey(key)}, nil
}
