package identity

import (
	"net"
	"strings"
)

// IsLoopbackHost reports whether a host, as a certificate names it, is localhost or a loopback address.
func IsLoopbackHost(host string) bool {
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

// IsLoopbackAddress reports whether a host:port address is reachable only from its own machine.
func IsLoopbackAddress(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return IsLoopbackHost(host)
}
