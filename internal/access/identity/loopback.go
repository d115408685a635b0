package identity

import (
	"net"
	"strings"

	"github.com/risknet/risknet/internal/problem"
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

// LoopbackNameWarning returns a warning if one of a node's listen addresses has a name that resolves to loopback, as a
// machine's own name often does on Debian.
func LoopbackNameWarning(addresses ...string) error {
	for _, address := range addresses {
		if resolved, err := net.ResolveTCPAddr("tcp", address); err == nil && resolved.IP.IsLoopback() && !IsLoopbackAddress(address) {
			return problem.Errorf("%s resolves to the loopback address %s on this machine, so other machines cannot reach the node; correct /etc/hosts, or set \"listen\" in node.yaml to an IP address or to :PORT",
				address, resolved.IP.String())
		}
	}
	return nil
}
