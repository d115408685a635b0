package risk

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// Kind is the type of an identifier, such as a card number or a phone number. The numbers are
// stored and signed, so they must not change. Add a new kind at the end.
type Kind uint8

// The kinds of identifier.
const (
	KindMerchant Kind = 1 + iota
	KindPerson
	KindCompany
	KindAccount
	KindCard
	KindPhone
	KindEmail
	KindDevice
	KindTerminal
	KindIP
	KindDomain
	KindURL
	KindWallet
	KindMiniProgram
	KindAgent // 外包服务机构: a payment facilitator or outsourcing institution
	KindStore

	// Kinds is one more than the largest kind, for tables indexed by kind.
	Kinds
)

var kindNames = [Kinds]string{
	KindMerchant: "merchant", KindPerson: "person", KindCompany: "company",
	KindAccount: "account", KindCard: "card", KindPhone: "phone", KindEmail: "email",
	KindDevice: "device", KindTerminal: "terminal", KindIP: "ip", KindDomain: "domain",
	KindURL: "url", KindWallet: "wallet", KindMiniProgram: "mini_program",
	KindAgent: "agent", KindStore: "store",
}

func (k Kind) String() string { return nameOf(kindNames[:], uint8(k), "kind") }

var kindsInChinese = [Kinds]string{
	KindMerchant: "商户", KindPerson: "个人", KindCompany: "企业", KindAccount: "账户",
	KindCard: "银行卡", KindPhone: "手机号", KindEmail: "邮箱", KindDevice: "设备",
	KindTerminal: "终端", KindIP: "IP 地址", KindDomain: "域名", KindURL: "网址",
	KindWallet: "钱包", KindMiniProgram: "小程序", KindAgent: "外包服务机构", KindStore: "门店",
}

// Chinese returns the name of the kind in Chinese. For an unknown kind, such as a kind of a later
// version, it returns the same as String.
func (k Kind) Chinese() string {
	if k >= Kinds {
		return k.String()
	}
	return kindsInChinese[k]
}

// Valid reports whether k is a known kind.
func (k Kind) Valid() bool { return k > 0 && k < Kinds }

// ParseKind parses the name of a kind, such as "phone".
func ParseKind(name string) (Kind, error) {
	n, err := parseName(kindNames[:], name, "kind")
	return Kind(n), err
}

// AllKinds returns all kinds in the order of their numbers.
func AllKinds() []Kind {
	all := make([]Kind, 0, Kinds-1)
	for k := Kind(1); k < Kinds; k++ {
		all = append(all, k)
	}
	return all
}

// Token is the keyed hash of a normalised identifier. It is the first 16 bytes of HMAC-SHA256 with
// the token key of an [Epoch]. Within an epoch, equal identifiers of the same kind have equal
// tokens. Without the key, nobody can find the identifier from its token.
type Token [16]byte

func (t Token) String() string { return hex.EncodeToString(t[:]) }

// Epoch is the serial number of a token key. At most two token keys are in use at a time.
type Epoch uint32

// Family is the unit in which the length of a [Scope] is counted.
type Family uint8

// The families of scope.
const (
	FamilyNone   Family = 0 // the listing covers one identifier
	FamilyIPv4   Family = 1 // length is the prefix length in bits, 0–32
	FamilyIPv6   Family = 2 // length is the prefix length in bits, 0–128
	FamilyDomain Family = 3 // length is the number of labels, 1–127
)

// Scope is the range of identifiers that a listing or a protection covers. For an IP address,
// the range is a prefix of Length bits. For a domain, it is a domain of Length labels and all its
// subdomains. The scope is visible in the signed command and is not hashed, because a payment check
// looks up only the scopes that are in use.
type Scope struct {
	Family Family
	Length uint8
}

func (s Scope) String() string {
	switch s.Family {
	case FamilyIPv4:
		return fmt.Sprintf("ipv4/%d", s.Length)
	case FamilyIPv6:
		return fmt.Sprintf("ipv6/%d", s.Length)
	case FamilyDomain:
		return fmt.Sprintf("domain/%d", s.Length)
	default:
		return "exact"
	}
}

// FitsKind reports whether a listing of kind k may have this scope.
func (s Scope) FitsKind(k Kind) bool {
	switch k {
	case KindIP:
		return s.Family == FamilyIPv4 && s.Length <= 32 || s.Family == FamilyIPv6 && s.Length <= 128
	case KindDomain:
		return s.Family == FamilyDomain && s.Length >= 1 && s.Length <= 127
	default:
		return s == Scope{}
	}
}

// Broad reports whether the scope is so large that [BroadSigners] hub keys must sign its listing.
// This is true for an IPv4 prefix shorter than /16, an IPv6 prefix shorter than /32, and a whole
// top-level domain.
func (s Scope) Broad() bool {
	switch s.Family {
	case FamilyIPv4:
		return s.Length < BroadIPv4Bits
	case FamilyIPv6:
		return s.Length < BroadIPv6Bits
	case FamilyDomain:
		return s.Length < BroadLabels
	default:
		return false
	}
}

// TokenLookup is a request to find the listings of one token in the store.
type TokenLookup struct {
	Kind  Kind
	Scope Scope
	Epoch Epoch
	Token Token
}

// PrimaryToken returns the token under which a node stores its own data about a subject, such as a
// payer. This is the lookup with the subject's kind and the newest epoch. An IP address or a domain
// can have several such lookups, and the narrowest scope wins.
//
// lookups holds all tokens that a check looks up for the subject. The first must have the subject's
// kind and the newest epoch.
func PrimaryToken(kind Kind, lookups []TokenLookup) *TokenLookup {
	best := &lookups[0]
	for i := range lookups {
		if lookup := &lookups[i]; lookup.Kind == kind && lookup.Epoch == best.Epoch && lookup.Scope.Length > best.Scope.Length {
			best = lookup
		}
	}
	return best
}

// nameOf returns the name of value n of an enumeration, and parseName does the reverse. An empty
// string in names marks an unused value. typeName names the enumeration in messages.
func nameOf(names []string, n uint8, typeName string) string {
	if int(n) < len(names) && names[n] != "" {
		return names[n]
	}
	return fmt.Sprintf("%s(%d)", typeName, n)
}

func parseName(names []string, name, typeName string) (uint8, error) {
	for n, candidate := range names { // a plain loop is fast, and every check calls this often
		if candidate == name && name != "" {
			return uint8(n), nil
		}
	}
	known := slices.DeleteFunc(slices.Clone(names), func(n string) bool { return n == "" })
	return 0, problem.Errorf("%s: %q is not known; use one of %s", typeName, name, strings.Join(known, ", "))
}
