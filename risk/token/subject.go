package token

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Version is the version of the normal forms. It is hashed into each token, so tokens from
// different versions never match.
const Version byte = 1

// The lengths of identifiers, in bytes.
const (
	// MaxRawBytes limits the length of an identifier before normalisation. URLs use MaxRawURLBytes
	// instead. Within these limits, normalisation takes at most about a millisecond.
	MaxRawBytes    = 1_024
	MaxRawURLBytes = 4_096
	// MaxValueBytes limits the length after normalisation. URLs use MaxURLBytes instead.
	MaxValueBytes = 255
	MaxURLBytes   = 2_048
)

// Subject is an identifier in normal form. When it is printed, only its kind and scope appear.
type Subject struct {
	Kind  risk.Kind
	Value string     // the normal form; it is as confidential as the identifier
	Scope risk.Scope // the range that a listing covers; set only for the kinds ip and domain
	// Former is the first release's normal form of the same input, or "" if that equals Value or
	// does not exist. Older listings use this form.
	Former string

	// The plain form is computed from these fields if they are set, and otherwise from Value.
	unwrapped   string // the normal form of the input without the brackets or other marks around it
	orderedName string // a person's name with Chinese characters, before its words were sorted

	walletAlias string // see [Subject.WalletAlias]
}

// Weak reports whether s is only weak evidence of identity, because several parties can share it.
func (s Subject) Weak() bool { return Weak(s.Kind, s.Value) }

func (s Subject) String() string { return fmt.Sprintf("%s (%s, withheld)", s.Kind, s.Scope) }

// Format prints the subject without its value, regardless of the formatting verb.
func (s Subject) Format(f fmt.State, _ rune) { io.WriteString(f, s.String()) }

// LogValue describes the subject for logs, without its value.
func (s Subject) LogValue() slog.Value { return slog.StringValue(s.String()) }

// Weak reports whether several parties can share the same normalised value, such as the name of a person
// or a company. One report of such a value is not enough to stop a payment.
func Weak(kind risk.Kind, value string) bool {
	switch kind {
	case risk.KindPerson, risk.KindCompany, risk.KindAgent:
		return strings.HasPrefix(value, namePrefix)
	}
	return false
}

// normaliser returns the normal form of an identifier, or an *identifierError. The argument must be
// non-empty, valid UTF-8 with no control characters and no leading or trailing spaces.
type normaliser func(raw string) (value string, scope risk.Scope, err error)

var normalisers = [risk.Kinds]normaliser{
	risk.KindMerchant:    withoutScope(normaliseAcquirerNumber),
	risk.KindPerson:      withoutScope(normalisePerson),
	risk.KindCompany:     withoutScope(normaliseCompany),
	risk.KindAccount:     withoutScope(normaliseAccount),
	risk.KindCard:        withoutScope(normaliseCard),
	risk.KindPhone:       withoutScope(normalisePhone),
	risk.KindEmail:       withoutScope(normaliseEmail),
	risk.KindDevice:      withoutScope(keepUnchanged),
	risk.KindTerminal:    withoutScope(normaliseAcquirerNumber),
	risk.KindIP:          normaliseIP,
	risk.KindDomain:      normaliseDomain,
	risk.KindURL:         withoutScope(normaliseURL),
	risk.KindWallet:      withoutScope(normaliseWallet),
	risk.KindMiniProgram: withoutScope(keepUnchanged),
	risk.KindAgent:       withoutScope(normaliseCompany),
	risk.KindStore:       withoutScope(normaliseAcquirerNumber),
}

// withoutScope returns a normaliser for a kind whose listings cover only the value itself.
func withoutScope(normalise func(string) (string, error)) normaliser {
	return func(raw string) (string, risk.Scope, error) {
		value, err := normalise(raw)
		return value, risk.Scope{}, err
	}
}

// Normalise converts an identifier to its normal form, ignoring surrounding spaces. Any error is a
// [*risk.Error] of kind [risk.BadField]. Its Field is the identifier's kind, such as "card".
func Normalise(kind risk.Kind, raw string) (Subject, error) {
	raw, err := validateInput(kind, raw)
	if err != nil {
		return Subject{}, err
	}
	s := Subject{Kind: kind}
	if err = s.normalise(raw, validators[kind]); err != nil {
		return Subject{}, invalidValueError(kind, err)
	}
	return s, nil
}

// normalise fills s from raw. The caller must first pass raw through validateInput. The optional
// validate function rejects well-formed values that cannot exist.
func (s *Subject) normalise(raw string, validate func(value string) error) error {
	err := s.setNormalForm(raw, validate)
	if err == nil {
		s.recordUnwrapped(raw)
		if s.Kind == risk.KindWallet {
			s.recordWalletAlias(raw)
		}
	}
	return err
}

func (s *Subject) setNormalForm(raw string, validate func(value string) error) error {
	respelled, err := s.respell(raw)
	if err != nil {
		return err
	}
	if value, ok := normaliseSpecialCase(s.Kind, respelled); ok {
		s.Value = value
		s.recordFormer(raw)
		return nil
	}
	if s.Value, s.Scope, err = firstReleaseForm(s.Kind, respelled); err != nil {
		if isScientificNotation(respelled) {
			return errScientificNotation
		}
		if s.Kind == risk.KindPerson && lengthenChineseID(respelled) != respelled {
			return errShortID
		}
		return err
	}
	if isScientificNotation(s.Value) {
		return errScientificNotation
	}
	if validate != nil {
		if err := validate(s.Value); err != nil {
			return err
		}
	}
	if respelled != raw {
		s.recordFormer(raw)
	}
	return nil
}

// normaliseSpecialCase normalises the values that the first release's normalisers would reject or
// corrupt. It returns false for all other values.
func normaliseSpecialCase(kind risk.Kind, respelled string) (string, bool) {
	switch kind {
	case risk.KindURL:
		return normaliseWeChatPayCode(kind, respelled)
	case risk.KindWallet: // a wallet whose operator has a non-ASCII name
		return respelled, !isASCII(respelled) && strings.Contains(respelled, ":")
	default:
		return "", false
	}
}

// recordFormer sets s.Former if the first release normalised raw differently.
func (s *Subject) recordFormer(raw string) {
	if first, _, err := firstReleaseForm(s.Kind, raw); err == nil && first != s.Value {
		s.Former = first
	}
}

// validateInput validates the kind and the text of an identifier, and returns the trimmed text.
func validateInput(kind risk.Kind, raw string) (string, error) {
	if !kind.Valid() {
		english, chinese := i18n.Both("is unknown to this version; use a kind such as card, phone or ip")
		return "", &risk.Error{Kind: risk.BadField, Field: "kind", Text: english, InChinese: chinese}
	}
	raw, err := trimAndValidate(raw, limitsOf(kind))
	if err != nil {
		return "", invalidValueError(kind, err)
	}
	return raw, nil
}

// identifierError is an error in an identifier. It describes the problem and the remedy.
// All texts are constants, so they cannot leak the identifier.
type identifierError struct{ text string }

func newIdentifierError(text string) *identifierError { return &identifierError{text} }

func (f *identifierError) Error() string { return f.text }

func (f *identifierError) Chinese() string { return i18n.Key{English: f.text}.Chinese() }

func invalidValueError(kind risk.Kind, err error) error {
	return &risk.Error{Kind: risk.BadField, Field: kind.String(), Text: err.Error(), InChinese: problem.Chinese(err)}
}

var (
	errEmpty        = newIdentifierError("is empty; enter a value")
	errRawLong      = newIdentifierError("is longer than 1024 bytes; enter a single identifier")
	errRawURLLong   = newIdentifierError("is longer than 4096 bytes; enter a single url")
	errNotUTF8      = newIdentifierError("is not UTF-8 text; convert the input to UTF-8")
	errControl      = newIdentifierError("contains a control character; enter a single identifier, without tabs or line breaks")
	errInvisible    = newIdentifierError("contains an invisible character; remove the character, or type the identifier instead of pasting it")
	errLong         = newIdentifierError("is longer than 255 bytes in normal form; check that it is a single identifier")
	errURLLong      = newIdentifierError("is longer than 2048 bytes in normal form; list its domain instead")
	errAcquirerForm = newIdentifierError("does not have two parts; use the format acquirer/number")
)

// limits holds the maximum lengths of an identifier before and after normalisation, and the errors
// for exceeding them.
type limits struct {
	raw, value       int
	errRaw, errValue *identifierError
}

func limitsOf(kind risk.Kind) limits {
	if kind == risk.KindURL {
		return limits{MaxRawURLBytes, MaxURLBytes, errRawURLLong, errURLLong}
	}
	return limits{MaxRawBytes, MaxValueBytes, errRawLong, errLong}
}

// trimAndValidate trims surrounding spaces. It rejects text that is empty, too long or not UTF-8,
// or that contains control characters.
func trimAndValidate(raw string, limits limits) (string, error) {
	if len(raw) > limits.raw {
		return "", limits.errRaw
	}
	raw = strings.TrimSpace(raw)
	if raw == "" {
		return "", errEmpty
	}
	for i := 0; i < len(raw); i++ {
		if c := raw[i]; c < ' ' || c == 0x7f {
			return "", errControl
		} else if c >= utf8.RuneSelf {
			return raw, validateRunes(raw[i:])
		}
	}
	return raw, nil
}

func validateRunes(raw string) error {
	if !utf8.ValidString(raw) {
		return errNotUTF8
	}
	if strings.ContainsFunc(raw, unicode.IsControl) {
		return errControl
	}
	return nil
}
