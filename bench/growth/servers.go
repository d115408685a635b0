package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/sys/socketwait"
	"github.com/risknet/risknet/node/base/config"
)

func serverName(i int) string { return fmt.Sprintf("s%d", i) }

// writeCertificates writes a CA certificate to dir, and a certificate and key for each server.
func writeCertificates(dir string, servers int) error {
	caKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	now := time.Now()
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "growth"}, NotBefore: now.Add(-time.Hour),
		NotAfter: now.Add(24 * time.Hour), IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	raw, err := x509.CreateCertificate(rand.Reader, ca, ca, caKey.Public(), caKey)
	if err != nil {
		return err
	}
	if err := writePEM(filepath.Join(dir, "ca.pem"), "CERTIFICATE", raw); err != nil {
		return err
	}
	for i := range servers {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			return err
		}
		leaf := &x509.Certificate{SerialNumber: big.NewInt(int64(i) + 2), Subject: pkix.Name{CommonName: serverName(i)},
			NotBefore: ca.NotBefore, NotAfter: ca.NotAfter, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, KeyUsage: x509.KeyUsageDigitalSignature}
		raw, err := x509.CreateCertificate(rand.Reader, leaf, ca, key.Public(), caKey)
		if err != nil {
			return err
		}
		keyDER, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			return err
		}
		at := filepath.Join(dir, serverName(i))
		if err := errors.Join(writePEM(at+".pem", "CERTIFICATE", raw), writePEM(at+".key", "PRIVATE KEY", keyDER)); err != nil {
			return err
		}
	}
	return nil
}

func writePEM(path, kind string, raw []byte) error {
	return os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: raw}), 0o600)
}

// discardMachine is a Raft state machine that discards all commands. It keeps only its log
// position.
type discardMachine struct {
	mu       sync.Mutex
	position consensus.Position
}

func (d *discardMachine) Position() consensus.Position {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.position
}

func (d *discardMachine) LastAt() int64 { return 0 }

func (d *discardMachine) ApplyBatch(entries []consensus.Entry) ([]any, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range entries {
		d.position.Index, d.position.Term = e.Index, e.Term
		if e.Kind == consensus.Configuration {
			d.position.Configuration, d.position.ConfigurationIndex = e.Data, e.Index
		}
	}
	return make([]any, len(entries)), nil
}

func (d *discardMachine) Sync() error { return nil }

var errNoSnapshot = errors.New("the benchmark's state machine does not support snapshots")

func (d *discardMachine) OpenImage(func() error) (consensus.Image, error) { return nil, errNoSnapshot }
func (d *discardMachine) StageImage() (consensus.Staging, error)          { return nil, errNoSnapshot }

// server is a Raft replica that uses mutual TLS.
type server struct {
	consensus.Server
	*consensus.Replica
	questions *questions
}

func (s *server) stop() {
	s.questions.stop()
	_ = s.Stop() // the data is deleted next
}

// peerName is the common name in the certificate at the other end of a connection.
type peerName string

func (n peerName) Key() string { return string(n) }

// SpeaksFor returns an error unless the peer is the named server.
func (n peerName) SpeaksFor(server string) error {
	if server != string(n) {
		return fmt.Errorf("the certificate was issued to %s, not to %s", string(n), server)
	}
	return nil
}

// raftSettings are the default Raft settings of a node. The tests set longer timeouts.
var raftSettings = config.Default().Raft

// startServer starts server number i. Servers 0 to 2 are the voters. leaderAPI is empty for the leader.
func startServer(dir string, i int, leaderAPI string) (*server, error) {
	name := serverName(i)
	ca, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
	if err != nil {
		return nil, err
	}
	cert, err := tls.LoadX509KeyPair(filepath.Join(dir, name+".pem"), filepath.Join(dir, name+".key"))
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca)
	config := &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: pool, ClientCAs: pool, ServerName: "127.0.0.1",
		ClientAuth: tls.RequireAndVerifyClientCert, MinVersion: tls.VersionTLS13}
	listener, err := tls.Listen("tcp", "127.0.0.1:0", config)
	if err != nil {
		return nil, err
	}
	dialer := &tls.Dialer{Config: config}
	raft, dataDir := raftSettings, filepath.Join(dir, name)
	if err := os.Mkdir(dataDir, 0o700); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	s := &server{Server: consensus.Server{ID: name, Address: listener.Addr().String(), Voter: i < 3}}
	s.Replica, err = consensus.Start(consensus.Config{
		ID: name, Advertise: s.Address, Dir: dataDir, Listener: listener,
		Dial:      func(ctx context.Context, at string) (net.Conn, error) { return dialer.DialContext(ctx, "tcp", at) },
		Peer:      identifyPeer,
		Logger:    slog.New(slog.DiscardHandler),
		Heartbeat: raft.Heartbeat, Election: raft.Election, Lease: raft.Lease, CommitTimeout: raft.CommitTimeout,
		TrailingLogs: raft.TrailingLogs, SnapshotThreshold: raft.SnapshotThreshold, SnapshotInterval: raft.SnapshotInterval,
	}, &discardMachine{})
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	if s.questions, err = serveQuestions(s.Replica, config, leaderAPI); err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	return s, nil
}

// identifyPeer unwraps conn down to its TLS connection, and returns the name in the peer's
// certificate.
func identifyPeer(ctx context.Context, conn net.Conn) (consensus.Peer, error) {
	for {
		if secure, ok := conn.(*tls.Conn); ok {
			if err := secure.HandshakeContext(ctx); err != nil {
				return nil, err
			}
			return peerName(secure.ConnectionState().PeerCertificates[0].Subject.CommonName), nil
		}
		inner, ok := conn.(socketwait.Wrapper)
		if !ok {
			return nil, errors.New("the connection does not use TLS")
		}
		conn = inner.NetConn()
	}
}

// followerGroup holds all servers except the leader, which is server number 0.
type followerGroup struct {
	dir       string
	leaderAPI string
	servers   []*server
	asking    int // number of servers that have started their questions
}

func (f *followerGroup) growTo(count int) error {
	for i := len(f.servers); i < count; i++ {
		s, err := startServer(f.dir, i+1, f.leaderAPI)
		if err != nil {
			return err
		}
		f.servers = append(f.servers, s)
	}
	return nil
}

// awaitApplied waits until all servers have applied the log entry at index. A new server must first
// receive the whole log.
func (f *followerGroup) awaitApplied(ctx context.Context, index uint64) error {
	for _, s := range f.servers {
		for s.Applied() < index {
			if wait(ctx, 20*time.Millisecond); ctx.Err() != nil {
				return ctx.Err()
			}
		}
	}
	return nil
}

func (f *followerGroup) members() (list []consensus.Server) {
	for _, s := range f.servers {
		list = append(list, s.Server)
	}
	return list
}

func (f *followerGroup) apiAddresses() (list []string) {
	for _, s := range f.servers {
		list = append(list, s.questions.address)
	}
	return list
}

// startAsking starts the questions of the new servers.
func (f *followerGroup) startAsking() error {
	voterAPIs := append(f.apiAddresses()[:2], f.leaderAPI)
	for _, s := range f.servers[f.asking:] {
		if err := s.questions.startAsking(voterAPIs); err != nil {
			return err
		}
		f.asking++
	}
	return nil
}

// resetFailures returns the number of questions that have failed since the last call.
func (f *followerGroup) resetFailures() (count int64) {
	for _, s := range f.servers {
		count += s.questions.failed.Swap(0)
	}
	return count
}

func (f *followerGroup) stop() {
	var all sync.WaitGroup
	for _, s := range f.servers {
		all.Go(s.stop)
	}
	all.Wait()
}
