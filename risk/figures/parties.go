package figures

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
)

// Parties are the payee and the payer of a payment. They distinguish payments that share a
// transaction ID, since some systems reuse IDs.
type Parties struct{ Payee, Payer Party }

// Party is a short hash of a payee's or payer's identifier. Zero means unknown.
type Party uint32

// kindBits is the number of low bits of a [Party] that store the kind of identifier.
const kindBits = 4

// HashParty hashes an identifier. kind is a number from 1 to 15 for the type of identifier, such as
// card or phone number. Only identifiers of the same kind can be compared.
func HashParty(kind int, identifier string) Party {
	hash := sha256.Sum256([]byte(identifier))
	return Party(binary.LittleEndian.Uint32(hash[:])<<kindBits | uint32(kind))
}

// differsFrom reports whether p and other are definitely different. It returns false if either is
// unknown, or if their kinds differ.
func (p Party) differsFrom(other Party) bool {
	const kindMask = 1<<kindBits - 1
	return p != other && p != 0 && p&kindMask == other&kindMask
}

// eitherDiffersFrom reports whether the payees or the payers are definitely different.
func (p Parties) eitherDiffersFrom(other Parties) bool {
	return p.Payee.differsFrom(other.Payee) || p.Payer.differsFrom(other.Payer)
}

// findPayment looks for an earlier payment with the same transaction ID and compatible parties. If
// there is none, key is where the new payment should be stored.
//
// Several payments can share a transaction ID, so up to three keys are tried in turn: the ID alone,
// the ID plus payee, and the ID plus payee and payer.
func (b *Book) findPayment(transactionID string, parties Parties) (key [16]byte, earlier countedPayment, found bool) {
	for _, keyParties := range []Parties{{}, {Payee: parties.Payee}, parties} {
		if key = shortHash(transactionID); keyParties != (Parties{}) {
			key = shortHash(fmt.Sprint(transactionID, "\x00", keyParties))
		}
		if earlier, found = b.payments[key]; !found || !earlier.parties.eitherDiffersFrom(parties) {
			break
		}
	}
	return key, earlier, found
}

// Has reports whether the book has counted a payment.
func (b *Book) Has(parties Parties, transactionID string) bool {
	_, _, found := b.findPayment(transactionID, parties)
	return found
}
