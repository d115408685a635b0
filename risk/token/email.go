package token

import "strings"

// The maximum lengths, in bytes, of the part before the @ and of the whole address. RFC 5321
// section 4.5.3.1 allows 256 bytes for an address, including two angle brackets.
const (
	maxLocalBytes   = 64
	maxMailboxBytes = 254
)

var (
	errNoAt           = newIdentifierError("has no @, or has no text before or after the @; use the format name@domain")
	errManyAt         = newIdentifierError("has more than one @ outside quotes; enter a single address in the format name@domain")
	errLocalPartChar  = newIdentifierError("has an invalid character before the @; check the spelling, and omit any display name and angle brackets")
	errUnclosedQuote  = newIdentifierError(`has a quoted name with no closing quote directly before the @; use the format "name"@domain`)
	errLocalLong      = newIdentifierError("is longer than 64 bytes before the @, or longer than 254 bytes in total; check that it is a single address")
	errAddressLiteral = newIdentifierError("has an IP address in brackets instead of a domain; list the IP address with the kind ip")
)

// normaliseEmail returns an address with its domain in normal form. The part before the @ keeps its
// letter case but loses unnecessary quotation marks. The quoted and unquoted spellings denote the
// same mailbox (RFC 5321 section 4.1.2).
func normaliseEmail(raw string) (string, error) {
	local, host, err := splitMailbox(raw)
	if err != nil {
		return "", err
	}
	if strings.HasPrefix(host, "[") {
		return "", errAddressLiteral
	}
	name, _, err := normaliseDomainName(host)
	if err != nil {
		return "", err
	}
	if len(local) > maxLocalBytes || len(local)+1+len(name) > maxMailboxBytes {
		return "", errLocalLong
	}
	if len(raw) == len(local)+1+len(name) && strings.HasSuffix(raw, name) {
		return raw, nil
	}
	return local + "@" + name, nil
}

func splitMailbox(raw string) (local, host string, err error) {
	end := strings.IndexByte(raw, '@')
	quoted := raw[0] == '"'
	if quoted {
		if end = indexAfterClosingQuote(raw); end < 0 || end == len(raw) || raw[end] != '@' {
			return "", "", errUnclosedQuote
		}
	}
	if end <= 0 || end == len(raw)-1 {
		return "", "", errNoAt
	}
	local, host = raw[:end], raw[end+1:]
	if strings.IndexByte(host, '@') >= 0 {
		return "", "", errManyAt
	}
	if quoted {
		if inner := unquoted(local[1 : len(local)-1]); inner != "" && isAtom(inner) {
			local = inner
		}
		return local, host, nil
	}
	if !isAtom(local) {
		return "", "", errLocalPartChar
	}
	return local, host, nil
}

// unquoted removes the escaping backslashes from a quoted string (RFC 5321 section 4.1.2).
func unquoted(inner string) string {
	if strings.IndexByte(inner, '\\') < 0 {
		return inner
	}
	var b strings.Builder
	for i := 0; i < len(inner); i++ {
		if inner[i] == '\\' && i+1 < len(inner) {
			i++
		}
		b.WriteByte(inner[i])
	}
	return b.String()
}

// indexAfterClosingQuote returns the position after the closing quotation mark, or -1 if there is
// none.
func indexAfterClosingQuote(raw string) int {
	for i := 1; i < len(raw); i++ {
		switch raw[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return -1
}

// isAtom reports whether a text needs no quotation marks. It accepts dots anywhere, because some
// real mailboxes violate the RFC's rules for dots.
func isAtom(local string) bool { return !strings.ContainsAny(local, "()<>[],;:\\\"@ \u00a0\u3000") }
