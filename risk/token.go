package risk

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/bilingual"
)

// Kind is the kind of an identifier. The numbers are part of the formats, so a new kind gets the
// next one.
type Kind uint8

// The kinds of subject.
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

// Chinese returns the name of the kind in Chinese.
func (k Kind) Chinese() string { return kindsInChinese[min(k, Kinds-1)] }

// Valid reports whether this protocol knows the kind.
func (k Kind) Valid() bool { return k > 0 && k < Kinds }

// ParseKind reads a kind's name.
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

// Token is the keyed pseudonym of one normalised identifier: the first 16 bytes of HMAC-SHA256
// under the key of an epoch. Equal identifiers of one kind have equal tokens within an epoch.
// Without the key, nobody can find the identifier of a token.
type Token [16]byte

func (t Token) String() string { return hex.EncodeToString(t[:]) }

// Epoch numbers a token key. At most two epochs are live at a time.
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

// Scope says how much a listing covers: an address prefix with this number of bits, or a domain
// with this number of labels and all domains below it. It is signed in clear, because checks look
// up only scopes that are in use.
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

// Broad reports whether the scope covers so much that one key is not enough to list it: an IPv4
// prefix shorter than /16, an IPv6 prefix shorter than /32, or a whole top-level domain.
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

// TokenLookup is one lookup in the store: is this token listed under this kind?
type TokenLookup struct {
	Kind  Kind
	Scope Scope
	Epoch Epoch
	Token Token
}

// PrimaryToken returns the token under which a node remembers a subject, among the tokens that a check
// looks up for the subject. It is the one of the subject's own kind and the newest epoch, which
// must be the first in the list. For an address or a domain, it has the narrowest scope.
func PrimaryToken(kind Kind, asked []TokenLookup) *TokenLookup {
	best := &asked[0]
	for i := range asked {
		if a := &asked[i]; a.Kind == kind && a.Epoch == best.Epoch && a.Scope.Length > best.Scope.Length {
			best = a
		}
	}
	return best
}

// nameOf and parseName convert the number of an enumeration to its name, and back. An empty name
// means that the number is not in use.
func nameOf(names []string, n uint8, what string) string {
	if int(n) < len(names) && names[n] != "" {
		return names[n]
	}
	return fmt.Sprintf("%s(%d)", what, n)
}

func parseName(names []string, name, what string) (uint8, error) {
	for n, candidate := range names { // a plain loop, because each check does this often
		if candidate == name && name != "" {
			return uint8(n), nil
		}
	}
	known := slices.DeleteFunc(slices.Clone(names), func(n string) bool { return n == "" })
	return 0, bilingual.Errorf("%[2]q 无法识别，请使用：%[3]s", "%s: %q is not known; use one of %s", what, name, strings.Join(known, ", "))
}
