package token

import (
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"

	"github.com/risknet/risknet/risk"
)

// The maximum lengths of a name and a label, in bytes (RFC 1035 section 2.3.4, without the root).
const (
	maxNameBytes  = 253
	maxLabelBytes = 63
	// maxUnicodeNameBytes limits a name before its conversion to ASCII, which takes quadratic time.
	// The limit is large enough for the Unicode form of any valid name.
	maxUnicodeNameBytes = 1_024
)

// idnaProfile converts domain names to ASCII as browsers do (UTS 46, non-transitional). It is more
// lenient than registries, because the DNS is too. It allows hyphens anywhere in a label,
// underscores, and a mix of right-to-left and left-to-right labels. Invalid ASCII characters are
// rejected later, by countLabels.
var idnaProfile = idna.New(
	idna.MapForLookup(),
	idna.Transitional(false),
	idna.StrictDomainName(false),
	idna.CheckHyphens(false),
)

var (
	errDomainPrefix       = newIdentifierError("contains a domain name that begins with a dot or an asterisk; remove that prefix, because a listing already covers all names below the domain")
	errEmptyLabel         = newIdentifierError("contains a domain name with an empty label; separate the labels with single dots")
	errNameLong           = newIdentifierError("contains a domain name longer than 253 bytes, or a label longer than 63 bytes; check the spelling")
	errNameChar           = newIdentifierError("contains a domain name with an invalid character; use only letters, digits, hyphens, underscores and dots, without scheme, port or path")
	errIDNA               = newIdentifierError("contains an invalid internationalized domain name (UTS 46); check the spelling of each label that has non-ASCII characters or begins with xn--")
	errDomainEndsInNumber = newIdentifierError("contains a domain name that ends in a number; for an IP address, use the kind ip and write four decimal numbers separated by dots")
)

// normaliseDomain returns a name in lower case and ASCII, without the trailing dot. It also accepts
// single labels and public suffixes.
func normaliseDomain(raw string) (string, risk.Scope, error) {
	name, labels, err := normaliseDomainName(raw)
	if err != nil {
		return "", risk.Scope{}, err
	}
	return name, risk.Scope{Family: risk.FamilyDomain, Length: labels}, nil
}

// normaliseDomainName returns the normal form and the number of labels. It does not allocate if the
// name is already in normal form, as nearly all names are.
func normaliseDomainName(raw string) (name string, labels uint8, err error) {
	if strings.HasPrefix(raw, ".") && len(raw) > 1 || strings.HasPrefix(raw, "*.") {
		return "", 0, errDomainPrefix
	}
	name = raw
	if !isPlainName(name) {
		if len(raw) > maxUnicodeNameBytes {
			return "", 0, errNameLong
		}
		// Since Unicode 15.1, UTS 46 maps the capital sharp s to ß, but the earliest tokens have ss; see lowerSharpS.
		if name, err = idnaProfile.ToASCII(strings.ReplaceAll(raw, "ẞ", "ss")); err != nil {
			return "", 0, errIDNA
		}
	}
	name = strings.TrimSuffix(name, ".")
	labels, err = countLabels(name)
	if err == nil && endsInNumber(name) {
		err = errDomainEndsInNumber
	}
	if err != nil {
		return "", 0, err
	}
	return name, labels, nil
}

// isPlainName reports whether name can skip the IDNA conversion. Such a name is lower-case ASCII
// and has no Punycode (xn--) labels.
func isPlainName(name string) bool {
	for i := 0; i < len(name); i++ {
		if c := name[i]; c >= utf8.RuneSelf || 'A' <= c && c <= 'Z' {
			return false
		}
	}
	return !strings.Contains(name, "xn--")
}

func countLabels(name string) (uint8, error) {
	if len(name) > maxNameBytes {
		return 0, errNameLong
	}
	labels, start := 1, 0
	for i := 0; i <= len(name); i++ {
		if i == len(name) || name[i] == '.' {
			switch {
			case i == start:
				return 0, errEmptyLabel
			case i-start > maxLabelBytes:
				return 0, errNameLong
			case i < len(name):
				labels, start = labels+1, i+1
			}
			continue
		}
		if c := name[i]; !('a' <= c && c <= 'z' || isDigit(c) || c == '-' || c == '_') {
			return 0, errNameChar
		}
	}
	return uint8(labels), nil
}

// endsInNumber reports whether a browser would parse name as an IPv4 address, according to the URL
// standard. No top-level domain is a number (RFC 3696 section 2).
func endsInNumber(name string) bool {
	last := name[strings.LastIndexByte(name, '.')+1:]
	if digits, hex := strings.CutPrefix(last, "0x"); hex {
		return strings.Trim(digits, "0123456789abcdef") == ""
	}
	return strings.Trim(last, "0123456789") == ""
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
