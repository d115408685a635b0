package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// fixtureBuilder runs commands of the released program in sequence. After the first error, it skips
// all further commands.
type fixtureBuilder struct {
	ctx     context.Context
	program string
	dir     string // working directory
	err     error

	firstProtocol int    // with which the network was founded
	undoableRange string // see Release.UndoableRange
}

// reply holds the fields of the program's JSON output that the script needs.
type reply struct {
	ID         string `json:"id"`
	DecisionID string `json:"decision_id"`
	Reporter   string `json:"reporter"`
	Salt       string `json:"salt"`
	Accepted   int    `json:"accepted"`
	Advice     string `json:"advice"`
	Listed     bool   `json:"listed"`
	UndoRange  string `json:"undo"`
	Protocol   int    `json:"protocol"`
	TrailLines int    `json:"lines"`
	TrailHash  string `json:"last_hash"`
	Reasons    []struct {
		Listing string `json:"listing"`
	} `json:"reasons"`
	Listings []struct {
		ID string `json:"id"`
	} `json:"listings"`
	Around []struct { // listings of enclosing IP ranges or domains
		ID string `json:"id"`
	} `json:"around"`
	Complaints []struct {
		ID string `json:"id"`
	} `json:"complaints"`
}

func (s *fixtureBuilder) networkPath(parts ...string) string {
	return filepath.Join(append([]string{s.dir, "net"}, parts...)...)
}

// run runs a command with a client profile and returns its output. It records any error in s.err.
func (s *fixtureBuilder) run(profile, input string, args ...string) []byte {
	if s.err != nil {
		return nil
	}
	output, err := s.tryRun(profile, input, args...)
	s.err = err
	return output
}

// tryRun is like run, but returns the error instead of recording it.
func (s *fixtureBuilder) tryRun(profile, input string, args ...string) ([]byte, error) {
	cmd := s.command(profile, args...)
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	output, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("risknet %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(stderr.String()))
	}
	return output, nil
}

func (s *fixtureBuilder) parseReply(output []byte) (r reply) {
	if s.err == nil {
		s.err = json.Unmarshal(output, &r)
	}
	return r
}

func (s *fixtureBuilder) command(profile string, args ...string) *exec.Cmd {
	if profile != "" {
		args = append([]string{"--profile", s.networkPath("profiles", profile+".yaml"), "-o", "json"}, args...)
	}
	cmd := exec.CommandContext(s.ctx, s.program, args...)
	cmd.Dir = s.dir // some commands write files to the working directory
	return cmd
}

// stopNetwork stops all nodes, even after an interrupt.
func (s *fixtureBuilder) stopNetwork() error {
	s.ctx = context.WithoutCancel(s.ctx)
	_, err := s.tryRun("", "", "testnet", "down", "--dir", s.networkPath())
	return err
}

// writeFile creates a file in the working directory and returns its path.
func (s *fixtureBuilder) writeFile(name, text string) string {
	path := filepath.Join(s.dir, name)
	if s.err == nil {
		s.err = os.WriteFile(path, []byte(text), 0o600)
	}
	return path
}

// pause sleeps. The script cannot fake time, because the released program uses the real clock.
func (s *fixtureBuilder) pause(d time.Duration) {
	select {
	case <-s.ctx.Done():
	case <-time.After(d):
	}
}
