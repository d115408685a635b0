package enrol

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// The address that a joiner sends becomes a host in its certificate, and is shown to the operator.
func TestAddressMustHaveAHostAndAPort(t *testing.T) {
	name := strings.Repeat("a23456789.", 25) + "abc" // 253 bytes
	for _, address := range []string{"127.0.0.1:7001", "[2001:db8::1]:1", "localhost:7001", "N6-a.hub.example:65535", name + ":1"} {
		if err := checkAddress("raft", address); err != nil {
			t.Error(err)
		}
	}
	const host, port, form = "its host is neither", "its port is not", "the format is invalid"
	for address, want := range map[string]string{
		"*.hub.example:7001": host, "hub.*:7001": host, "hub.example.:7001": host, "-hub.example:7001": host,
		"hub_1.example:7001": host, ":7001": host, "0.0.0.0:7001": host, "[::]:7001": host, "[::ffff:0.0.0.0]:7001": host,
		"[fe80::1%eth0]:7001": host, name + "d:1": host, strings.Repeat("a", 64) + ".example:1": host,
		"n6.example\x1bM\r:7001": host, "n6.example\n:7001": host, "hüb.example:7001": host,
		"n6.example:0": port, "n6.example:": port, "n6.example:65536": port, "n6.example:+80": port, "n6.example:https": port,
		"n6.example:07001": port, "n6.example:7003\x1bM\r  raft n1.example": port,
		"n6.example": form, "n6.example\x1b[2A\r:7001": form, "[n6.example]:7001": form,
	} {
		err := checkAddress("raft", address)
		if err == nil || !strings.HasPrefix(err.Error(), "raft: ") || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "use host:port") {
			t.Errorf("%q: %v", address, err)
		}
		if err != nil && strings.ContainsAny(err.Error(), "\x1b\r\n") {
			t.Errorf("the error for %q has control characters", address)
		}
	}
}

func TestErrorSuggestsASCIIFormOfHost(t *testing.T) {
	if err := checkAddress("raft", "节点.中国:7001"); err == nil || !strings.Contains(err.Error(), "the ASCII form of the host is xn--3px729a.xn--fiqs8s") {
		t.Error(err)
	}
}

func TestWildcardHostIsRefusedOnBothSides(t *testing.T) {
	hub := openInvitation(t, nil)
	options := hub.joinOptions()
	options.API = "*.hub.example:7002"
	if _, err := Join(t.Context(), options); err == nil || !strings.HasPrefix(err.Error(), "api: ") {
		t.Errorf("the joiner: %v", err)
	}
	manual := hub.authenticatedJoiner() // a program that does not validate its addresses
	manual.sendRequest(csrFor("n6"), func(r *requestMessage) { r.API = options.API })
	if got := manual.receiveError(); !strings.HasPrefix(got, "api: ") || hub.registry.count() != 0 {
		t.Errorf("the inviter: %q, %d registered", got, hub.registry.count())
	}
}

// The inviter shows a joiner's error on one line, even if it contains control characters.
func TestErrorsOfTheOtherSideAreQuoted(t *testing.T) {
	hub := openInvitation(t, nil)
	manual := hub.authenticatedJoiner()
	manual.sendRequest(csrFor("n6"), nil)
	if err := expectStatus(manual.conn, statusApproved); err != nil {
		t.Fatal(err)
	}
	manual.send(&statusMessage{Error: "\x1b[2A\r  raft n1.example:7001"})
	if err := <-hub.notices; !strings.Contains(err.Error(), "n1.example:7001") || strings.ContainsAny(err.Error(), "\x1b\r") {
		t.Errorf("the notice is %q", err)
	}
}

func TestHostOfAnotherInstitutionIsRefused(t *testing.T) {
	network := &apiv1.NetworkResponse{Nodes: []*apiv1.Node{
		{Name: "n1", Institution: "hub", Raft: "Hub.example:7001", Api: "10.0.0.1:7002", Http: "127.0.0.1:7003"},
		{Name: "n2", Institution: "member-5", Raft: "member-5.example:7001", Api: "localhost:7002", Http: "[::1]:7003"},
	}}
	terms := Terms{Name: "n6", Institution: "member-5"}
	request := Request{Raft: "n6.example:1", API: "n6.example:2", HTTP: "n6.example:3"}
	for raft, want := range map[string]string{
		"hub.example:9999":          "raft: host hub.example is already used by node n1 (institution hub); choose a host that only member-5 uses",
		"[::ffff:10.0.0.1]:9999":    "raft: host 10.0.0.1 is already used by node n1 (institution hub); choose a host that only member-5 uses",
		"N1:9999":                   "raft: host n1 is already used by node n1 (institution hub); choose a host that only member-5 uses",
		"MEMBER-5.example:7001":     "raft: MEMBER-5.example:7001 is already used by node n2; choose a different address",
		"[::ffff:127.0.0.1]:7003":   "raft: [::ffff:127.0.0.1]:7003 is already used by node n1; choose a different address",
		"member-5.example:9999":     "", // the host belongs to the same institution
		"127.0.0.1:9999":            "", // loopback hosts may be shared
		"localhost:9999":            "",
		"[::1]:9999":                "",
		"hub.example.member-5:9999": "",
	} {
		r := request
		r.Raft = raft
		if err := verifyAddressesUnused(network, terms, r); (err == nil) != (want == "") || err != nil && err.Error() != want {
			t.Errorf("%s: %v, want %q", raft, err, want)
		}
	}
}

func TestMoveNeedsUnusedAddresses(t *testing.T) {
	network := &apiv1.NetworkResponse{Nodes: []*apiv1.Node{
		{Name: "n1", Institution: "hub", Raft: "192.0.2.1:7001", Api: "192.0.2.1:7002", Http: "192.0.2.1:7003"},
		{Name: "n2", Institution: "bank", Raft: "192.0.2.2:7001", Api: "192.0.2.2:7002", Http: "192.0.2.2:7003"},
	}}
	for raft, want := range map[string]string{
		"192.0.2.1:7011":  "",
		"192.0.2.9:7001":  "",
		"192.0.2.1:99999": "its port is not a number from 1 to 65535",
		"0.0.0.0:7001":    "its host is neither a specific IP address nor a valid DNS name",
		"192.0.2.1:7002":  "three different addresses are required",
		"192.0.2.2:7001":  "is already used by node n2; choose a different address",
	} {
		err := CheckMove(network, &risk.NodeRecord{Name: "n1", Institution: "hub", Raft: raft, API: "192.0.2.1:7002", HTTP: "192.0.2.1:7003"})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", raft, err, want)
		}
	}
}
