package token

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Codes is the directory of institution codes, indexed for computing tokens. A token is a keyed
// hash of an identifier.
//
// Identifiers of merchants and accounts begin with the code of an acquirer or bank, and one
// institution can have several codes and names. The directory lets a payment check find a listing
// no matter which code or name the listing uses.
//
// Codes is immutable. A nil *Codes is an empty directory.
type Codes struct {
	isComplete bool
	names      [risk.Kinds]map[string]institutionName
	// withoutZeros has the numeric codes without leading zeros, which a spreadsheet removes and a host may add. An entry
	// has no institution if several would fit.
	withoutZeros  [risk.Kinds]map[string]institutionName
	absorbedNames [risk.Kinds]int // the highest index of an absorbed code among an institution's names
}

type institutionName struct {
	institution *institution
	isRetired   bool
	isAbsorbed  bool
}

type institution struct {
	// names contains every name that listings may use. The first is the main code, which new listings
	// use.
	names []string
}

// maxLookupNames limits the number of names under which one value is looked up. A check may make
// risk.MaxTokenLookups lookups in total. It may have risk.MaxSubjects subjects, and looks up each
// under as many as risk.MaxLiveEpochs hashing keys. Two is subtracted because an account is also
// looked up under its branch code and as a card number.
const maxLookupNames = risk.MaxTokenLookups/risk.MaxSubjects/risk.MaxLiveEpochs - 2

// NewCodes indexes the directory as of now, in Unix milliseconds. It returns nil if the directory
// is empty.
func NewCodes(directory *risk.InstitutionCodes, now int64) *Codes {
	if len(directory.List) == 0 {
		return nil
	}
	c := &Codes{isComplete: directory.Closed}
	for i := range directory.List {
		entry := &directory.List[i]
		for _, kind := range risk.AllKinds() {
			if entry.Kinds.Has(kind) && risk.KindsWithCodes.Has(kind) {
				c.add(kind, entry, now)
			}
		}
		if entry.Kinds.Has(risk.KindAccount) { // a wallet is an account at its operator
			c.addOperator(entry, now)
		}
	}
	return c
}

func (c *Codes) add(kind risk.Kind, entry *risk.InstitutionCodeEntry, now int64) {
	if c.names[kind] == nil {
		c.names[kind], c.withoutZeros[kind] = map[string]institutionName{}, map[string]institutionName{}
	}
	inst, isRetired := &institution{}, entry.Names[0].RetiredAt != 0
	for i, name := range entry.Names {
		if i == 0 || name.NeedsLookupAt(now) {
			c.addName(kind, name.Name, institutionName{inst, isRetired || name.RetiredAt != 0, name.IsAbsorbed})
			c.addWithoutZeros(kind, name.Name)
		}
	}
	for _, name := range inst.names { // a BIC is also written with the branch code XXX
		longBIC := name + headOfficeBranch
		if _, exists := c.names[kind][longBIC]; exists || !isBIC(name) {
			continue
		}
		c.names[kind][longBIC] = institutionName{institution: inst, isRetired: c.names[kind][name].isRetired}
		if len(inst.names) < maxLookupNames {
			inst.names = append(inst.names, longBIC)
		}
	}
}

func (c *Codes) addName(kind risk.Kind, text string, name institutionName) {
	if name.isAbsorbed {
		c.absorbedNames[kind] = max(c.absorbedNames[kind], len(name.institution.names))
	}
	name.institution.names, c.names[kind][text] = append(name.institution.names, text), name
}

func (c *Codes) addWithoutZeros(kind risk.Kind, code string) {
	short, name := strings.TrimLeft(code, "0"), c.names[kind][code]
	if short == "" || !isDigits(code) || kind == risk.KindAccount && sharedClearingNumbers[short] {
		return
	}
	if other, exists := c.withoutZeros[kind][short]; exists && other.institution != name.institution {
		name = institutionName{}
	}
	c.withoutZeros[kind][short] = name
}

// headOfficeBranch is the optional branch code that denotes the head office in an 11-character BIC (ISO
// 9362).
const headOfficeBranch = "XXX"

// find returns the institution whose code is the prefix of the normalised value, and the index at
// which the code ends. If an account begins with a branch code, find returns the bank. The bank is
// identified by the first three digits of a CNAPS number, or by the first eight characters of a
// BIC.
func (c *Codes) find(kind risk.Kind, value string) (name institutionName, codeEnd int) {
	if kind == risk.KindWallet {
		return c.findOperator(value)
	}
	if c == nil || c.names[kind] == nil {
		return institutionName{}, -1
	}
	codeEnd = strings.IndexByte(value, '/')
	if codeEnd < 0 { // an IBAN has no code
		return institutionName{}, -1
	}
	code := value[:codeEnd]
	name, known := c.names[kind][code]
	if !known {
		name, known = c.withoutZeros[kind][strings.TrimLeft(code, "0")]
	}
	switch {
	case known || kind != risk.KindAccount:
	case len(code) == cnapsDigits && isDigits(code):
		name = c.names[kind][code[:bankDigits]]
	case len(code) == 11 && isBIC(code[:8]):
		name = c.names[kind][code[:8]]
	}
	return name, codeEnd
}

// In the China National Advanced Payment System (CNAPS), a branch has a 12-digit number. The first
// three digits identify the bank.
const (
	cnapsDigits = 12
	bankDigits  = 3
)

// Canonical replaces the code in a normalised value with the institution's main code. It returns
// the value unchanged if the code is not in the directory.
func (c *Codes) Canonical(kind risk.Kind, value string) string {
	name, codeEnd := c.find(kind, value)
	if name.institution == nil || value[:codeEnd] == name.institution.names[0] {
		return value
	}
	return name.institution.names[0] + value[codeEnd:]
}

// isPadded reports whether a value's code is one of the directory's with zeros in front.
func (c *Codes) isPadded(kind risk.Kind, value string) bool {
	if c == nil || !strings.HasPrefix(value, "0") {
		return false
	}
	code, _, _ := strings.Cut(value, "/")
	return c.names[kind][code].institution == nil && c.names[kind][strings.TrimLeft(code, "0")].institution != nil
}

// AppendAliases appends to dst the other spellings under which a normalised value may be listed.
// There is one spelling for each name of the institution except the main code, including retired
// names. If the value's code is none of these, as with a branch code, it also appends the value itself.
func (c *Codes) AppendAliases(dst []string, kind risk.Kind, value string) []string {
	name, codeEnd := c.find(kind, value)
	if name.institution == nil {
		return dst
	}
	for _, alias := range name.institution.names[1:] {
		dst = append(dst, alias+value[codeEnd:])
	}
	if !slices.Contains(name.institution.names, value[:codeEnd]) {
		dst = append(dst, value)
	}
	return dst
}

// CodeState is the state of an identifier's code in the directory.
type CodeState uint8

// The states of a code.
const (
	CodeKnown   CodeState = iota // the code is in use, or the value needs no code
	CodeUnknown                  // no institution has this code
	CodeRetired                  // the code is retired, or the whole institution is retired
)

// StateOf returns the state of the code in a normalised value, and the code.
func (c *Codes) StateOf(kind risk.Kind, value string) (CodeState, string) {
	name, codeEnd := c.find(kind, value)
	switch {
	case codeEnd < 0:
		return CodeKnown, ""
	case name.institution == nil:
		return CodeUnknown, value[:codeEnd]
	case name.isRetired:
		return CodeRetired, value[:codeEnd]
	}
	return CodeKnown, value[:codeEnd]
}

// Current returns an institution's main code. name may be any code or name of the institution, even
// a retired one. The result is empty if there is no such institution, or if its main code is
// retired.
func (c *Codes) Current(kind risk.Kind, name string) string {
	separator := "/"
	if kind == risk.KindWallet {
		separator = ":"
	}
	entry, _ := c.find(kind, name+separator)
	if entry.institution == nil || c != nil && c.names[kind][entry.institution.names[0]].isRetired {
		return ""
	}
	return entry.institution.names[0]
}

// IsComplete reports whether the directory has been declared complete. If so, new listings must use
// codes from the directory.
func (c *Codes) IsComplete() bool { return c != nil && c.isComplete }

// InUse returns the sorted codes and names for a kind, omitting retired names.
func (c *Codes) InUse(kind risk.Kind) (names []string) {
	if c != nil {
		for name, entry := range c.names[kind] {
			if !entry.isRetired {
				names = append(names, name)
			}
		}
	}
	if kind == risk.KindWallet {
		names = slices.AppendSeq(names, maps.Keys(walletOperators))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// WithCodes returns a copy of the keyring that uses the directory c. The copy creates listings
// under an institution's main code, and looks up values under all of the institution's names.
func (r *Keyring) WithCodes(c *Codes) *Keyring {
	withCodes := *r
	withCodes.codes = c
	return &withCodes
}

// appendCodeTokens appends the tokens of a value under each name of its institution, beginning with
// the main code.
func (r *Keyring) appendCodeTokens(dst []risk.TokenLookup, kind risk.Kind, value string) []risk.TokenLookup {
	name, codeEnd := r.codes.find(kind, value)
	if name.institution == nil {
		return appendTokens(r, dst, kind, risk.Scope{}, value)
	}
	var buffer [128]byte
	for _, alias := range name.institution.names {
		dst = appendTokens(r, dst, kind, risk.Scope{}, append(append(buffer[:0], alias...), value[codeEnd:]...))
	}
	if !slices.Contains(name.institution.names, value[:codeEnd]) {
		dst = appendTokens(r, dst, kind, risk.Scope{}, value)
	}
	return dst
}

// appendCardTokens appends card tokens if the account number is a valid card number. Many banks use
// the card number as the account number, so a listing of the card also applies to the account.
func (r *Keyring) appendCardTokens(dst []risk.TokenLookup, account string) []risk.TokenLookup {
	if number, isCard := accountAsCard(account); isCard {
		return appendTokens(r, dst, risk.KindCard, risk.Scope{}, number)
	}
	return dst
}

func accountAsCard(account string) (number string, isCard bool) {
	number = account[strings.IndexByte(account, '/')+1:]
	if len(number) == len(account) || len(number) < 12 || len(number) > 19 || !isDigits(number) {
		return "", false
	}
	_, err := normaliseCard(number)
	return number, err == nil || strings.HasPrefix(number, unionPayPrefix) // see CardWithoutLuhn
}

var (
	errCodeSlash  = newIdentifierError("has a slash; enter only the institution's code, which is the part of an identifier before the slash")
	errCodeLong   = newIdentifierError("is longer than 64 bytes; enter the institution's code or short name")
	errCodeShared = newIdentifierError("stands for many banks (such as all city commercial banks); use the bank's BIC, its name and the full CNAPS numbers of its branches")
)

// sharedClearingNumbers are the CNAPS prefixes that belong to a group of banks rather than to one
// bank: city commercial (313), rural commercial (314), rural cooperative (317), village (320) and
// private banks (323), and urban (401) and rural credit cooperatives (402).
var sharedClearingNumbers = newSet("313", "314", "317", "320", "323", "401", "402")

// NormaliseCode returns an institution's code or name as it appears in normalised values. Any error
// is a [risk.Error] for the field "name".
func NormaliseCode(kinds risk.KindSet, raw string) (string, error) {
	name, err := trimAndValidate(raw, limits{raw: MaxRawBytes, errRaw: errCodeLong})
	if err == nil {
		name = strings.Join(strings.Fields(toUpperNFKC(name)), " ")
		if shortBIC := strings.TrimSuffix(name, headOfficeBranch); isBIC(shortBIC) {
			name = shortBIC
		}
		switch {
		case strings.Contains(name, "/"):
			err = errCodeSlash
		case strings.ContainsFunc(name, isInvisible):
			err = errInvisible
		case len(name) > risk.MaxInstitutionNameBytes:
			err = errCodeLong
		case kinds.Has(risk.KindAccount) && sharedClearingNumbers[name]:
			err = errCodeShared
		}
	}
	if err != nil {
		return "", &risk.Error{Kind: risk.BadField, Field: "name", Text: err.Error(), InChinese: problem.Chinese(err)}
	}
	return name, nil
}

// UnknownCode returns a note that says that an institution code is not in the directory. The note
// is added to the answer of a check.
func UnknownCode(kind risk.Kind, code string) string {
	if text, isAlias := walletAliasNote(code); isAlias {
		return text.String()
	}
	return fmt.Sprintf("no institution has the code %q, so this %s was looked up under that code only; run risknet institution code list to see all codes", code, kind)
}

// UnknownCodeChinese is [UnknownCode] in Chinese.
func UnknownCodeChinese(code string) string {
	if text, isAlias := walletAliasNote(code); isAlias {
		return text.Chinese()
	}
	return fmt.Sprintf(i18n.Chinese("no institution has the code %s, so only that code was looked up; check the code, or ask the hub to add it"), code)
}
