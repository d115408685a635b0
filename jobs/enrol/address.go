package enrol

import (
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/idna"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

const (
	maxAddressBytes = 255
	maxHostBytes    = 253 // maximum length of a DNS name (RFC 1035)
)

// dnsNamePattern matches a DNS name. It rejects wildcards and control characters, because host names
// are written into node certificates and displayed to the operator.
var dnsNamePattern = regexp.MustCompile(`^(?i)` + dnsLabelPattern + `(\.` + dnsLabelPattern + `)*$`)

// dnsLabelPattern matches one dot-separated part of a DNS name.
const dnsLabelPattern = `[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?`

// isLocalHost is a variable so that tests need no DNS.
var isLocalHost = identity.IsLocalHost

// checkAddress validates a host:port address that other machines will dial.
func checkAddress(field, address string) error {
	if flaw := addressProblem(address); flaw != nil {
		return problem.Errorf("%s: %q is not an address that others can dial: %s; use host:port, such as n6.example:7001", field, address, flaw)
	}
	return nil
}

// addressProblem describes why other machines cannot dial an address. It returns nil if the address
// is valid.
func addressProblem(address string) error {
	host, port, err := net.SplitHostPort(address)
	number, portErr := strconv.ParseUint(port, 10, 16)
	ip, ipErr := netip.ParseAddr(host)
	switch {
	case err != nil || net.JoinHostPort(host, port) != address:
		return problem.Errorf("the format is invalid")
	case portErr != nil || number == 0 || port != strconv.FormatUint(number, 10):
		return problem.Errorf("its port is not a number from 1 to 65535")
	case ipErr == nil && ip.Zone() == "" && !ip.Unmap().IsUnspecified(): // a specific IP address
		return nil
	case ipErr == nil || len(host) > maxHostBytes || !dnsNamePattern.MatchString(host):
		return invalidHostError(host)
	case len(address) > maxAddressBytes:
		return problem.Errorf("it is longer than %d bytes", maxAddressBytes)
	}
	return nil
}

// invalidHostError suggests the ASCII form if the host is an internationalized name.
func invalidHostError(host string) error {
	flaw := problem.Errorf("its host is neither a specific IP address nor a valid DNS name (letters, digits, hyphens and dots; at most %d bytes)", maxHostBytes)
	if name, err := idna.Lookup.ToASCII(host); err == nil && name != strings.ToLower(host) && dnsNamePattern.MatchString(name) {
		return problem.Errorf("%w; the ASCII form of the host is %s", flaw, name)
	}
	return flaw
}

func checkAddresses(raft, api, http string) error {
	for _, a := range []struct{ field, address string }{{"raft", raft}, {"api", api}, {"http", http}} {
		if err := checkAddress(a.field, a.address); err != nil {
			return err
		}
	}
	if sameAddress(raft, api) || sameAddress(api, http) || sameAddress(raft, http) {
		return problem.Errorf("raft, api, http: three different addresses are required; use a separate port for each")
	}
	return nil
}

// hostOf returns the host of an address, normalized for comparison.
func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.Unmap().String()
	}
	return strings.ToLower(host)
}

func sameAddress(a, b string) bool {
	_, portA, _ := net.SplitHostPort(a)
	_, portB, _ := net.SplitHostPort(b)
	return hostOf(a) == hostOf(b) && portA == portB
}

// hostsOf returns the distinct hosts of the request's addresses.
func hostsOf(r Request) []string {
	hosts := []string{hostOf(r.Raft), hostOf(r.API), hostOf(r.HTTP)}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// verifyAddressesUnused returns an error if another node already uses one of the requested addresses.
// The ledger would accept such a node record, but the leader ignores records with a duplicate Raft
// address.
//
// A host used by another institution is also rejected, whatever the port. Certificates are issued
// per host, so the new node could impersonate that institution's node. The same goes for a host that
// equals that node's name, which load balancers verify.
func verifyAddressesUnused(network *apiv1.NetworkResponse, terms Terms, r Request) error {
	for _, n := range network.Nodes {
		if n.Name == terms.Name {
			continue // its record will be replaced
		}
		for _, used := range []string{n.Raft, n.Api, n.Http} {
			for field, address := range map[string]string{"raft": r.Raft, "api": r.API, "http": r.HTTP} {
				if sameAddress(address, used) {
					return problem.Errorf("%s: %s is already used by node %s; choose a different address", field, address, n.Name)
				}
				// Institutions may share a loopback host, as they do in a test network.
				host := hostOf(address)
				isTaken := host == hostOf(used) || identity.IsSameHost(host, n.Name)
				if n.Institution != terms.Institution && isTaken && !identity.IsLoopbackHost(host) {
					return problem.Errorf("%s: host %s is already used by node %s (institution %s); choose a host that only %s uses", field, host, n.Name, n.Institution, terms.Institution)
				}
			}
		}
	}
	return nil
}

// CheckMove checks that a node can move to the addresses in record. It returns an error if other
// machines cannot dial them or another node already uses them.
func CheckMove(network *apiv1.NetworkResponse, record *risk.NodeRecord) error {
	if err := checkAddresses(record.Raft, record.API, record.HTTP); err != nil {
		return err
	}
	return verifyAddressesUnused(network, Terms{Name: record.Name, Institution: record.Institution}, Request{Raft: record.Raft, API: record.API, HTTP: record.HTTP})
}
