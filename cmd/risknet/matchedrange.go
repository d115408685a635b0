package main

import (
	"net/netip"
	"strconv"
	"strings"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// matchedRange returns the IP range or parent domain that contains identifier. The scope
// specifies the size: "ipv4/28" is a 28-bit prefix, and "domain/2" is a domain with two labels. If
// identifier cannot be interpreted in that scope, matchedRange returns the scope itself.
func matchedRange(kind risk.Kind, identifier, scope string) string {
	subject, err := token.Normalise(kind, identifier)
	family, lengthText, _ := strings.Cut(scope, "/")
	size, lengthErr := strconv.Atoi(lengthText)
	if err != nil || lengthErr != nil {
		return scope
	}
	if family == "domain" {
		return lastLabels(subject.Value, size)
	}
	address, _, _ := strings.Cut(subject.Value, "/")
	if ip, err := netip.ParseAddr(address); err == nil {
		if prefix, err := ip.Prefix(size); err == nil {
			return prefix.String()
		}
	}
	return scope
}

// lastLabels returns the last n labels of the host name in a domain, an e-mail address or a URL.
func lastLabels(value string, n int) string {
	if _, rest, ok := strings.Cut(value, "://"); ok {
		value, _, _ = strings.Cut(rest, "/")
	}
	host := value[strings.LastIndexByte(value, '@')+1:]
	host, _, _ = strings.Cut(host, ":")
	labels := strings.Split(host, ".")
	return strings.Join(labels[max(0, len(labels)-n):], ".")
}
