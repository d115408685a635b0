// Command outsider verifies a network's ledger without trusting this project's code. It imports
// only the standard library and golang.org/x/mod. It relies on the C2SP formats tlog-tiles and
// signed-note, and on the public key of one node.
//
//	go run ./examples/outsider -url https://HOST:PORT -ca ca.pem -cert tls.pem -key tls.key -log-key KEY [-since FILE] [-save FILE]
//
// It verifies the signature of the node's checkpoint, and that every entry is in the Merkle tree of
// that checkpoint. With -since, it also verifies that the tree has only grown since a saved
// checkpoint. The program is kept short so that you can copy and review it.
package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

func main() {
	var opts options
	flag.StringVar(&opts.url, "url", "", "URL of the node (https://HOST:PORT)")
	flag.StringVar(&opts.ca, "ca", "", "CA certificate file")
	flag.StringVar(&opts.cert, "cert", "", "client certificate file")
	flag.StringVar(&opts.key, "key", "", "private key file for the client certificate")
	flag.StringVar(&opts.logKey, "log-key", "", "the node's public log key, in signed-note verifier format")
	flag.StringVar(&opts.since, "since", "", "verify that the ledger extends the checkpoint saved in this file")
	flag.StringVar(&opts.save, "save", "", "file to save the checkpoint in")
	flag.Parse()
	if err := run(opts, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "outsider:", err)
		os.Exit(1)
	}
}

type options struct{ url, ca, cert, key, logKey, since, save string }

func run(opts options, out io.Writer) error {
	log, err := connect(opts)
	if err != nil {
		return err
	}
	signed, err := log.get("checkpoint")
	if err != nil {
		return err
	}
	tree, err := openCheckpoint(signed, opts.logKey)
	if err != nil {
		return err
	}
	tiles := tlog.TileHashReader(tree, log)
	for index := int64(0); index < tree.N; index++ {
		entry, err := log.entry(index, tree.N)
		if err != nil {
			return err
		}
		proof, err := tlog.ProveRecord(tree.N, index, tiles)
		if err != nil {
			return fmt.Errorf("leaf %d: %w", index, err)
		}
		if err := tlog.CheckRecord(proof, tree.N, tree.Hash, index, tlog.RecordHash(entry)); err != nil {
			return fmt.Errorf("leaf %d: %w", index, err)
		}
	}
	fmt.Fprintf(out, "%d leaves are in the tree with root %x\n", tree.N, tree.Hash[:])
	if err := opts.verifyGrowth(tree, tiles, out); err != nil || opts.save == "" {
		return err
	}
	return os.WriteFile(opts.save, signed, 0o600)
}

// verifyGrowth verifies that the tree begins with all leaves of the checkpoint in the file
// opts.since. It does nothing without that option.
func (opts *options) verifyGrowth(tree tlog.Tree, tiles tlog.HashReader, out io.Writer) error {
	if opts.since == "" {
		return nil
	}
	saved, err := os.ReadFile(opts.since)
	if err != nil {
		return err
	}
	old, err := openCheckpoint(saved, opts.logKey)
	if err != nil {
		return fmt.Errorf("%s: %w", opts.since, err)
	}
	proof, err := tlog.ProveTree(tree.N, old.N, tiles)
	if err == nil {
		err = tlog.CheckTree(proof, tree.N, tree.Hash, old.N, old.Hash)
	}
	if err != nil {
		return fmt.Errorf("the tree of %d leaves does not begin with the %d leaves of checkpoint %s: %w", tree.N, old.N, opts.since, err)
	}
	fmt.Fprintf(out, "these leaves begin with the %d leaves of checkpoint %s\n", old.N, opts.since)
	return nil
}

// openCheckpoint verifies the signature of a checkpoint and returns its tree. A checkpoint is a
// signed note with three lines: the log's name (origin), the tree's size and its root hash.
func openCheckpoint(signed []byte, key string) (tlog.Tree, error) {
	verifier, err := note.NewVerifier(key)
	if err != nil {
		return tlog.Tree{}, err
	}
	n, err := note.Open(keepSignaturesOf(signed, verifier.Name()), note.VerifierList(verifier))
	if err != nil {
		return tlog.Tree{}, err
	}
	var tree tlog.Tree
	var origin, root string
	if _, err := fmt.Sscanf(n.Text, "%s\n%d\n%s\n", &origin, &tree.N, &root); err != nil {
		return tlog.Tree{}, fmt.Errorf("checkpoint: %w", err)
	}
	if origin != verifier.Name() {
		return tlog.Tree{}, fmt.Errorf("the checkpoint is for log %q, but the key is for log %q", origin, verifier.Name())
	}
	tree.Hash, err = tlog.ParseHash(root)
	return tree, err
}

// keepSignaturesOf removes all signature lines from a note except those with the given key name.
// This is needed because note.Open accepts at most 100 signatures. It is safe because each
// signature covers only the text.
func keepSignaturesOf(signed []byte, name string) []byte {
	text, lines, _ := bytes.Cut(signed, []byte("\n\n"))
	kept := append(bytes.Clone(text), "\n\n"...)
	for line := range bytes.Lines(lines) {
		if bytes.HasPrefix(line, []byte("— "+name+" ")) {
			kept = append(kept, line...)
		}
	}
	return kept
}

// nodeClient reads the ledger from a node over HTTPS.
type nodeClient struct {
	http http.Client
	url  string

	bundle      [][]byte // the entries of the last bundle fetched
	bundleIndex int64
}

func connect(opts options) (*nodeClient, error) {
	ca, err := os.ReadFile(opts.ca)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca)
	cert, err := tls.LoadX509KeyPair(opts.cert, opts.key)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: pool, Certificates: []tls.Certificate{cert}}}
	return &nodeClient{url: opts.url, bundleIndex: -1, http: http.Client{Transport: transport, Timeout: 30 * time.Second}}, nil
}

func (c *nodeClient) get(path string) ([]byte, error) {
	resp, err := c.http.Get(c.url + "/" + path)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	// Limit the response to about the size of a full bundle: 256 entries of up to 64 KiB.
	data, err := io.ReadAll(io.LimitReader(resp.Body, 256<<16+1))
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", path, resp.Status, data)
	}
	return data, err
}

// Height, ReadTiles and SaveTiles implement tlog.TileReader. The tlog package verifies the tiles. A
// tile of height 8 has 256 hashes.
func (c *nodeClient) Height() int { return 8 }

func (c *nodeClient) ReadTiles(tiles []tlog.Tile) ([][]byte, error) {
	data := make([][]byte, len(tiles))
	for i, t := range tiles {
		var err error
		if data[i], err = c.get(tilePath(fmt.Sprint(t.L), t.N, t.W)); err != nil {
			return nil, err
		}
	}
	return data, nil
}

func (c *nodeClient) SaveTiles([]tlog.Tile, [][]byte) {}

// entry returns one entry of a ledger of the given size. Entries are fetched in bundles of 256.
func (c *nodeClient) entry(index, size int64) ([]byte, error) {
	if n := index / 256; n != c.bundleIndex {
		width := int(min(256, size-n*256))
		data, err := c.get(tilePath("entries", n, width))
		if err != nil {
			return nil, err
		}
		if c.bundle, err = splitBundle(data, width); err != nil {
			return nil, fmt.Errorf("bundle %d: %w", n, err)
		}
		c.bundleIndex = n
	}
	return c.bundle[index%256], nil
}

// splitBundle splits a bundle into width entries. Each entry is preceded by its length as a
// big-endian uint16.
func splitBundle(data []byte, width int) ([][]byte, error) {
	entries := make([][]byte, width)
	for i := range entries {
		if len(data) < 2 || len(data)-2 < int(binary.BigEndian.Uint16(data)) {
			return nil, errors.New("the data is truncated")
		}
		n := 2 + int(binary.BigEndian.Uint16(data))
		entries[i], data = data[2:n], data[n:]
	}
	return entries, nil
}

// tilePath returns the URL path of tile n at a level, as defined by c2sp.org/tlog-tiles.
func tilePath(level string, n int64, width int) string {
	text := fmt.Sprintf("%03d", n%1000)
	for n /= 1000; n > 0; n /= 1000 {
		text = fmt.Sprintf("x%03d/%s", n%1000, text)
	}
	if width < 256 {
		text += fmt.Sprintf(".p/%d", width)
	}
	return "tile/" + level + "/" + text
}
