package enrol

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/idna"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

const (
	maxAddressBytes = 255
	maxHostBytes    = 253 // of a DNS name, RFC 1035
)

// hostForm matches a DNS name. A host is written into the node's certificate and onto the
// operator's screen, so wild cards and control characters are not permitted.
var hostForm = regexp.MustCompile(`^(?i)` + label + `(\.` + label + `)*$`)

const label = `[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?`

// checkAddress validates an address that other machines dial: a host and a port.
func checkAddress(field, address string) error {
	if problem := addressProblem(address); problem != "" {
		return fmt.Errorf("%s: %q is not an address that others can dial: %s; give host:port, such as n6.example:7001", field, address, problem)
	}
	return nil
}

// addressProblem describes why others cannot dial an address, or returns an empty text.
func addressProblem(address string) string {
	host, port, err := net.SplitHostPort(address)
	number, portErr := strconv.ParseUint(port, 10, 16)
	ip, ipErr := netip.ParseAddr(host)
	switch {
	case err != nil || net.JoinHostPort(host, port) != address:
		return "it is not a host and a port"
	case portErr != nil || number == 0 || port != strconv.FormatUint(number, 10):
		return "its port is not a number from 1 to 65535"
	case ipErr == nil && ip.Zone() == "" && !ip.Unmap().IsUnspecified(): // an IP of one machine
		return ""
	case ipErr == nil || len(host) > maxHostBytes || !hostForm.MatchString(host):
		return fmt.Sprintf("its host is neither the IP of one machine nor a name of letters, digits and hyphens between dots, of at most %d bytes%s", maxHostBytes, dnsForm(host))
	case len(address) > maxAddressBytes:
		return fmt.Sprintf("it is longer than %d bytes", maxAddressBytes)
	}
	return ""
}

// dnsForm returns the form in which DNS knows a name in another script, as a cure for an error.
func dnsForm(host string) string {
	if name, err := idna.Lookup.ToASCII(host); err == nil && name != strings.ToLower(host) && hostForm.MatchString(name) {
		return "; DNS knows it as " + name
	}
	return ""
}

func checkAddresses(raft, api, http string) error {
	for _, a := range []struct{ field, address string }{{"raft", raft}, {"api", api}, {"http", http}} {
		if err := checkAddress(a.field, a.address); err != nil {
			return err
		}
	}
	if sameAddress(raft, api) || sameAddress(api, http) || sameAddress(raft, http) {
		return errors.New("raft, api, http: are not three different addresses; give each its own port")
	}
	return nil
}

// hostOf returns the host of an address in the form in which hosts are compared.
func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.Unmap().String()
	}
	return strings.ToLower(host)
}

func sameAddress(one, other string) bool {
	_, port, _ := net.SplitHostPort(one)
	_, otherPort, _ := net.SplitHostPort(other)
	return hostOf(one) == hostOf(other) && port == otherPort
}

// hostsOf returns the hosts of the addresses, each once.
func hostsOf(r Request) []string {
	hosts := []string{hostOf(r.Raft), hostOf(r.API), hostOf(r.HTTP)}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// refuseUsedAddresses refuses an address that another node has. The ledger would accept it, but the leader does not
// follow a record with the raft address of another node. It also refuses any port on a host of
// another institution: the certificate is for the host, so with that certificate the new node could
// answer in place of the other one.
func refuseUsedAddresses(network *apiv1.NetworkResponse, terms Terms, r Request) error {
	for _, n := range network.Nodes {
		if n.Name == terms.Name {
			continue // its record will be replaced
		}
		for _, used := range []string{n.Raft, n.Api, n.Http} {
			for field, address := range map[string]string{"raft": r.Raft, "api": r.API, "http": r.HTTP} {
				if sameAddress(address, used) {
					return fmt.Errorf("%s: %s is an address of node %s; give this node its own", field, address, n.Name)
				}
				if host := hostOf(address); n.Institution != terms.Institution && host == hostOf(used) && !isLoopback(host) {
					return fmt.Errorf("%s: %s is the host of node %s of %s; give a host of %s alone", field, host, n.Name, n.Institution, terms.Institution)
				}
			}
		}
	}
	return nil
}

// CheckMove refuses new addresses of a node if other machines cannot dial them, or if another node
// has them.
func CheckMove(network *apiv1.NetworkResponse, record *risk.NodeRecord) error {
	if err := checkAddresses(record.Raft, record.API, record.HTTP); err != nil {
		return err
	}
	return refuseUsedAddresses(network, Terms{Name: record.Name, Institution: record.Institution}, Request{Raft: record.Raft, API: record.API, HTTP: record.HTTP})
}

// isLoopback reports whether each machine has this host for itself. The nodes of a test network share
// it.
func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}
