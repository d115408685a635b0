package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem/readiness"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/releases"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

var discardLog = slog.New(slog.DiscardHandler)

// release is the saved data of one release, a directory in testdata.
type release struct {
	Release // the decoded contents of releaseFile
	dir     string
	answers []CheckedIdentifier
	facts   []Fact // the node's recorded state, one item per fact
}

func (r *release) file(name string) string { return filepath.Join(r.dir, name) }

// isAtLeast reports whether the release is the named one, or a later one.
func (r *release) isAtLeast(name string) bool {
	position := func(name string) int { return slices.Index(releases.All, releases.Named(name)) }
	return position(filepath.Base(r.dir)) >= position(name)
}

func loadRelease(t *testing.T, dir string) *release {
	t.Helper()
	r := &release{dir: dir}
	text, err := os.ReadFile(r.file(releaseFile))
	if err == nil {
		err = json.Unmarshal(text, &r.Release)
	}
	if err != nil {
		t.Fatal(err)
	}
	answersText, err := os.ReadFile(r.file(answersFile))
	if err != nil {
		t.Fatal(err)
	}
	r.answers, r.facts = decodeLines[CheckedIdentifier](t, answersText), decodeLines[Fact](t, gunzip(t, r.file(factsFile)))
	r.facts = withoutRecounts(t, r.facts)
	if len(r.answers) < 100 || len(r.facts) < 100 {
		t.Fatalf("%s is incomplete: it has %d answers and %d facts", dir, len(r.answers), len(r.facts))
	}
	return r
}

func decodeLines[T any](t *testing.T, text []byte) (values []T) {
	t.Helper()
	for decoder := json.NewDecoder(bytes.NewReader(text)); decoder.More(); {
		var line T
		if err := decoder.Decode(&line); err != nil {
			t.Fatal(err)
		}
		values = append(values, line)
	}
	return values
}

func gunzip(t *testing.T, file string) []byte {
	t.Helper()
	in, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	gzipReader, err := gzip.NewReader(in)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(gzipReader)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// unpack extracts an archive into dir. If names are given, it extracts only those; a name that ends
// in a slash selects a directory. It restores the trailing zeros that were trimmed when the archive
// was made.
func unpack(t *testing.T, file, dir string, names ...string) {
	t.Helper()
	archive := tar.NewReader(bytes.NewReader(gunzip(t, file)))
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimPrefix(header.Name, "nodes/n1/data/")
		if len(names) > 0 && !slices.ContainsFunc(names, func(wanted string) bool {
			return name == wanted || strings.HasSuffix(wanted, "/") && strings.HasPrefix(name, wanted)
		}) {
			continue
		}
		path := filepath.Join(dir, filepath.FromSlash(header.Name))
		text, err := io.ReadAll(archive)
		if err == nil {
			err = errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, text, 0o600))
		}
		if size, wasTrimmed := header.PAXRecords[fileSizeRecord]; wasTrimmed && err == nil {
			var length int64
			if length, err = strconv.ParseInt(size, 10, 64); err == nil {
				err = os.Truncate(path, length)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// unpackNode is like unpack, for all archives that packNode has made of a node's data.
func unpackNode(t *testing.T, file, dir string) {
	t.Helper()
	parts, err := filepath.Glob(partName(file, "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, archive := range append(parts, file) {
		unpack(t, archive, dir)
	}
}

// openedRelease is a node that runs the current code on a release's data, with its clients.
type openedRelease struct {
	hub, localClient *client.Client
	now              func() time.Time
	addresses        sync.Map // configured address -> actual address
	profiles         string   // directory of the profiles
	stop             func()   // stops the node that was started last
}

// open starts a node with a release's keys, after calling fill to provide its data. The node's
// clock starts at the time of the recording, so that nothing has expired.
func (r *release) open(t *testing.T, fill func(dir string, cfg config.Config)) *openedRelease {
	t.Helper()
	dir := t.TempDir()
	r.unpackKeys(t, dir)
	fill(dir, loadNodeConfig(t, dir, "n1"))
	return openDirectory(t, dir, startClock(r.Now))
}

// unpackKeys extracts the network's keys, profiles and configuration.
func (r *release) unpackKeys(t *testing.T, dir string) {
	t.Helper()
	unpack(t, r.file(networkFile), dir)
	renewCertificates(t, dir)
}

// openDirectory starts the hub's node in a network's directory.
func openDirectory(t *testing.T, dir string, now func() time.Time) *openedRelease {
	t.Helper()
	n := &openedRelease{profiles: filepath.Join(dir, "profiles"), now: now}
	n.serve(t, loadNodeConfig(t, dir, "n1"))
	n.hub, n.localClient = n.client(t, "hub"), n.client(t, hubAppProfile)
	return n
}

func loadNodeConfig(t *testing.T, dir, name string) config.Config {
	t.Helper()
	cfg, err := config.Load(filepath.Join(dir, "nodes", name, "node.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	cfg.FaultControl, cfg.Listen.Redis = "", ""
	if len(cfg.FeedReaders) == 0 { // the upgrade step for a certificate that searches; the first release stored no authors
		cfg.FeedReaders = []string{hubAppProfile}
	}
	cfg.Stale.MaxAge, cfg.Limits.CheckWait = time.Hour, time.Minute // so that a slow machine does not change answers
	return cfg
}

// startClock returns a clock that runs on from a time in Unix milliseconds.
func startClock(fromMillis int64) func() time.Time {
	start := time.Now()
	return func() time.Time { return time.UnixMilli(fromMillis).Add(time.Since(start)) }
}

// serve starts the node and waits until it is ready, or waits for an operator. The node stops when the test ends.
func (n *openedRelease) serve(t *testing.T, cfg config.Config) {
	t.Helper()
	env := node.Environment{Now: n.now, Free: func(string) (uint64, error) { return 1 << 40, nil },
		Listen: func(address string) (net.Listener, error) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err == nil {
				n.addresses.Store(address, listener.Addr().String())
			}
			return listener, err
		},
		Dial: n.dial}
	ctx, cancel := context.WithCancel(context.Background())
	opened, done := make(chan *node.Node, 1), make(chan error, 1)
	go func() {
		done <- node.Serve(ctx, cfg, env, discardLog, func(running *node.Node) { opened <- running })
	}()
	n.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("the node ended: %v", err)
		}
	})
	t.Cleanup(n.stop)
	var running *node.Node
	for deadline := time.Now().Add(await.Patience); ; {
		select {
		case next := <-opened:
			if running != nil {
				t.Fatal("the node did not continue with the stored data, but was rebuilt")
			}
			running = next
		case err := <-done:
			done <- err
			t.Fatalf("the node did not open the stored data: %v", err)
		case <-time.After(5 * time.Millisecond):
		}
		if running != nil {
			if err := running.Ready(); err == nil || errors.Is(err, readiness.ErrNeedsOperator) {
				return
			}
		}
		if time.Now().After(deadline) {
			t.Fatal("the node does not become ready")
		}
	}
}

// dial connects to the actual address behind a configured address.
func (n *openedRelease) dial(ctx context.Context, address string) (net.Conn, error) {
	realAddress, ok := n.addresses.Load(address)
	if !ok {
		return nil, errors.New("there is no other node")
	}
	var d net.Dialer
	return d.DialContext(ctx, "tcp", realAddress.(string))
}

func (n *openedRelease) client(t *testing.T, name string) *client.Client {
	t.Helper()
	profile, err := client.LoadProfile(filepath.Join(n.profiles, name+".yaml"))
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.DialVia(n.dial, profile, "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// renewCertificates reissues all certificates, including the CA's, so that they are valid today.
// The CA keeps its key.
func renewCertificates(t *testing.T, dir string) {
	t.Helper()
	now := time.Now()
	caFile := filepath.Join(dir, "ca.pem")
	ca := readCertificate(t, caFile)
	keyPEM, err := os.ReadFile(filepath.Join(dir, "ca.key"))
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(keyPEM)
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	ca.NotBefore, ca.NotAfter = now.Add(-time.Hour), now.AddDate(1, 0, 1)
	der, err := x509.CreateCertificate(rand.Reader, ca, ca, ca.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	caPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	authority, err := identity.LoadAuthority(caPEM, keyPEM)
	if err == nil {
		err = os.WriteFile(caFile, caPEM, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	err = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Base(path) != "tls.pem" {
			return err
		}
		return reissue(t, authority, path, now)
	})
	if err != nil {
		t.Fatal(err)
	}
}

func reissue(t *testing.T, authority *identity.Authority, file string, now time.Time) error {
	t.Helper()
	oldCertificate := readCertificate(t, file)
	id, err := identity.FromCertificate(oldCertificate)
	if err != nil {
		return err
	}
	hosts := oldCertificate.DNSNames
	for _, ip := range oldCertificate.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	cert, key, err := authority.Issue(id, hosts, now)
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(file, cert, 0o600), os.WriteFile(strings.TrimSuffix(file, ".pem")+".key", key, 0o600))
}

func readCertificate(t *testing.T, file string) *x509.Certificate {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(text)
	if block == nil {
		t.Fatalf("%s holds no certificate", file)
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

// nodeClockAuthor timestamps commands with the node's clock, whereas [client.Author] would
// use the real time.
type nodeClockAuthor struct {
	*client.Author
	now func() time.Time
}

func (n *openedRelease) author(t *testing.T) *nodeClockAuthor {
	t.Helper()
	return n.authorOf(t, n.hub)
}

func (n *openedRelease) authorOf(t *testing.T, institution *client.Client) *nodeClockAuthor {
	t.Helper()
	a, err := client.NewAuthor(t.Context(), institution)
	if err != nil {
		t.Fatal(err)
	}
	return &nodeClockAuthor{a, n.now}
}

func (a *nodeClockAuthor) Do(ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	signedNow, err := a.Sign(params, items, bodies)
	if err != nil {
		return nil, err
	}
	command, err := risk.DecodeCommand(signedNow.Header)
	if err != nil {
		return nil, err
	}
	command.Time, command.NotAfter = a.now().UnixMilli(), a.now().Add(time.Minute).UnixMilli()
	signed, err := risk.Sign(command, bodies, a.Keys...)
	if err != nil {
		return nil, err
	}
	return a.Send(ctx, signed)
}
