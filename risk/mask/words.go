package mask

import (
	"regexp"
	"strings"
	"unicode"

	"github.com/risknet/risknet/risk"
)

// findEmails finds e-mail addresses. In Chinese prose, there may be no space around an address. So
// if the character next to the @ is ASCII, that side of the address ends at the first non-ASCII
// character.
func (s *scanner) findEmails() {
	for pos, r := range s.runes {
		if r != '@' {
			continue
		}
		from, to := s.mailboxStart(pos), s.domainEnd(pos+1)
		if from < pos && to > pos+1 {
			s.add(risk.KindEmail, from, to)
		}
	}
}

// maxMailboxLength is the RFC 5321 limit for the part before the @, plus two quotes.
const maxMailboxLength = 66

// mailboxStart returns the start of the address whose @ is at index pos.
func (s *scanner) mailboxStart(pos int) int {
	if pos > 0 && s.runes[pos-1] == '"' {
		for from := pos - 2; from >= max(0, pos-maxMailboxLength); from-- {
			if s.runes[from] == '"' {
				return from
			}
		}
		return pos
	}
	asciiOnly := pos > 0 && s.runes[pos-1] <= unicode.MaxASCII
	from := pos
	for from > max(0, pos-maxMailboxLength) && isMailboxCharacter(s.runes[from-1], asciiOnly) {
		from--
	}
	return from
}

func isMailboxCharacter(r rune, asciiOnly bool) bool {
	if r > unicode.MaxASCII {
		return !asciiOnly && (unicode.IsLetter(r) || unicode.IsDigit(r))
	}
	return isDigit(r) || isLetter(r) || strings.ContainsRune("!#$%&'*+/=?^_`{|}~.-", r)
}

// domainEnd returns the end of the domain after an @. The last label of a domain has at least two
// letters, so 3@2.50 is a price and not an address.
func (s *scanner) domainEnd(from int) (end int) {
	if from == len(s.runes) || !isDomainCharacter(s.runes[from], false) {
		return from
	}
	asciiOnly, labels, labelStart := s.runes[from] <= unicode.MaxASCII, 0, from
	end = from
	for pos := from; ; pos++ {
		if pos < len(s.runes) && (isDomainCharacter(s.runes[pos], asciiOnly) || s.runes[pos] == '-') {
			continue
		}
		if pos == labelStart {
			return end
		}
		if labels++; labels > 1 && isTopLevelDomain(s.runes[labelStart:pos]) {
			end = pos
		}
		if pos == len(s.runes) || s.runes[pos] != '.' {
			return end
		}
		labelStart = pos + 1
	}
}

func isDomainCharacter(r rune, asciiOnly bool) bool {
	if r > unicode.MaxASCII {
		return !asciiOnly && unicode.IsLetter(r)
	}
	return isDigit(r) || isLetter(r)
}

// isTopLevelDomain reports whether a label can be a top-level domain, such as com, cn, 中国 or xn--fiqs8s.
func isTopLevelDomain(label []rune) bool {
	letters := 0
	for _, r := range label {
		if !isDigit(r) && r != '-' {
			letters++
		}
	}
	return letters >= 2
}

const minIBANLength, maxIBANLength = 15, 34

// findIBANs finds account numbers that begin with a country code and two check digits.
func (s *scanner) findIBANs() {
	for from := 0; from+minIBANLength <= len(s.runes); from++ {
		r := s.runes[from:]
		if !isLetter(r[0]) || !isLetter(r[1]) || !isDigit(r[2]) || !isDigit(r[3]) || from > 0 && isLetter(s.runes[from-1]) {
			continue
		}
		number := make([]rune, 0, maxIBANLength)
		for i := 0; i < len(r) && len(number) < maxIBANLength; i++ {
			if isSeparator(r[i]) && !isSeparator(r[i-1]) {
				continue
			}
			if !isDigit(r[i]) && !isLetter(r[i]) {
				break
			}
			isEnd := i+1 == len(r) || !isDigit(r[i+1]) && !isLetter(r[i+1])
			if number = append(number, r[i]); isEnd && len(number) >= minIBANLength && isValid(risk.KindAccount, string(number)) {
				s.add(risk.KindAccount, from, from+i+1)
				from += i
				break
			}
		}
	}
}

// minForeignPhoneDigits is the minimum number of digits after a +. It excludes amounts such as
// +50000000.
const minForeignPhoneDigits = 10

// maxForeignPhoneLength is long enough for any E.164 number, even with a separator after each digit.
const maxForeignPhoneLength = 30

// findForeignPhones finds phone numbers that begin with +.
func (s *scanner) findForeignPhones() {
	for from, r := range s.runes {
		if r != '+' {
			continue
		}
		digits, end := 0, 0
		for pos := from + 1; pos < min(len(s.runes), from+maxForeignPhoneLength); pos++ {
			switch r := s.runes[pos]; {
			case isDigit(r):
				digits++
				isLast := pos+1 == len(s.runes) || !isDigit(s.runes[pos+1])
				if isLast && digits >= minForeignPhoneDigits && isValid(risk.KindPhone, string(s.runes[from:pos+1])) {
					end = pos + 1
				}
				continue
			case isSeparator(r) || r == '(':
				continue
			}
			break
		}
		if end > 0 {
			s.add(risk.KindPhone, from, end)
		}
	}
}

// labelPattern matches a label, such as "account no.", at the end of the text that precedes a
// number. A 12-digit bank code followed by a slash also counts as a label. A labelled number is
// masked even if it cannot be validated.
var labelPattern = regexp.MustCompile(`(?i)` + labels + `(?:` + labelFiller + `)*$|\b\d{12}/$`)

const (
	labels      = `(?:(身份证|证件|护照|passport|\bid card)|(手机|电话|座机|phone|mobile|\btel)|(账号|帐号|账户|帐户|卡号|银行卡|\baccount|\bacct|\ba/c|\bcard no))`
	labelFiller = `\s|号码|号|码|为|是|no\b|number|is\b|[.:：#=(（]`
)

// amountSuffix matches the decimals or currency that follow an amount. An amount may come after a
// label too, and must not be masked.
var amountSuffix = regexp.MustCompile(`^(?:\.\d{1,2}\b)?\s*(?:元|万|亿|美元|港币|人民币|余|多|CNY|RMB|USD|HKD|EUR|yuan)|^\.\d\d\b`)

// contextLength is how many characters on each side of a number are searched for labelPattern and
// amountSuffix.
const contextLength = 24

// findLabelled finds numbers that follow a label. Up to two letters before the digits belong to the
// number, as in a passport number.
func (s *scanner) findLabelled() {
	for g, found := s.nextGroup(0); found; g, found = s.nextGroup(g.to) {
		if g.len() < minDigits || beginsWithDate(string(s.runes[g.from:g.to])) {
			continue
		}
		from := g.from
		for from > max(0, g.from-2) && isLetter(s.runes[from-1]) {
			from--
		}
		match := labelPattern.FindStringSubmatchIndex(string(s.runes[max(0, from-contextLength):from]))
		if match == nil || amountSuffix.MatchString(string(s.runes[g.to:min(len(s.runes), g.to+contextLength)])) {
			continue
		}
		// Group 1 of labelPattern is an identity label, and group 2 is a phone label.
		kind, to := risk.KindAccount, g.to
		if match[2] >= 0 {
			if kind = risk.KindPerson; to < len(s.runes) && s.runes[to]|0x20 == 'x' {
				to++
			}
		} else if match[4] >= 0 {
			kind = risk.KindPhone
		}
		s.add(kind, from, to)
	}
}
