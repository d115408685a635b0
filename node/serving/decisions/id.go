package decisions

import (
	"encoding/binary"
	"encoding/hex"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ID identifies the answer to a check. It consists of the time in Unix milliseconds (6 bytes), a
// prefix of the node's id (4 bytes), and a counter (6 bytes). The counter starts at a random value
// in each process. The ids of one node increase over time.
type ID [16]byte

// NodeIDPrefix is the first four bytes of a node's id, as embedded in an ID.
type NodeIDPrefix [4]byte

// NodeIDPrefixOf returns the NodeIDPrefix of a node.
func NodeIDPrefixOf(node risk.ID) NodeIDPrefix { return NodeIDPrefix(node[:4]) }

// String returns 32 hex digits.
func (id ID) String() string { return hex.EncodeToString(id[:]) }

// Time returns the time of the answer in Unix milliseconds.
func (id ID) Time() int64 {
	return int64(binary.BigEndian.Uint16(id[:2]))<<32 | int64(binary.BigEndian.Uint32(id[2:6]))
}

// Node returns the id prefix of the node that answered.
func (id ID) Node() NodeIDPrefix { return NodeIDPrefix(id[6:10]) }

// ParseID parses 32 hex digits.
func ParseID(text string) (id ID, err error) {
	if len(text) != 2*len(id) {
		return id, problem.Errorf("decision id: %q has %d characters; use the 32 hex digits from the decision_id field of a response", text, len(text))
	}
	if _, err := hex.Decode(id[:], []byte(text)); err != nil {
		return id, problem.Errorf("decision id: %q is not hexadecimal; use the 32 hex digits from the decision_id field of a response", text)
	}
	return id, nil
}
