package node

import (
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"
)

// process identifies one run of a node. A cloned machine has the same node id, keys and data as the
// original, but a different process.
type process struct {
	started int64  // Unix milliseconds
	number  uint64 // random
}

func newProcess(now time.Time) process { return process{now.UnixMilli(), rand.Uint64()} }

// String returns the wire format: the start time, a hyphen, and the number in hexadecimal.
func (p process) String() string { return fmt.Sprintf("%d-%016x", p.started, p.number) }

// parseProcess parses the output of String. It returns zero for any other input, including the
// empty string that older releases send.
func parseProcess(text string) process {
	started, number, _ := strings.Cut(text, "-")
	millis, err := strconv.ParseInt(started, 10, 64)
	if err != nil {
		return process{}
	}
	random, err := strconv.ParseUint(number, 16, 64)
	if err != nil {
		return process{}
	}
	return process{millis, random}
}

// startTime returns the start time in human-readable form.
func (p process) startTime() string {
	if p == (process{}) {
		return "an unknown time" // older releases do not send it
	}
	return time.UnixMilli(p.started).UTC().Format("2006-01-02 15:04:05 UTC")
}

// processProtocol is the prefix of an ALPN protocol name that identifies a process. A node that
// opens a raft connection offers this name in the TLS handshake, to tell the peer which process is
// calling. Older releases ignore the name.
const processProtocol = "risknet-process/"

func (p process) protocol() string { return processProtocol + p.String() }

// acceptProcessIDs makes a raft listener accept ALPN names that start with processProtocol.
func acceptProcessIDs(config *tls.Config) *tls.Config {
	getConfig := config.GetConfigForClient
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		config, err := getConfig(hello)
		if err == nil {
			config.NextProtos = acceptedProtocols(hello.SupportedProtos)
		}
		return config, err
	}
	return config
}

func acceptedProtocols(protocols []string) []string {
	for _, p := range protocols {
		if strings.HasPrefix(p, processProtocol) {
			return []string{p}
		}
	}
	return nil
}

// peerProcess returns the process that opened a connection, or zero if it is unknown.
func peerProcess(state tls.ConnectionState) process {
	text, _ := strings.CutPrefix(state.NegotiatedProtocol, processProtocol)
	return parseProcess(text)
}
