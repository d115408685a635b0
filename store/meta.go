package store

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"

	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/lthash"
)

// Position is the position of the state in the log.
type Position struct {
	Index, Term        uint64
	Configuration      []byte // for package consensus; not read here
	ConfigurationIndex uint64
}

// meta has the data that changes with each transaction, apart from the records on disk. A published
// meta never changes, because the next transaction works on a copy.
type meta struct {
	position          Position
	lastAt            int64  // the latest time stamp
	from              uint64 // first leaf at the beginning; chunks add earlier ones
	listings          uint64
	links             uint64
	smallTableRecords uint64 // number of records in the small tables
	lanes             Lanes
	edge              ledger.Edge
	format            uint8 // zero before the network is founded

	// The following fields are not encoded.
	gen         *generation
	head        risk.Head
	smallTables map[byte]map[string][]byte // the records of the small tables, by table
}

// version returns the version of the state, for badger and for readers.
func (m *meta) version() uint64 { return m.position.Index }

func (m *meta) setHead() { m.head = risk.Head{Size: m.edge.Size(), Root: m.edge.Root()} }

// copyFor returns a copy for a new transaction. A small table is copied when the transaction first
// changes it.
func (m *meta) copyFor() *meta {
	next := *m
	next.smallTables = maps.Clone(m.smallTables)
	return &next
}

// Format 2 also has the numbers of links and small records, so that a scan notices if some are
// missing. Format 3 adds a mark of the newest transaction. In format 4, a link has the same version
// as its record. Format 5 has groups of listings in the index of due times, and stores short bodies
// with their records. Format 6 is the same with another number, so that programs of protocol 7 and
// older refuse it. It is used from the transaction that raises the protocol to 8. Until then, an
// operator can go back to an older program.
const (
	metaFormat  = 5
	metaFormat8 = 6
	metaNumbers = 8
	metaFixed   = 1 + metaNumbers*8 + lthash.Size
)

// formatOf returns the format of a state under a protocol.
func formatOf(protocol uint32) uint8 {
	if protocol >= firstWithFormat8 {
		return metaFormat8
	}
	return metaFormat
}

const firstWithFormat8 = 8

// encode: u8 format | u64 index | u64 term | u64 configuration index | u64 last
// at | u64 from | u64 listings | u64 links | u64 small records | lanes 2048 |
// u32 edge | u32 configuration.
func (m *meta) encode() ([]byte, error) {
	edge, err := m.edge.MarshalBinary()
	if err != nil {
		return nil, err
	}
	dst := append(make([]byte, 0, metaFixed+8+len(edge)+len(m.position.Configuration)), cmp.Or(m.format, metaFormat))
	for _, n := range [metaNumbers]uint64{m.position.Index, m.position.Term, m.position.ConfigurationIndex,
		uint64(m.lastAt), m.from, m.listings, m.links, m.smallTableRecords} {
		dst = binary.BigEndian.AppendUint64(dst, n)
	}
	dst = append(dst, m.lanes.Bytes()...)
	dst = append(binary.BigEndian.AppendUint32(dst, uint32(len(edge))), edge...)
	return append(binary.BigEndian.AppendUint32(dst, uint32(len(m.position.Configuration))), m.position.Configuration...), nil
}

var errMeta = fmt.Errorf("%w: its own position cannot be read", ErrDamaged)

func decodeMeta(b []byte) (*meta, error) {
	if len(b) < metaFixed {
		return nil, errMeta
	}
	if b[0] != metaFormat && b[0] != metaFormat8 {
		return nil, fmt.Errorf("the state is kept in format %d and this program reads %d and %d: start the program that wrote it, or remove state and raft from the node's data directory so that it joins again", b[0], metaFormat, metaFormat8)
	}
	var n [metaNumbers]uint64
	for i := range n {
		n[i] = binary.BigEndian.Uint64(b[1+8*i:])
	}
	m := &meta{format: b[0], position: Position{Index: n[0], Term: n[1], ConfigurationIndex: n[2]},
		lastAt: int64(n[3]), from: n[4], listings: n[5], links: n[6], smallTableRecords: n[7]}
	m.lanes = lthash.Parse(b[metaFixed-lthash.Size : metaFixed])
	edge, rest, ok := long(b[metaFixed:])
	configuration, rest, ok2 := long(rest)
	if !ok || !ok2 || len(rest) > 0 {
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

// long splits off a part that begins with its u32 length.
func long(b []byte) (part, rest []byte, ok bool) {
	if len(b) < 4 || uint64(len(b)-4) < uint64(binary.BigEndian.Uint32(b)) {
		return nil, nil, false
	}
	n := binary.BigEndian.Uint32(b)
	return b[4 : 4+n : 4+n], b[4+n:], true
}
