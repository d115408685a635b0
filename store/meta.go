package store

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
	"github.com/risknet/risknet/store/lthash"
)

// Position identifies the last Raft log entry that was applied to the state.
type Position struct {
	Index, Term        uint64
	Configuration      []byte // the Raft membership; opaque to this package
	ConfigurationIndex uint64
}

// meta holds the position, counters and hashes that change with each transaction. A meta never
// changes once readers can see it, because the next transaction works on a copy.
type meta struct {
	position          Position
	latestTimestamp   int64       // latest time stamp of an entry, in Unix milliseconds
	initialFirstLeaf  uint64      // first leaf on disk before any older leaves were fetched; see past.go
	listings          uint64      // number of listings
	links             uint64      // number of entries in the index of listings
	smallTableRecords uint64      // number of records in the tables cached in memory
	lanes             Lanes       // multiset hash of all records
	edge              ledger.Edge // right edge of the ledger's Merkle tree
	format            uint8       // storage format; zero until the network is founded

	// The following fields are not encoded.
	gen         *generation                // the badger database that holds this state
	head        risk.Head                  // the ledger's size and root hash
	smallTables map[byte]map[string][]byte // cached records, by table and key
}

// version returns the version of the state, which is the index of the last applied Raft entry. It
// is also the timestamp of badger's transactions.
func (m *meta) version() uint64 { return m.position.Index }

func (m *meta) setHead() { m.head = risk.Head{Size: m.edge.Size(), Root: m.edge.Root()} }

// cloneForTxn returns a copy for a new transaction. The copy shares each cached table with the
// original, until the transaction first changes that table.
func (m *meta) cloneForTxn() *meta {
	next := *m
	next.smallTables = maps.Clone(m.smallTables)
	return &next
}

// The storage format has changed as follows:
//
//   - Format 2 adds the numbers of links and cached records, so that a scan notices missing ones.
//   - Format 3 adds a key that marks the newest transaction.
//   - Format 4 gives a link the same version as its record.
//   - Format 5 groups listings in the index of deletion times. It also stores the contents of a
//     listing in its record, if they are short.
//   - Format 6 is format 5 with a new number, so that programs for network protocol 7 or older
//     refuse it. A store switches to it in the transaction that raises the protocol to 8. Until
//     then, an operator can go back to an older program.
//   - Format 7 does the same for protocol 9, whose new tables older programs would take for damage.
//   - Format 8 does the same for protocol 11.
const (
	metaFormat           = 5                                   // up to protocol 7
	metaFormatProtocol8  = 6                                   // protocol 8
	metaFormatProtocol9  = 7                                   // protocols 9 and 10
	metaFormatProtocol11 = 8                                   // from protocol 11 on
	metaUint64Count      = 8                                   // number of u64 fields in an encoded meta
	metaFixedBytes       = 1 + metaUint64Count*8 + lthash.Size // bytes before the variable-length fields
)

// formatOf returns the storage format for a version of the network protocol.
func formatOf(protocol uint32) uint8 {
	switch {
	case protocol >= firstProtocolWithFormat8:
		return metaFormatProtocol11
	case protocol >= firstProtocolWithFormat7:
		return metaFormatProtocol9
	case protocol >= firstProtocolWithFormat6:
		return metaFormatProtocol8
	}
	return metaFormat
}

const firstProtocolWithFormat6, firstProtocolWithFormat7, firstProtocolWithFormat8 = 8, 9, 11

// encode returns the stored form of m. All integers are big-endian.
//
//	u8 format
//	u64 each: index, term, configuration index, latestTimestamp, initialFirstLeaf, listings,
//	          links, smallTableRecords
//	lanes (2048 bytes)
//	u32 length | edge
//	u32 length | configuration
func (m *meta) encode() ([]byte, error) {
	edge, err := m.edge.MarshalBinary()
	if err != nil {
		return nil, err
	}
	dst := append(make([]byte, 0, metaFixedBytes+8+len(edge)+len(m.position.Configuration)), cmp.Or(m.format, metaFormat))
	for _, n := range [metaUint64Count]uint64{m.position.Index, m.position.Term, m.position.ConfigurationIndex,
		uint64(m.latestTimestamp), m.initialFirstLeaf, m.listings, m.links, m.smallTableRecords} {
		dst = binary.BigEndian.AppendUint64(dst, n)
	}
	dst = append(dst, m.lanes.Bytes()...)
	dst = append(binary.BigEndian.AppendUint32(dst, uint32(len(edge))), edge...)
	return append(binary.BigEndian.AppendUint32(dst, uint32(len(m.position.Configuration))), m.position.Configuration...), nil
}

var errMeta = fmt.Errorf("%w: its metadata cannot be decoded", ErrDamaged)

func decodeMeta(b []byte) (*meta, error) {
	if len(b) < metaFixedBytes {
		return nil, errMeta
	}
	if b[0] < metaFormat || b[0] > metaFormatProtocol11 {
		return nil, fmt.Errorf("the state is stored in format %d, but this release supports only formats %d to %d; start the program that wrote it, or move the state and raft directories out of the data directory so that the node rejoins", b[0], metaFormat, metaFormatProtocol11)
	}
	var numbers [metaUint64Count]uint64
	for i := range numbers {
		numbers[i] = binary.BigEndian.Uint64(b[1+8*i:])
	}
	m := &meta{format: b[0], position: Position{Index: numbers[0], Term: numbers[1], ConfigurationIndex: numbers[2]},
		latestTimestamp: int64(numbers[3]), initialFirstLeaf: numbers[4], listings: numbers[5], links: numbers[6], smallTableRecords: numbers[7]}
	m.lanes = lthash.Parse(b[metaFixedBytes-lthash.Size : metaFixedBytes])
	edge, rest, hasEdge := splitLengthPrefixed(b[metaFixedBytes:])
	configuration, rest, hasConfiguration := splitLengthPrefixed(rest)
	if !hasEdge || !hasConfiguration || len(rest) > 0 {
		return nil, errMeta
	}
	var err error
	if m.edge, err = ledger.ParseEdge(edge); err != nil {
		return nil, errors.Join(errMeta, err)
	}
	m.position.Configuration = append([]byte(nil), configuration...)
	m.setHead()
	return m, nil
}

// splitLengthPrefixed reads a u32 length from b, and returns that many bytes and the rest. ok is
// false if b is too short.
func splitLengthPrefixed(b []byte) (part, rest []byte, ok bool) {
	if len(b) < 4 || uint64(len(b)-4) < uint64(binary.BigEndian.Uint32(b)) {
		return nil, nil, false
	}
	n := binary.BigEndian.Uint32(b)
	return b[4 : 4+n : 4+n], b[4+n:], true
}
