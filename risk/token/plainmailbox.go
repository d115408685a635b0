package token

import "strings"

// aliasRules describes the addresses that a mail provider delivers to one mailbox. All of these
// providers ignore a plus sign and the text after it.
type aliasRules struct {
	ignored string // characters that do not count before the @
	domain  string // the provider's main domain, if it has several for the same mailboxes
}

var providersWithAliases = func() map[string]aliasRules {
	google, proton := aliasRules{ignored: ".", domain: "gmail.com"}, aliasRules{ignored: ".-_", domain: "proton.me"}
	apple, yandex := aliasRules{domain: "icloud.com"}, aliasRules{domain: "yandex.ru"}
	providers := map[string]aliasRules{"gmail.com": google, "googlemail.com": google,
		"proton.me": proton, "protonmail.com": proton, "pm.me": proton,
		"icloud.com": apple, "me.com": apple, "mac.com": apple, "yandex.ru": yandex, "yandex.com": yandex, "ya.ru": yandex,
		"fastmail.com": {}, "msn.com": {}}
	for domain := range mailProviders {
		if name, _, _ := strings.Cut(domain, "."); name == "outlook" || name == "hotmail" || name == "live" {
			providers[domain] = aliasRules{}
		}
	}
	return providers
}()

// appendPlainMailbox appends the address of the mailbox itself, if the provider is known to have aliases.
func appendPlainMailbox(dst []byte, value string) []byte {
	atSign := strings.LastIndexByte(value, '@')
	domain := value[atSign+1:]
	rules, hasAliases := providersWithAliases[domain]
	if !hasAliases || value[0] == '"' || value[0] == '+' {
		return dst
	}
	local, _, _ := strings.Cut(value[:atSign], "+")
	for i := range len(local) {
		if c := local[i]; c != '.' && c != '-' && c != '_' || strings.IndexByte(rules.ignored, c) < 0 {
			dst = append(dst, c)
		}
	}
	if rules.domain != "" {
		domain = rules.domain
	}
	return append(append(dst, '@'), domain...)
}
