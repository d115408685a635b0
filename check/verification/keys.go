// Package verification defines what an identity check covers if it names a payment; see
// docs/integrate/identity.md. It derives the records that a node stores, and finds them during a check.
//
// Nodes merge records by key, and the later change wins. Keys and terms are stored, so their format is frozen.
package verification

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// Subject has the fields of check.Subject, so the two types are convertible.
type Subject struct {
	Kind  risk.Kind
	Role  risk.Role
	Asked []risk.TokenLookup

	IsName, IsPlaceholder bool
	Absorbed              uint8
}

func (s *Subject) isPayer() bool  { return s.Role == risk.RolePayer && payment.IdentifiesPayer(s.Kind) }
func (s *Subject) isDevice() bool { return s.Kind == risk.KindDevice && s.Role != risk.RolePayee }
func (s *Subject) isPayee() bool  { return len(s.Asked) > 0 && MayBePayee(s.Kind, s.Role) }

// MayBePayee reports whether a subject says where the money goes. An account without a role may do so.
func MayBePayee(kind risk.Kind, role risk.Role) bool {
	if role == risk.RolePayer || kind == risk.KindDevice || kind == risk.KindIP {
		return false
	}
	return risk.IsOnPayeesSide(kind, role) || payment.IdentifiesPayer(kind)
}

// isWhole reports whether a token represents the subject itself, and not a domain that it shares with others.
func (s *Subject) isWhole(token *risk.TokenLookup) bool {
	for i := range s.Asked {
		if other := &s.Asked[i]; other.Kind == s.Kind && other.Scope.Length > token.Scope.Length {
			return false
		}
	}
	return token.Kind == s.Kind
}

// Payment is the payment in a check, an identity check or an outcome.
type Payment struct {
	Institution   string
	TransactionID string
	Amount        int64
	Currency      string // in upper case
	Subjects      []Subject
	// Placeholders has bit i set if Subjects[i] is a value such as "unknown", which needs no verification.
	Placeholders uint64
	// IsPost marks a check after the authorization, and IsAttempt one that can lead to an authorization.
	IsPost, IsAttempt bool
}

// HasPayee reports whether a subject says where the money goes.
func (p *Payment) HasPayee() bool { return p.has((*Subject).isPayee) }

func (p *Payment) has(isWanted func(*Subject) bool) bool {
	for i := range p.Subjects {
		if isWanted(&p.Subjects[i]) {
			return true
		}
	}
	return false
}

// recordKind says what a record means. Its low bits select the parts of the payment that its key includes, in addition
// to a payer identifier and a device.
type recordKind uint8

const (
	byTransaction recordKind = 1
	byPayee       recordKind = 2
	byCurrency    recordKind = 4
	anyDevice     recordKind = 8 // the payer identifier takes the place of the device

	waiver     recordKind = 0x10 // the payer's own listings are waived
	clearance             = 0x20 | byTransaction | byPayee | byCurrency
	retry                 = 0x30 | byPayee | byCurrency
	approval              = 0x40 | byTransaction
	distrust              = 0x50 | byTransaction             // the payment was a fraud, or its identity check was revoked
	revocation recordKind = 0x60                             // its key includes only one subject
	progress              = 0x70 | byTransaction | anyDevice // in force from an identity check until an approval or a failure
)

// Key is the key of a record, with the epoch of the tokens from which it was derived.
type Key struct {
	Token risk.Token
	Epoch risk.Epoch
}

func (p *Payment) key(kind recordKind, tokens ...*risk.TokenLookup) Key {
	var buffer [768]byte
	input := append(buffer[:0], "risknet verified payment\n"...)
	input = appendText(append(input, byte(kind)), p.Institution)
	if kind&byTransaction != 0 {
		input = appendText(input, p.TransactionID)
	}
	if kind&byCurrency != 0 {
		input = appendText(input, payment.CurrencyCode(p.Currency))
	}
	for _, t := range tokens {
		input = append(append(input, byte(t.Kind)), t.Token[:]...)
	}
	sum := sha256.Sum256(input)
	return Key{risk.Token(sum[:len(risk.Token{})]), tokens[0].Epoch}
}

func appendText(input []byte, text string) []byte {
	return append(binary.AppendUvarint(input, uint64(len(text))), text...)
}

// parties holds the indexes of a payer identifier, a device and a payee identifier.
type parties struct{ payer, device, payee int }

const noPayee = -1

// eachParties visits every combination of subjects that needs a record of this kind.
func (p *Payment) eachParties(kind recordKind, visit func(parties)) {
	needsPayee := kind&byPayee != 0 && p.HasPayee()
	for payer := range p.Subjects {
		if !p.Subjects[payer].isPayer() {
			continue
		}
		for device := range p.Subjects {
			isPair := p.Subjects[device].isDevice()
			if kind&anyDevice != 0 {
				isPair = device == payer
			}
			if !isPair {
				continue
			}
			if !needsPayee {
				visit(parties{payer, device, noPayee})
				continue
			}
			for payee := range p.Subjects {
				if p.Subjects[payee].isPayee() {
					visit(parties{payer, device, payee})
				}
			}
		}
	}
}

// eachKey visits the keys of one record. There is a key for each epoch, and for each spelling of an identifier.
func (p *Payment) eachKey(kind recordKind, of parties, visit func(Key)) {
	p.eachToken(of.payer, func(payer *risk.TokenLookup) {
		p.eachToken(of.device, func(device *risk.TokenLookup) {
			switch {
			case device.Epoch != payer.Epoch:
			case of.payee == noPayee:
				visit(p.key(kind, payer, device))
			default:
				p.eachToken(of.payee, func(payee *risk.TokenLookup) {
					if payee.Epoch == payer.Epoch {
						visit(p.key(kind, payer, device, payee))
					}
				})
			}
		})
	})
}

func (p *Payment) eachToken(subject int, visit func(*risk.TokenLookup)) {
	s := &p.Subjects[subject]
	for i := range s.Asked {
		if s.isWhole(&s.Asked[i]) {
			visit(&s.Asked[i])
		}
	}
}

func (p *Payment) keys(kind recordKind) (keys []Key) {
	p.eachParties(kind, func(of parties) {
		p.eachKey(kind, of, func(k Key) { keys = append(keys, k) })
	})
	return keys
}

func (s *Subject) isPayerOrDevice() bool { return s.isPayer() || s.isDevice() }

func (p *Payment) revocationKeys(isWanted func(*Subject) bool) (keys []Key) {
	for i := range p.Subjects {
		if isWanted(&p.Subjects[i]) {
			p.eachToken(i, func(t *risk.TokenLookup) { keys = append(keys, p.key(revocation, t)) })
		}
	}
	return keys
}
