package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// DeskRecording holds what a test needs to know about the saved data of a desk.
type DeskRecording struct {
	// Now is the time at which the desk had stopped, in Unix milliseconds.
	Now int64 `json:"now_ms"`
	// TrailLines and TrailHash are the trail's length and the SHA-256 of its last line, as the
	// release's backup has verified them.
	TrailLines int    `json:"trail_lines"`
	TrailHash  string `json:"trail_hash"`
	// Proposals has the path of each proposal's page, by the names in deskscript.go.
	Proposals map[string]string `json:"proposals"`
	// Calls are requests of the program that change nothing any more, with the desk's answers.
	Calls []DeskCall `json:"calls"`
	// Task is the path of a task with notes. It is empty for releases before v0.5.0.
	Task string `json:"task,omitempty"`
}

// DeskCall is a request of a program and its answer, both in JSON.
type DeskCall struct {
	Method  string `json:"method"`
	Request string `json:"request"`
	Answer  string `json:"answer"`
}

const (
	deskClientID     = "risknet-desk"
	deskClientSecret = "fixture"
	deskProgram      = "cases"
)

// deskSettings needs the address for people, the provider's issuer, and the address for programs.
// The script uses up the program's daily limit.
const deskSettings = `profile: ../profiles/member-1.yaml
data: data
tls: {certificate: ../profiles/desk/tls.pem, key: ../profiles/desk/tls.key}
people:
  listen: %[1]s
  url: https://%[1]s
  oidc:
    issuer: %[2]s
    client_id: ` + deskClientID + `
    client_secret_file: oidc.secret
    scopes: [profile, groups]
    groups_claim: groups
    recheck: 10m
  roles: {viewer: [viewers], officer: [officers], approver: [approvers]}
  limits: {lookups: 100, uploads: 10}
programs:
  listen: %[3]s
  allow: [{name: ` + deskProgram + `, daily_limit: 4}]
`

// freezeDesk runs the released program's desk, and saves its data in outDir. A desk needs a member's
// node, so it gets a network of its own: n1 is the hub's and the only voter, and n2 is member-1's.
func freezeDesk(ctx context.Context, program, outDir string) (err error) {
	dir, err := os.MkdirTemp("", "frozen")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	s := &fixtureBuilder{ctx: ctx, program: program, dir: dir}
	s.run("", "", "testnet", "up", "--dir", s.networkPath(), "--nodes", "2", "--voters", "1")
	if s.err != nil {
		return s.err
	}
	defer func() { err = errors.Join(err, s.stopNetwork()) }()
	s.readProtocol()
	recording, err := s.runDesk()
	if err != nil {
		return err
	}
	s.saveDesk(outDir, recording)
	if s.err != nil {
		return s.err
	}
	return writeJSON(filepath.Join(outDir, deskFile), recording)
}

// runDesk starts the desk, has people and a program work at it, and stops it.
func (s *fixtureBuilder) runDesk() (*DeskRecording, error) {
	provider, err := startProvider()
	if err != nil {
		return nil, err
	}
	defer provider.Server.Close()
	addresses := s.freeAddresses(2)
	s.configureDesk(fmt.Sprintf(deskSettings, addresses[0], provider.Issuer(), addresses[1]))
	if s.err != nil {
		return nil, s.err
	}
	desk := s.command("", "desk", "run", "--config", s.networkPath("desk", "desk.yaml"))
	desk.Stderr = os.Stderr
	if err := desk.Start(); err != nil {
		return nil, err
	}
	recording := &DeskRecording{}
	recording.Calls, err = s.reportAsProgram(addresses[1])
	if err == nil {
		recording.Proposals, err = s.makeProposals(addresses[0], provider)
	}
	if err == nil && s.firstProtocol >= namedListsProtocol {
		recording.Task, err = s.handOverTask(addresses[0], provider)
	}
	return recording, errors.Join(err, desk.Process.Signal(syscall.SIGTERM), desk.Wait())
}

func (s *fixtureBuilder) configureDesk(settings string) {
	for _, name := range []string{"desk", deskProgram} {
		s.run("", "", "ca", "issue", "--ca", s.networkPath("ca.pem"), "--ca-key", s.networkPath("ca.key"), "--role", "member",
			"--institution", "member-1", "--name", name, "--host", "127.0.0.1", "--out", s.networkPath("profiles", name))
	}
	if s.err == nil {
		s.err = os.Mkdir(s.networkPath("desk"), 0o700)
	}
	s.writeFile("net/desk/desk.yaml", settings)
	s.writeFile("net/desk/oidc.secret", deskClientSecret+"\n")
}

// saveDesk saves the stopped desk's backup, and its folder together with the network.
func (s *fixtureBuilder) saveDesk(outDir string, recording *DeskRecording) {
	backup, err := filepath.Abs(filepath.Join(outDir, deskBackupFile))
	s.err = errors.Join(s.err, err)
	verified := s.parseReply(s.run("", "", "-o", "json", "desk", "backup", "--config", s.networkPath("desk", "desk.yaml"), "--out", backup))
	recording.TrailLines, recording.TrailHash = verified.TrailLines, verified.TrailHash
	s.hideDeskNode()
	s.run("", "", "testnet", "stop", "--dir", s.networkPath(), "--node", "n1")
	recording.Now = time.Now().UnixMilli()
	s.pack(filepath.Join(outDir, deskNetworkFile), "ca.pem", "ca.key", "profiles", "desk", "nodes/*/*.*", "nodes/*/data", "nodes/*/anchor")
}

// hideDeskNode stops the desk's node, and registers an unreachable address for its API. A desk calls
// the registered address, which another program may be using when a test runs.
func (s *fixtureBuilder) hideDeskNode() {
	const unreachable = "127.0.0.1:2"
	s.run("", "", "testnet", "stop", "--dir", s.networkPath(), "--node", "n2")
	config := s.networkPath("nodes", "n2", "node.yaml")
	s.editYAML(config, config, func(fields map[string]any) {
		if listen, ok := fields["listen"].(map[string]any); ok {
			listen["api"] = unreachable
		}
	})
	s.run("hub", "", "node", "move", "--node", "n2", "--api", unreachable)
}
