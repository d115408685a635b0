package token

import (
	"net/netip"
	"strconv"
	"strings"
	"unicode/utf8"
)

var (
	errNoScheme = newIdentifierError("is not an absolute url; include a scheme and a host, as in https://example.org/page")
	errNoHost   = newIdentifierError("has no host; use the format scheme://host/path")
	errPort     = newIdentifierError("has a port that is not a number from 0 to 65535; correct or remove the port")
	errURLChar  = newIdentifierError("contains a space or a backslash; percent-encode the character, or copy the url from a browser's address bar")
	errBracket  = newIdentifierError("has a host in brackets that is not an IPv6 address; use a form such as [2001:db8::1], without a zone")
)

var defaultPorts = map[string]string{"http": "80", "https": "443", "ws": "80", "wss": "443", "ftp": "21"}

// normaliseURL normalises a URL (RFC 3986 section 6.2.2), so that all spellings of a listed page
// match. It lower-cases the scheme and host, resolves dot segments, and replaces an empty path with
// "/". It decodes unnecessary percent-escapes and upper-cases the rest. It removes the default port
// and the fragment. It also removes the user name and password, which a fraudster could vary to
// create unlimited URLs for one page.
func normaliseURL(raw string) (string, error) {
	if strings.ContainsAny(raw, " \\\u00a0\u3000") {
		return "", errURLChar
	}
	scheme, rest, found := strings.Cut(raw, "://")
	if !found || !isScheme(scheme) {
		return "", errNoScheme
	}
	scheme = strings.ToLower(scheme)
	rest, _, _ = strings.Cut(rest, "#")
	authority, tail := rest, ""
	if i := strings.IndexAny(rest, "/?"); i >= 0 {
		authority, tail = rest[:i], rest[i:]
	}
	host, err := normaliseAuthority(scheme, authority)
	if err != nil {
		return "", err
	}
	path, query, hasQuery := strings.Cut(tail, "?")
	path = resolveDots(normaliseEscapes(path))
	if hasQuery {
		path += "?" + normaliseEscapes(query)
	}
	return scheme + "://" + host + path, nil
}

func isScheme(s string) bool {
	for i := 0; i < len(s); i++ {
		c := s[i] | 0x20
		if !('a' <= c && c <= 'z') && (i == 0 || !isDigit(s[i]) && s[i] != '+' && s[i] != '-' && s[i] != '.') {
			return false
		}
	}
	return s != ""
}

// normaliseAuthority returns the host in normal form, with the port unless it is the default.
func normaliseAuthority(scheme, authority string) (string, error) {
	authority = authority[strings.LastIndexByte(authority, '@')+1:]
	host, port := authority, ""
	if i := strings.LastIndexByte(authority, ':'); i > strings.LastIndexByte(authority, ']') {
		host, port = authority[:i], authority[i+1:]
	}
	host, err := normaliseHost(host)
	if err != nil {
		return "", err
	}
	if port == "" {
		return host, nil
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return "", errPort
	}
	if port = strconv.FormatUint(n, 10); port == defaultPorts[scheme] {
		return host, nil
	}
	return host + ":" + port, nil
}

func normaliseHost(host string) (string, error) {
	if host == "" {
		return "", errNoHost
	}
	if inner, bracketed := strings.CutPrefix(host, "["); bracketed {
		addr, err := netip.ParseAddr(strings.TrimSuffix(inner, "]"))
		if err != nil || addr.Is4() || addr.Zone() != "" || !strings.HasSuffix(inner, "]") {
			return "", errBracket
		}
		if addr = addr.Unmap(); addr.Is4() {
			return addr.String(), nil
		}
		return "[" + addr.String() + "]", nil
	}
	if addr, err := netip.ParseAddr(host); err == nil && addr.Is4() {
		return addr.String(), nil
	}
	name, _, err := normaliseDomainName(host)
	return name, err
}

// hostOf returns the host of a url in normal form. It is empty for a WeChat payment code.
func hostOf(value string) string {
	_, rest, _ := strings.Cut(value, "://")
	slash := strings.IndexByte(rest, '/')
	if slash < 0 {
		return ""
	}
	rest = rest[:slash]
	if i := strings.LastIndexByte(rest, ':'); i > strings.LastIndexByte(rest, ']') {
		rest = rest[:i]
	}
	return rest
}

// normaliseEscapes percent-encodes the characters that RFC 3986 does not allow in a path or query,
// and decodes those that need no escape. A percent sign without two hex digits is encoded as well.
func normaliseEscapes(s string) string {
	const digits = "0123456789ABCDEF"
	var out strings.Builder
	for i := 0; i < len(s); i++ {
		c, escaped := s[i], false
		if c == '%' && i+2 < len(s) && unhex(s[i+1]) < 16 && unhex(s[i+2]) < 16 {
			c, escaped = unhex(s[i+1])<<4|unhex(s[i+2]), true
			i += 2
		}
		if isUnreserved(c) || !escaped && strings.IndexByte("!$&'()*+,;=:@/?", c) >= 0 {
			out.WriteByte(c)
			continue
		}
		out.Write([]byte{'%', digits[c>>4], digits[c&15]})
	}
	return out.String()
}

// isUnreserved reports whether a character never needs an escape (RFC 3986 section 2.3).
func isUnreserved(c byte) bool {
	lower := c | 0x20
	return c < utf8.RuneSelf && ('a' <= lower && lower <= 'z' || isDigit(c) || strings.IndexByte("-._~", c) >= 0)
}

// unhex returns the value of a hex digit, or at least 16 for any other character.
func unhex(c byte) byte {
	switch lower := c | 0x20; {
	case isDigit(c):
		return c - '0'
	case 'a' <= lower && lower <= 'f':
		return lower - 'a' + 10
	default:
		return 0xff
	}
}

// resolveDots removes the segments "." and ".." (RFC 3986 section 5.2.4).
func resolveDots(path string) string {
	if path == "" {
		return "/"
	}
	if !strings.Contains(path, "/.") {
		return path
	}
	var kept []string
	segments := strings.Split(path[1:], "/")
	for i, segment := range segments {
		switch segment {
		case "..":
			kept = kept[:max(0, len(kept)-1)]
		case ".":
		default:
			kept = append(kept, segment)
			continue
		}
		if i == len(segments)-1 {
			kept = append(kept, "") // a directory keeps its slash
		}
	}
	return "/" + strings.Join(kept, "/")
}
