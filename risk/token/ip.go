package token

import (
	"net/netip"
	"strings"

	"github.com/risknet/risknet/risk"
)

var (
	errNotIP    = newIdentifierError("is not an IP address or prefix; use a form such as 192.0.2.1, 192.0.2.0/24, 2001:db8::1 or 2001:db8::/32, without a port or leading zeros")
	errZone     = newIdentifierError("has a zone suffix; remove the % and everything after it")
	errHostBits = newIdentifierError("is a prefix with host bits set; set the bits after the prefix to zero, or omit the prefix length")
)

// normaliseIP normalises an IP address or prefix. A single address becomes a /32 or /128 prefix. An
// IPv4-mapped IPv6 address (::ffff:0:0/96, RFC 4291 section 2.5.5.2) is converted to IPv4.
func normaliseIP(raw string) (string, risk.Scope, error) {
	p, err := parseIP(raw)
	if err != nil {
		return "", risk.Scope{}, err
	}
	var text [64]byte
	return string(p.AppendTo(text[:0])), scopeOf(p), nil
}

// prefixOf parses an IP address or prefix that need not be in normal form.
func prefixOf(raw string) (netip.Prefix, error) {
	raw, err := trimAndValidate(raw, limitsOf(risk.KindIP))
	if err != nil {
		return netip.Prefix{}, invalidValueError(risk.KindIP, err)
	}
	p, err := parseIP(raw)
	if err != nil {
		return netip.Prefix{}, invalidValueError(risk.KindIP, err)
	}
	return p, nil
}

func parseIP(raw string) (netip.Prefix, error) {
	if strings.IndexByte(raw, '%') >= 0 {
		return netip.Prefix{}, errZone
	}
	if strings.IndexByte(raw, '/') < 0 {
		addr, err := netip.ParseAddr(raw)
		if err != nil {
			return netip.Prefix{}, errNotIP
		}
		return singleAddressPrefix(addr), nil
	}
	p, err := netip.ParsePrefix(raw)
	if err != nil {
		return netip.Prefix{}, errNotIP
	}
	if p != p.Masked() {
		return netip.Prefix{}, errHostBits
	}
	if p.Addr().Is4In6() && p.Bits() >= 96 {
		p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
	}
	return p, nil
}

func singleAddressPrefix(addr netip.Addr) netip.Prefix {
	addr = addr.Unmap()
	return netip.PrefixFrom(addr, addr.BitLen())
}

func scopeOf(p netip.Prefix) risk.Scope {
	family := risk.FamilyIPv6
	if p.Addr().Is4() {
		family = risk.FamilyIPv4
	}
	return risk.Scope{Family: family, Length: uint8(p.Bits())}
}
