package store

import (
	"encoding/binary"

	"github.com/risknet/risknet/risk"
)

// The first byte of a badger key identifies the kind of data. The replicated state consists of
// records, whose keys are defined by package risk. Their first byte identifies their table; see the
// variable tables.
//
// The other keys are listed below, with sizes in bytes. A listing's body holds its contents. A link
// is an index entry that points from a hashed identifier (token) to a listing. A leaf is an entry
// of the ledger, which is a Merkle tree.
//
//	f | listing key (36)            -> link: id of the newest listing with this key
//	f | listing key (36) | id (10)  -> link: id of an additional listing with this key;
//	                                   see risk.Case. Or a plain link; see links.go
//	b | u64 leaf | u16 item         -> salt | body, unless the body is stored in the listing's
//	                                   record; see beside.go
//	x | table | u64 time | key      -> empty: the record may be deleted from this time on;
//	                                   listings are in groups of up to 64; see due.go
//	a | u64 index                   -> leaf
//	m | u64 stored index            -> hash in the tree, numbered as in package tlog
//	P | u64 tile                    -> pack of old leaves, which replaces their keys a and m;
//	                                   see pack.go
//	g | u64 end                     -> u64 start: the leaves in [start, end)
//	                                   came from another node or an archive; see past.go
//	q | u64 version                 -> empty: marks the newest transaction
//	z                               -> meta: data about this replica; see meta.go
//
// The digest of the state, which replicas compare, covers only the records.
const (
	prefixLink    = 'f'
	prefixBody    = 'b'
	prefixDueTime = 'x'
	prefixLeaf    = 'a'
	prefixHash    = 'm'
	prefixPack    = 'P'
	prefixChunk   = 'g'
	prefixLastTxn = 'q'
	keyMeta       = "z"
)

// tables lists the first key byte of each record table, in sorted order.
var tables = []byte("ABCDEFGIKLMQRSTUVWcdehijklnoprstuvwy")

// isCachedTable reports whether a table is also kept in memory. Every command reads these tables, and
// they do not grow with the number of listings.
func isCachedTable(table byte) bool {
	switch table {
	case risk.TableListings, risk.TableCommandOutcomes, risk.TableActs, risk.TableTextRecords, risk.TableComplaints, risk.TableFindings, risk.TableDaysClosed, risk.TableEarlierVersions,
		risk.TableWitnesses:
		return false
	default:
		return true
	}
}

func linkKey(k risk.ListingKey) []byte { return appendLinkKey(make([]byte, 0, linkKeyBytes), &k) }

const linkKeyBytes = 1 + risk.ListingKeyBytes

func appendLinkKey(dst []byte, k *risk.ListingKey) []byte { return k.AppendTo(append(dst, prefixLink)) }

// subjectPrefix returns the key prefix that all links of a token share.
func subjectPrefix(kind risk.Kind, token risk.Token) []byte {
	return append(append(make([]byte, 0, 18), prefixLink, byte(kind)), token[:]...)
}

func bodyKey(id risk.ItemID) []byte {
	return id.AppendTo(append(make([]byte, 0, 11), prefixBody))
}

// numberedKey returns a key that consists of prefix and n in big-endian order.
func numberedKey(prefix byte, n uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 9), prefix), n)
}
