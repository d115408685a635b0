package identity

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// ListenAddresses returns the listen settings of a new node that others reach at the given addresses.
// An address whose host is not local, as behind NAT, becomes ":PORT".
func ListenAddresses(isLocal func(host string) bool, raft, api, http string) (string, string, string) {
	uses, isLocalHost := map[string]int{}, map[string]bool{}
	for _, address := range []string{raft, api, http} {
		host, port, _ := net.SplitHostPort(address)
		uses[port]++
		if _, isKnown := isLocalHost[host]; !isKnown {
			isLocalHost[host] = isLocal(host)
		}
	}
	choose := func(address string) string {
		host, port, _ := net.SplitHostPort(address)
		if isLocalHost[host] || uses[port] > 1 { // ":PORT" would block the other listener
			return address
		}
		return ":" + port
	}
	return choose(raft), choose(api), choose(http)
}

const lookupTimeout = 5 * time.Second

// IsLocalHost reports whether a host resolves only to addresses of this machine. It does not try to bind
// them, because that always succeeds with ip_nonlocal_bind.
func IsLocalHost(host string) bool {
	if IsLoopbackHost(host) {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return false
	}
	interfaces, _ := net.InterfaceAddrs() // without them, only loopback is known to work
	for _, ip := range ips {
		if !ip.IsLoopback() && !containsIP(interfaces, ip) {
			return false
		}
	}
	return true
}

func containsIP(interfaces []net.Addr, ip netip.Addr) bool {
	return slices.ContainsFunc(interfaces, func(address net.Addr) bool {
		prefix, ok := address.(*net.IPNet)
		return ok && prefix.IP.Equal(ip.AsSlice())
	})
}

// AddressToRecord returns the address to suggest for the record of a node that listens elsewhere. Only the
// recorded host is known to be public, so the result is a placeholder if the node listens on another host.
func AddressToRecord(listen, recorded string) string {
	listenHost, port, _ := net.SplitHostPort(listen)
	host, _, _ := net.SplitHostPort(recorded)
	if !IsSameHost(listenHost, host) {
		return "HOST:PORT"
	}
	return net.JoinHostPort(host, port)
}

// IsSameHost reports whether a TLS client may take one name or IP address for the other.
func IsSameHost(a, b string) bool {
	if ip := net.ParseIP(a); ip != nil {
		return ip.Equal(net.ParseIP(b))
	}
	return strings.EqualFold(strings.TrimSuffix(a, "."), strings.TrimSuffix(b, "."))
}
