package store

import (
	"encoding/binary"

	"github.com/risknet/risknet/risk"
)

// The keys in badger. Records have the keys from package risk. The first
// byte of such a key is the table: n t e h s i k o r l c v u w d y p j C S R K Q D E F A G M B T W L.
// There are also these keys:
//
//	f | listing key 36            -> item id of the newest listing with this key
//	f | listing key 36 | id 10    -> the same id, for a further listing with this key; see risk.Case
//	b | u64 leaf | u16 item       -> salt | body, unless it is stored with its listing's
//	                                 record; see beside.go
//	x | table | u64 due | key     -> nothing: the record may be deleted from this time on;
//	                                 listings have groups of up to 64; see due.go
//	a | u64 index                 -> leaf
//	m | u64 stored index          -> hash in the tree, in tlog's order
//	P | u64 tile                  -> older leaves, which have no keys a and m; see pack.go
//	g | u64 before                -> u64 from: a chunk of leaves was added; see past.go
//	q | u64 version               -> nothing: marks the newest transaction
//	z                             -> meta: data of this replica only; see meta.go
//
// The digest of the state covers only the records.
const (
	prefixLink  = 'f'
	prefixBody  = 'b'
	prefixDue   = 'x'
	prefixLeaf  = 'a'
	prefixHash  = 'm'
	prefixPack  = 'P'
	prefixChunk = 'g'
	prefixCut   = 'q'
	keyMeta     = "z"
)

// tables has the tables of records, sorted.
var tables = []byte("ABCDEFGKLMQRSTWcdehijklnoprstuvwy")

// isSmall reports whether a table is also kept in memory. Every command reads these tables, and
// they do not grow with the number of listings.
func isSmall(table byte) bool {
	switch table {
	case risk.TableListings, risk.TableCommandOutcomes, risk.TableActs, risk.TableTextRecords, risk.TableComplaints, risk.TableFindings, risk.TableDaysClosed, risk.TableEarlierVersions:
		return false
	default:
		return true
	}
}

func linkKey(k risk.ListingKey) []byte { return appendLinkKey(make([]byte, 0, linkKeyBytes), &k) }

const linkKeyBytes = 1 + risk.ListingKeyBytes

func appendLinkKey(dst []byte, k *risk.ListingKey) []byte { return k.AppendTo(append(dst, prefixLink)) }

// subjectPrefix returns the prefix of all links of a token.
func subjectPrefix(kind risk.Kind, token risk.Token) []byte {
	return append(append(make([]byte, 0, 18), prefixLink, byte(kind)), token[:]...)
}

func bodyKey(id risk.ItemID) []byte {
	return id.AppendTo(append(make([]byte, 0, 11), prefixBody))
}

func numbered(prefix byte, n uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 9), prefix), n)
}
