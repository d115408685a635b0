package payers

import (
	"cmp"
	"encoding/binary"
	"hash/maphash"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// File holds the payments of an institution's own file, by payee. It stores only hashes and times, and its memory
// does not grow with the number of payees. A nil File has no rows.
type File struct {
	// IsComplete means that the user vouches that the file has all payments to its payees.
	IsComplete bool
	// LacksColumns means that the payer or the time is unknown, so the rows can only put a count in doubt.
	LacksColumns bool
	// HasMajorUnits says how to read amounts without a unit. Any row can reveal that, so set it after the last.
	HasMajorUnits bool

	spool      spool
	record     []byte
	disputes   map[payeeOrder]bool
	hasAliases bool
	hasUnpaid  bool
}

type payeeOrder struct {
	payee uint64
	order Order
}

// Row is an order in a [File]. The caller leaves out refunds, and amounts that are tiny in any unit.
type Row struct {
	Order              Order
	AtMs               int64 // zero if the time cannot be read
	Payer              payment.Parties
	Status             Status
	IsTinyInMinorUnits bool
	Line               int // kept only if AtMs is zero

	isDisputed bool
}

// Order is the hash of a transaction id within this process. Zero means no id.
type Order uint64

var orderSeed = maphash.MakeSeed()

// OrderOf hashes a transaction id.
func OrderOf(transactionID string) Order {
	if transactionID == "" {
		return 0
	}
	return Order(maphash.String(orderSeed, transactionID))
}

// A record is a header (payee, order, time or negated line, number of identifiers, tiny flag, status) and the
// payer's identifiers (hash, epoch, kind).
const (
	headerBytes     = 8 + 8 + 8 + 2 + 1 + 1
	identifierBytes = 8 + 4 + 1
)

// AddDispute records that the file calls an order a fraud or a chargeback. That applies to all its rows, because
// an export may have one row for the sale and another for the chargeback.
func (f *File) AddDispute(payee uint64, order Order) {
	if f.disputes == nil {
		f.disputes = map[payeeOrder]bool{}
	}
	f.disputes[payeeOrder{payee, order}] = true
}

// Add adds a payment under one [payment.Identifier] hash of its payee.
func (f *File) Add(payee uint64, row Row) error {
	f.hasAliases = f.hasAliases || row.hasAlias()
	f.hasUnpaid = f.hasUnpaid || row.Status != Paid
	var isTiny byte
	if row.IsTinyInMinorUnits {
		isTiny = 1
	}
	b := binary.BigEndian.AppendUint64(f.record[:0], payee)
	b = binary.BigEndian.AppendUint64(b, uint64(row.Order))
	b = binary.BigEndian.AppendUint64(b, uint64(cmp.Or(row.AtMs, -int64(row.Line))))
	b = binary.BigEndian.AppendUint16(b, uint16(len(row.Payer)))
	b = append(b, isTiny, byte(row.Status))
	for _, id := range row.Payer {
		b = binary.BigEndian.AppendUint64(b, id.Hash)
		b = binary.BigEndian.AppendUint32(b, id.Epoch)
		b = append(b, byte(id.Kind))
	}
	f.record = b
	return f.spool.add(payee, b)
}

func recordLength(b []byte) int {
	return headerBytes + identifierBytes*int(binary.BigEndian.Uint16(b[24:]))
}

func (r *Row) decode(record []byte) {
	r.Order = Order(binary.BigEndian.Uint64(record[8:]))
	timeOrLine := int64(binary.BigEndian.Uint64(record[16:]))
	r.AtMs, r.Line = max(0, timeOrLine), int(max(0, -timeOrLine))
	r.IsTinyInMinorUnits, r.Status = record[26] == 1, Status(record[27])
	r.Payer = r.Payer[:0]
	for b := record[headerBytes:]; len(b) > 0; b = b[identifierBytes:] {
		r.Payer = append(r.Payer, payment.Identifier{
			Hash: binary.BigEndian.Uint64(b), Epoch: binary.BigEndian.Uint32(b[8:]), Kind: risk.Kind(b[12]), Role: risk.RolePayer,
		})
	}
}

// visitRows calls visit for a payee's rows that are not tiny, until it returns false. It reuses the row's memory.
func (f *File) visitRows(payee payment.Parties, visit func(*Row) bool) error {
	if f == nil {
		return nil
	}
	var row Row
	wantsMore := true
	for _, id := range payee {
		err := f.spool.read(id.Hash, func(records []byte) bool {
			for ; wantsMore && len(records) > 0; records = records[recordLength(records):] {
				if binary.BigEndian.Uint64(records) != id.Hash {
					continue
				}
				row.decode(records[:recordLength(records)])
				row.isDisputed = f.disputes[payeeOrder{id.Hash, row.Order}]
				if f.HasMajorUnits || !row.IsTinyInMinorUnits {
					wantsMore = visit(&row)
				}
			}
			return wantsMore
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Close deletes the temporary file.
func (f *File) Close() {
	if f != nil {
		f.spool.close()
	}
}
