package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"syscall"
)

// secondInstitutionName is the name of a second institution, which goes through all admission
// stages and runs its own node.
const secondInstitutionName = "example"

// addSecondInstitution admits the second institution and has it exchange requests with the hub.
// It then stops that institution's node and registers the node again with unreachable ports, so
// that tests can later run the hub's node on its own.
func (s *fixtureBuilder) addSecondInstitution() {
	dir := s.networkPath("nodes", secondInstitutionName)
	addresses := s.freeAddresses(3)
	key := s.networkPath("profiles", secondInstitutionName+".key")
	s.run("", "", "key", "new", "--out", key)
	application := s.parseReply(s.run("hub", "", "institution", "apply", "--name", secondInstitutionName, "--reporter-key", key+".pub", "--signing-key", key))
	s.joinNode(secondInstitutionName, secondInstitutionName, dir, addresses, application.Reporter)
	advance := func(stage string, args ...string) {
		s.run("hub", "", append([]string{"institution", "advance", "--reporter", application.Reporter, "--to", stage}, args...)...)
	}
	advance("vetted")
	advance("sandbox")
	s.run("hub", "", "institution", "conformance", "--publish")
	if s.err != nil {
		return
	}
	nodeCmd := s.command("", "node", "run", "--config", dir+"/node.yaml")
	if s.err = nodeCmd.Start(); s.err != nil {
		return
	}
	s.run("hub", "", "cluster", "wait", "--node", secondInstitutionName)
	report := s.networkPath("conformance.json")
	s.run("hub", "", "--endpoint", addresses[1], "institution", "conformance", "--report", report)
	advance("shadow", "--node", secondInstitutionName, "--salt", application.Salt, "--proof", report)
	advance("signed", "--node", secondInstitutionName, "--salt", application.Salt, "--purposes", "transaction_screening")
	advance("live")
	s.run("", "", "ca", "issue", "--ca", s.networkPath("ca.pem"), "--ca-key", s.networkPath("ca.key"), "--role", "member",
		"--institution", secondInstitutionName, "--name", "desk", "--out", s.networkPath("profiles", secondInstitutionName))
	s.copyProfile("member-1", secondInstitutionName, map[string]string{"certificate": secondInstitutionName + "/tls.pem", "key": secondInstitutionName + "/tls.key",
		"endpoint": addresses[1], "http": addresses[2], "institution": secondInstitutionName, "signing_key": secondInstitutionName + ".key", "reporter": application.Reporter, "outbox": ""})
	s.addSealingKey(secondInstitutionName)
	s.exchangeHoldRequests() // requests to withhold an order's payment
	s.sendRequestsToHub()
	s.makeEscrows()
	_ = nodeCmd.Process.Signal(syscall.SIGTERM)
	_ = nodeCmd.Wait() // its exit status does not matter

	s.joinNode(secondInstitutionName, secondInstitutionName, s.networkPath("nodes", secondInstitutionName+"-again"), []string{"127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"}, application.Reporter, "--replace")
	s.run("hub", "", "ca", "revoke", "--certificate", dir+"/tls.pem", "--reason", "fixture", "--yes")
}

// joinNode creates a node's files and registers it in the network.
func (s *fixtureBuilder) joinNode(name, institution, dir string, addresses []string, reporter string, args ...string) {
	if s.err != nil {
		return
	}
	invite := s.command("hub", append([]string{"-o", "human", "node", "invite", "--ca", s.networkPath("ca.pem"), "--ca-key", s.networkPath("ca.key"),
		"--name", name, "--institution", institution, "--yes"}, args...)...)
	out, err := invite.StdoutPipe()
	if err == nil {
		err = invite.Start()
	}
	if s.err = err; err != nil {
		return
	}
	output := bufio.NewReader(out)
	token, _ := output.ReadString('\n') // if the read fails, "node join" reports the bad token
	s.run("", token, "node", "join", "--token", "-", "--dir", dir, "--raft", addresses[0], "--api", addresses[1], "--http", addresses[2], "--reporter", reporter)
	if s.err != nil {
		_ = invite.Process.Kill() // the invite command would otherwise wait forever
	}
	_, _ = io.Copy(io.Discard, output)
	if err := invite.Wait(); s.err == nil && err != nil {
		s.err = fmt.Errorf("invite: %w", err)
	}
}

func (s *fixtureBuilder) freeAddresses(n int) []string {
	addresses := make([]string, n)
	for i := range addresses {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			s.err = err
			return addresses
		}
		defer listener.Close()
		addresses[i] = listener.Addr().String()
	}
	return addresses
}

// addQuarantinedInstitution admits an institution, has it report a device, and then quarantines it.
func (s *fixtureBuilder) addQuarantinedInstitution() {
	key := s.networkPath("profiles", "fourth.key")
	s.run("", "", "key", "new", "--out", key)
	institution := s.parseReply(s.run("hub", "", "institution", "admit", "--name", "示例清算", "--reporter-key", key+".pub"))
	s.copyProfile("member-1", "fourth", map[string]string{"signing_key": "fourth.key", "reporter": institution.Reporter, "outbox": ""})
	s.run("fourth", "fixture-by-a-quarantined-one\n", "list", "import", "--kind", "device", "-")
	s.run("hub", "", "institution", "advance", "--reporter", institution.Reporter, "--to", "quarantined", "--comment", "fixture")
}
