package token

import (
	"bytes"
	"maps"
	"net/netip"
	"strings"

	"golang.org/x/net/publicsuffix"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// NonIdentifyingReason is the reason why an identifier does not identify a single party.
// Blacklisting such a value would affect everybody who shares it, such as all customers without a
// device id, or all companies with a domain under com.cn.
type NonIdentifyingReason uint8

const (
	Identifying  NonIdentifyingReason = iota // the identifier belongs to a single party
	Placeholder                              // marks a missing value: NULL, zeros, 无
	Unrouted                                 // not routed on the internet: 10.0.0.6, 127.0.0.1
	PublicSuffix                             // anybody can register a subdomain: com.cn, github.io
	MailProvider                             // anybody can open a mailbox there: qq.com
	numReasons
)

var reasonTexts = [numReasons]struct{ description, suggestion string }{
	Identifying:  {"identifies a single party", ""},
	Placeholder:  {"is a placeholder for a missing value", "remove it from the list"},
	Unrouted:     {"is an address inside a private network", "list the public address instead"},
	PublicSuffix: {"is a suffix below which anybody can register a name", "list the individual domains instead"},
	MailProvider: {"is a public mail provider", "list the mailboxes one by one"},
}

func (n NonIdentifyingReason) String() string { return reasonTexts[min(n, numReasons-1)].description }

// Chinese returns the reason in Chinese.
func (n NonIdentifyingReason) Chinese() string { return i18n.Chinese(n.String()) }

// Suggestion returns advice on what to do instead of blacklisting the value.
func (n NonIdentifyingReason) Suggestion() string {
	return reasonTexts[min(n, numReasons-1)].suggestion
}

// WhyNonIdentifying returns the reason why an identifier should not be blacklisted, or Identifying
// if it may be.
func WhyNonIdentifying(s Subject) NonIdentifyingReason {
	switch s.Kind {
	case risk.KindIP:
		if prefix, err := netip.ParsePrefix(s.Value); err == nil && isUnrouted(prefix) {
			return Unrouted
		}
	case risk.KindDomain:
		if isPublicSuffix(s.Value) {
			return PublicSuffix
		}
		if mailProviders[s.Value] {
			return MailProvider
		}
	case risk.KindEmail:
		local, host, _ := strings.Cut(s.Value, "@")
		name, _, _ := strings.Cut(host, ".")
		if isPlaceholder(local) && isPlaceholder(name) || isMasked(local) || mailProviders[host] && nullMailboxes[local] {
			return Placeholder
		}
	case risk.KindURL:
		if addr, err := netip.ParseAddr(strings.Trim(hostOf(s.Value), "[]")); err == nil && isUnrouted(singleAddressPrefix(addr)) {
			return Unrouted
		}
	case risk.KindPerson, risk.KindCompany, risk.KindAgent:
		name, isName := strings.CutPrefix(s.Value, namePrefix)
		if isName && (alwaysPlaceholders[strings.ToLower(name)] || strings.Contains(name, "**") || s.Kind == risk.KindPerson && strings.Contains(name, "*")) {
			return Placeholder
		}
		if number := afterLastSlash(s.Value); !isName && (isZeros(number) || isMaskedOrRounded(number) || isRepeated(number)) {
			return Placeholder
		}
	case risk.KindMerchant, risk.KindTerminal, risk.KindStore, risk.KindAccount:
		acquirer, number, hasSlash := strings.Cut(s.Value, "/")
		switch {
		case !isDigits(number) && isPlaceholder(s.Value), hasSlash && (isPlaceholder(number) || isMaskedOrRounded(number)): // test the whole value too, because n/a contains a slash
			return Placeholder
		// A merchant number is unique only within its acquirer, so the acquirer is required. An account
		// number is useful without a bank, because it may also be a card number.
		case s.Kind != risk.KindAccount && (alwaysPlaceholders[strings.ToLower(acquirer)] || isZeros(acquirer)):
			return Placeholder
		}
	case risk.KindWallet:
		chain, number, _ := strings.Cut(s.Value, ":")
		if isZeros(number) || !chains[chain] && (isPlaceholder(number) || isMaskedOrRounded(number)) {
			return Placeholder
		}
	default:
		if isPlaceholder(s.Value) || isMaskedOrRounded(s.Value) {
			return Placeholder
		}
	}
	return Identifying
}

// WhyLookupIgnored is like [WhyNonIdentifying], but for a single lookup in a check of s.
// It returns the reason to ignore a listing found by that lookup, or Identifying if the listing
// applies. For example, a listing of a mail provider does not apply to the provider's mailboxes,
// and a listing of a public suffix does not apply to its subdomains.
func WhyLookupIgnored(s Subject, lookup risk.TokenLookup) NonIdentifyingReason {
	if lookup.Kind != risk.KindDomain {
		return WhyNonIdentifying(s)
	}
	name := s.Value
	switch s.Kind {
	case risk.KindEmail:
		name = name[strings.LastIndexByte(name, '@')+1:]
	case risk.KindURL:
		name = hostOf(name)
	}
	for labels := 1 + strings.Count(name, "."); labels > int(lookup.Scope.Length) && labels > 1; labels-- {
		_, name, _ = strings.Cut(name, ".")
	}
	switch {
	case isPublicSuffix(name):
		return PublicSuffix
	case s.Kind == risk.KindEmail && mailProviders[name]:
		return MailProvider
	}
	return Identifying
}

// HasPlausibleNumber reports whether the part of raw after the last slash contains two different digits and
// is not masked. It is a fast way to rule out most placeholders. A few placeholders pass this test,
// such as 123456789012345. To catch these, look up the value's hash in
// [Keyring.NonIdentifyingTokens].
func HasPlausibleNumber(raw string) bool {
	foundBits, previousBits := uint16(0), uint16(0)
	for i := len(raw) - 1; i >= 0 && raw[i] != '/'; i-- {
		currentBits := characterBits[raw[i]]
		// Two consecutive x count as a mask: if both have bitX, the shift turns it into bitMasked.
		foundBits |= currentBits | previousBits&currentBits&bitX<<1
		previousBits = currentBits
	}
	digits := foundBits & (bitX - 1)
	return digits&(digits-1) != 0 && foundBits&bitMasked == 0
}

const (
	bitX      = 1 << 10
	bitMasked = bitX << 1
)

// characterBits maps the digits to bits 0 to 9, x and X to bitX, and * to bitMasked.
var characterBits = func() (bits [256]uint16) {
	for digit := range 10 {
		bits['0'+digit] = 1 << digit
	}
	bits['*'], bits['x'], bits['X'] = bitMasked, bitX, bitX
	return bits
}()

// MayBePlaceholder is a fast test for values without a plausible number, such as most mailboxes. It looks
// at the part before an @, or else after the last slash or colon. It returns false if that part is
// neither masked, nor a word for a missing value, nor a run of one character. It allocates nothing.
func MayBePlaceholder(raw string) bool {
	part, _, isMailbox := strings.Cut(strings.TrimSpace(raw), "@")
	if !isMailbox {
		part = strings.TrimPrefix(part[strings.LastIndexAny(part, "/:")+1:], "0x")
	}
	var buffer [64]byte
	lower := buffer[:copy(buffer[:], part)]
	isRun := true
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] += 'a' - 'A'
		}
		isRun = isRun && (lower[i] == lower[0] || strings.IndexByte("-. ", c) >= 0)
	}
	isMasked := strings.ContainsAny(part, "*＊") || bytes.Contains(lower, []byte("xx"))
	return isRun || isMasked || alwaysPlaceholders[string(lower)] || placeholdersExceptInNames[string(lower)]
}

func afterLastSlash(value string) string { return value[strings.LastIndexByte(value, '/')+1:] }

// isPublicSuffix uses the list of publicsuffix.org. Any name without a dot counts as a suffix.
func isPublicSuffix(name string) bool {
	suffix, _ := publicsuffix.PublicSuffix(name)
	return suffix == name
}

// privateRanges are the address ranges that are not routed on the internet, according to IANA's
// registries of special-purpose addresses. The ranges for documentation and benchmarks are omitted,
// because examples and tests use them.
var privateRanges = mustParsePrefixes("0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12",
	"192.168.0.0/16", "255.255.255.255/32", "::/127", "fc00::/7", "fe80::/10")

func mustParsePrefixes(texts ...string) (list []netip.Prefix) {
	for _, text := range texts {
		list = append(list, netip.MustParsePrefix(text))
	}
	return list
}

// UnroutedIP reports whether an address belongs to a private network. For speed, it rules out most
// public addresses by their first two characters.
func UnroutedIP(raw string) bool {
	if len(raw) < 2 {
		return false
	}
	switch raw[0] {
	case '1': // 10, 100, 127, 169, 172, 192
		if strings.IndexByte("02679", raw[1]) < 0 {
			return false
		}
	case '0', ':', 'f', 'F', ' ':
	case '2': // 255
		if raw[1] != '5' {
			return false
		}
	default:
		return false
	}
	p, err := prefixOf(raw)
	return err == nil && isUnrouted(p)
}

func isUnrouted(p netip.Prefix) bool {
	for _, privateRange := range privateRanges {
		if privateRange.Bits() <= p.Bits() && privateRange.Contains(p.Addr()) {
			return true
		}
	}
	return false
}

// isPlaceholder reports whether value is a word for a missing value, a run of one digit, or an id
// that thousands of devices share.
func isPlaceholder(value string) bool {
	if len(value) > 64 {
		return false
	}
	if isDigits(value) { // fast path: no need to look for words
		return isZeros(value) || isRepeated(value) || sharedDevices[value]
	}
	lower := strings.ToLower(value)
	if placeholdersExceptInNames[lower] || alwaysPlaceholders[lower] || isZeros(value) {
		return true
	}
	plain := separatorRemover.Replace(lower)
	return isRepeated(plain) || sharedDevices[plain]
}

var separatorRemover = strings.NewReplacer("-", "", ":", "", ".", "", " ", "")

// isZeros reports whether value consists of zeros, as in 0000, 0x0000 or 00:00:00.
func isZeros(value string) bool {
	if value == "" || value[0] > '0' && value[0] != ':' { // starts with neither a zero nor a separator
		return false
	}
	digits := strings.TrimPrefix(separatorRemover.Replace(value), "0x")
	return digits != "" && strings.Trim(digits, "0") == ""
}

// alwaysPlaceholders are words for a missing value, and column titles. No person or company has one
// of these as its full name, although Null can be a family name.
var alwaysPlaceholders = func() map[string]bool {
	words := newSet("(null)", "[null]", "-", "--", "---", "?", "??", "???", "同上", "合计", "总计", "小计", "测试", "姓名", "账号", "账户", "卡号", "手机号", "商户号", "商户编号", "终端号", "设备号", "设备编号")
	maps.Copy(words, missingValueWords)
	return words
}()

// placeholdersExceptInNames also mark a missing value, but are accepted as names of persons and
// companies.
var placeholdersExceptInNames = newSet("na", "nan", "no", "x", "xx", "xxx", "xxxx", "#ref!", "#value!", "#name?", "#div/0!", "#null!", "#num!", "tbd", "default", "test",
	"true", "false", "imei", "imsi", "device_id", "deviceid", "merchant_id", "terminal_id", "store_id", "account_no")

// sharedDevices are ids that many devices share, written without separators. They include the dummy
// MAC address that Android shows to apps, an Android id shared by a whole series of phones, and default
// serial numbers.
var sharedDevices = newSet("020000000000", "9774d56d682e549c", "ffffffffffff", "ffffffffffffffff", "ffffffffffffffffffffffffffffffff", "0123456789abcdef", "123456789012345", "012345678912345")

// nullMailboxes are what systems write before the @ when they have no e-mail address. They count
// as placeholders only at public providers. At other domains, such a mailbox may be real.
var nullMailboxes = newSet("null", "(null)", "n/a", "nil", "none", "undefined")

// mailProviders are the domains where anybody can open a mailbox. Providers of disposable mailboxes
// are omitted, because listing their domains is useful.
var mailProviders = newSet("gmail.com", "googlemail.com", "outlook.com", "outlook.cn", "hotmail.com", "hotmail.co.uk", "hotmail.fr", "hotmail.de", "live.com", "live.cn",
	"live.co.uk", "msn.com", "yahoo.com", "yahoo.cn", "yahoo.com.cn", "yahoo.co.jp", "yahoo.co.uk", "yahoo.co.in", "yahoo.fr", "yahoo.de", "yahoo.com.br",
	"ymail.com", "rocketmail.com", "icloud.com", "me.com", "mac.com", "aol.com", "proton.me", "protonmail.com", "pm.me", "gmx.com", "gmx.de", "gmx.net", "gmx.at",
	"web.de", "t-online.de", "freenet.de", "mail.com", "mail.ru", "bk.ru", "inbox.ru", "list.ru", "rambler.ru", "yandex.ru", "yandex.com", "ya.ru", "zoho.com",
	"fastmail.com", "tutanota.com", "hey.com", "orange.fr", "wanadoo.fr", "free.fr", "laposte.net", "sfr.fr", "libero.it", "virgilio.it", "seznam.cz", "wp.pl",
	"o2.pl", "interia.pl", "uol.com.br", "bol.com.br", "terra.com.br", "comcast.net", "verizon.net", "att.net", "sbcglobal.net", "cox.net", "btinternet.com",
	"sky.com", "bigpond.com", "rediffmail.com", "naver.com", "daum.net", "hanmail.net", "nate.com", "docomo.ne.jp", "ezweb.ne.jp", "softbank.ne.jp",
	"qq.com", "vip.qq.com", "foxmail.com", "163.com", "vip.163.com", "126.com", "vip.126.com", "yeah.net", "188.com", "sina.com", "sina.cn", "vip.sina.com",
	"sohu.com", "tom.com", "139.com", "189.cn", "wo.cn", "wo.com.cn", "aliyun.com", "21cn.com", "263.net", "eyou.com", "hinet.net", "pchome.com.tw",
	"yahoo.com.hk", "yahoo.com.tw", "yahoo.com.sg", "yahoo.com.au", "yahoo.com.my", "yahoo.com.ph", "yahoo.com.vn", "yahoo.co.id", "yahoo.ca", "yahoo.es", "yahoo.it",
	"hotmail.co.jp", "hotmail.it", "hotmail.es", "outlook.de", "outlook.fr", "outlook.es", "outlook.it", "outlook.jp", "outlook.kr", "live.jp", "live.fr", "live.de", "live.hk",
	"privaterelay.appleid.com", "mail.qq.com")

func newSet(words ...string) map[string]bool {
	set := make(map[string]bool, len(words))
	for _, word := range words {
		set[word] = true
	}
	return set
}
