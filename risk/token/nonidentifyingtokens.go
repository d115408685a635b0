package token

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/risknet/risknet/risk"
)

// NonIdentifyingTokens returns the tokens (keyed hashes) of common values that do not identify a single
// party, such as "null", under every key in use. A node needs them to recognise these values in a
// check that contains only tokens. The map cannot be complete; see [SubjectForLookup].
//
// The map includes the domains of public mail providers, such as qq.com, with the reason
// MailProvider. When callers check an e-mail address, they must ignore a listing of such a
// domain. When they check a URL or a domain, the listing applies.
func (r *Keyring) NonIdentifyingTokens() map[risk.TokenLookup]NonIdentifyingReason {
	values := nonIdentifyingValues()
	tokens := make(map[risk.TokenLookup]NonIdentifyingReason, len(values))
	for i := range values {
		for _, lookup := range r.ExactTokens(values[i].subject) {
			tokens[lookup] = values[i].reason
		}
	}
	return tokens
}

// nonIdentifyingValue is a normalised value that does not identify a single party.
type nonIdentifyingValue struct {
	subject Subject
	reason  NonIdentifyingReason
}

// nonIdentifyingValues returns all values for NonIdentifyingTokens. They do not depend on the key, so they are
// computed only once in a process.
var nonIdentifyingValues = sync.OnceValue(func() (values []nonIdentifyingValue) {
	add := func(kind risk.Kind, raw string) {
		s, err := Normalise(kind, raw)
		if err != nil {
			return // this kind cannot have such a value
		}
		if reason := WhyNonIdentifying(s); reason != Identifying {
			values = append(values, nonIdentifyingValue{s, reason})
		}
	}
	for _, value := range placeholderValues() {
		for _, kind := range []risk.Kind{risk.KindDevice, risk.KindMiniProgram, risk.KindCard, risk.KindCompany, risk.KindAgent} {
			add(kind, value)
		}
		add(risk.KindPerson, namePrefix+value)
		add(risk.KindCompany, namePrefix+value)
		add(risk.KindAgent, namePrefix+value)
	}
	for _, number := range repeatedDigits() {
		add(risk.KindDevice, number)
		add(risk.KindMiniProgram, number)
		add(risk.KindCard, number)
	}
	for name := range mailProviders {
		add(risk.KindDomain, name)
		for mailbox := range nullMailboxes {
			add(risk.KindEmail, mailbox+"@"+name)
		}
	}
	for _, name := range suffixValues() {
		add(risk.KindDomain, name)
	}
	for kind, s := range substitutes {
		add(kind, strings.TrimSuffix(s.Value, "/32"))
	}
	// Clients send 0.0.0.0 in place of a private address. They send only the prefix lengths in use,
	// so add it at each length.
	for length := 8; length < 32; length++ {
		add(risk.KindIP, fmt.Sprintf("0.0.0.0/%d", length))
	}
	for _, p := range privateRanges {
		add(risk.KindIP, p.String())
		add(risk.KindIP, p.Addr().String())
		add(risk.KindIP, p.Addr().Next().String())
	}
	return values
})

// SubjectForLookup returns s, or a standard placeholder for a client to look up in place of s.
//
// There are too many private addresses, masked numbers and acquirer/placeholder pairs to include in
// [Keyring.NonIdentifyingTokens]. SubjectForLookup replaces each such value with one that
// is in that map, so that the node can still recognise it. For a masked mailbox, this works only at
// a public mail provider.
func SubjectForLookup(s Subject) Subject {
	switch s.Kind {
	case risk.KindDevice, risk.KindMiniProgram:
		if isMaskedOrRounded(s.Value) {
			return substitutes[s.Kind]
		}
	case risk.KindPerson, risk.KindCompany, risk.KindAgent:
		if name, isName := strings.CutPrefix(s.Value, namePrefix); WhyNonIdentifying(s) != Identifying && (!isName || !alwaysPlaceholders[name]) {
			return substitutes[s.Kind]
		}
	case risk.KindEmail:
		if atSign := strings.LastIndexByte(s.Value, '@'); isMasked(s.Value[:atSign]) {
			return Subject{Kind: s.Kind, Value: "null" + s.Value[atSign:]} // keep the domain, which is looked up too
		}
	case risk.KindIP, risk.KindURL, risk.KindMerchant, risk.KindTerminal, risk.KindStore, risk.KindAccount:
		if WhyNonIdentifying(s) != Identifying {
			return substitutes[s.Kind]
		}
	}
	return s
}

// substitutes maps each kind to the placeholder that [SubjectForLookup] returns for it.
var substitutes = func() map[risk.Kind]Subject {
	values := map[risk.Kind]Subject{}
	for kind, value := range map[risk.Kind]string{risk.KindIP: "0.0.0.0", risk.KindURL: "http://0.0.0.0/", risk.KindMerchant: "null/null",
		risk.KindTerminal: "null/null", risk.KindStore: "null/null", risk.KindAccount: "null/null",
		risk.KindDevice: "null", risk.KindMiniProgram: "null", risk.KindPerson: "name/null", risk.KindCompany: "name/null", risk.KindAgent: "name/null"} {
		s, err := Normalise(kind, value)
		if err != nil || WhyNonIdentifying(s) == Identifying {
			panic("token: no substitute for kind " + kind.String())
		}
		values[kind] = s
	}
	return values
}()

// placeholderValues returns runs of zeros and the placeholder words. It returns each word in the
// common letter cases, because device ids are case-sensitive.
func placeholderValues() (values []string) {
	for _, words := range []map[string]bool{alwaysPlaceholders, placeholdersExceptInNames} {
		for _, word := range slices.Sorted(maps.Keys(words)) {
			values = append(values, word, strings.ToUpper(word), strings.ToUpper(word[:1])+word[1:])
		}
	}
	for length := 1; length <= 40; length++ {
		values = append(values, strings.Repeat("0", length))
	}
	for id := range sharedDevices {
		values = append(values, id, strings.ToUpper(id))
		if len(id) == 12 {
			values = append(values, formatMAC(id, ":"), formatMAC(id, "-"), strings.ToUpper(formatMAC(id, ":")))
		}
	}
	return append(values, "00000000-0000-0000-0000-000000000000", "00:00:00:00:00:00", "00-00-00-00-00-00")
}

// repeatedDigits returns runs of one digit, in the usual lengths of identifiers.
func repeatedDigits() (values []string) {
	for digit := '1'; digit <= '9'; digit++ {
		for length := minRepeatedDigits; length <= 20; length++ {
			values = append(values, strings.Repeat(string(digit), length))
		}
		values = append(values, repeatAsUUID(string(digit)))
	}
	return append(values, repeatAsUUID("f"))
}

func repeatAsUUID(digit string) string {
	var parts []string
	for _, length := range []int{8, 4, 4, 4, 12} {
		parts = append(parts, strings.Repeat(digit, length))
	}
	return strings.Join(parts, "-")
}

func formatMAC(digits, separator string) string {
	var parts []string
	for pair := range slices.Chunk([]byte(digits), 2) {
		parts = append(parts, string(pair))
	}
	return strings.Join(parts, separator)
}

// suffixValues returns common top-level domains, all country domains, and the usual suffixes under
// country domains, such as com.cn. They are generated because package publicsuffix does not export
// its list. A node that receives the domain in plain text consults the full list instead.
func suffixValues() (names []string) {
	secondLevelLabels := []string{"com", "net", "org", "gov", "edu", "ac", "co", "or", "ne", "go", "mil", "info", "biz", "gob", "gouv", "ltd", "plc", "me", "nom", "id", "web"}
	names = append(names, "com", "net", "org", "info", "biz", "top", "xyz", "shop", "site", "online", "vip", "club", "app", "dev", "cc")
	for a := 'a'; a <= 'z'; a++ {
		for b := 'a'; b <= 'z'; b++ {
			country := string([]rune{a, b})
			names = append(names, country)
			for _, label := range secondLevelLabels {
				names = append(names, label+"."+country)
			}
		}
	}
	return names
}
