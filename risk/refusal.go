package risk

import (
	"fmt"

	"github.com/risknet/risknet/internal/problem"
)

// Refusal is the reason why the network refuses a command or one of its items. The numbers must
// never change, because they are stored in the ledger, the permanent log of all commands.
type Refusal uint8

// The refusals. Accepted is the zero value.
const (
	Accepted      Refusal = 0
	Malformed     Refusal = 1  // the bytes are not a command in this protocol
	UnknownKey    Refusal = 2  // the author or the signing key is unknown
	BadSignature  Refusal = 3  // a signature is missing or does not verify
	WrongNetwork  Refusal = 4  // the command was signed for another network
	KeyRetired    Refusal = 5  // the key was valid, but has been retired
	TooNew        Refusal = 6  // the command's time is ahead of the network's time
	TooOld        Refusal = 7  // the command or its target is too old
	BadLifetime   Refusal = 8  // the command's Time or NotAfter is out of range
	NotPermitted  Refusal = 9  // the author's role may not do this
	NeedsCosigner Refusal = 10 // more keys must sign the command
	AlreadyExists Refusal = 11
	NotFound      Refusal = 12
	Ended         Refusal = 13 // the target, such as a listing, has ended
	BadField      Refusal = 14 // a field has a value that is not allowed
	BadExpiry     Refusal = 15 // the expiry is missing, in the past or too far ahead
	EpochClosed   Refusal = 16 // the identifier was hashed with a key that is not in use
	TooMany       Refusal = 17 // a limit is reached
	BodyMismatch  Refusal = 18 // an item's body does not match its signed hash
	Unsupported   Refusal = 19 // a founding command names an unknown protocol version
	NothingToDo   Refusal = 20
	Cleared       Refusal = 21 // the report was already found to be false; from protocol 3 on
	refusalCount  Refusal = 22
)

var refusalNames = [refusalCount]string{
	Accepted: "accepted", Malformed: "malformed", UnknownKey: "unknown_key",
	BadSignature: "bad_signature", WrongNetwork: "wrong_network", KeyRetired: "key_retired",
	TooNew: "too_new", TooOld: "too_old", BadLifetime: "bad_lifetime",
	NotPermitted: "not_permitted", NeedsCosigner: "needs_cosigner",
	AlreadyExists: "already_exists", NotFound: "not_found", Ended: "ended",
	BadField: "bad_field", BadExpiry: "bad_expiry", EpochClosed: "epoch_closed",
	TooMany: "too_many", BodyMismatch: "body_mismatch", Unsupported: "unsupported",
	NothingToDo: "nothing_to_do", Cleared: "cleared",
}

func (r Refusal) String() string { return nameOf(refusalNames[:], uint8(r), "refusal") }

// Valid reports whether r is a known value.
func (r Refusal) Valid() bool { return r < refusalCount }

// ParseRefusal parses the name of a refusal, such as "too_old".
func ParseRefusal(name string) (Refusal, error) {
	n, err := parseName(refusalNames[:], name, "refusal")
	return Refusal(n), err
}

// Error is a refusal with an explanation for people. Field names the field that caused the refusal.
// Text describes the mistake and how to correct it.
type Error struct {
	Kind  Refusal
	Field string
	Text  string
	// InChinese is the Chinese translation of Text, or empty if there is none. It is never stored
	// in commands or records.
	InChinese string
}

func (e *Error) Error() string {
	if e.Field == "" {
		return fmt.Sprintf("%s: %s", e.Kind, e.Text)
	}
	return fmt.Sprintf("%s: %s: %s", e.Kind, e.Field, e.Text)
}

// Chinese returns the field and the Chinese text of the error, or "" if there is no such text. If
// Field names a kind of identifier, such as "phone", it appears as the Chinese name of that kind.
func (e *Error) Chinese() string {
	if e.InChinese == "" || e.Field == "" {
		return e.InChinese
	}
	if kind, err := ParseKind(e.Field); err == nil {
		return kind.Chinese() + "：" + e.InChinese
	}
	return e.Field + "：" + e.InChinese
}

// refuse returns a refusal with its text in both languages. The ledger records only the kind, so
// neither text can make two nodes differ.
func refuse(kind Refusal, field, format string, args ...any) *Error {
	text := problem.Errorf(format, args...)
	return &Error{Kind: kind, Field: field, Text: text.Error(), InChinese: problem.Chinese(text)}
}
