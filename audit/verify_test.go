package audit

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// sign signs a checkpoint with the key of a node.
func (network *testNetwork) sign(by int, c ledger.Checkpoint) []byte {
	network.t.Helper()
	key, err := nodeKey(network.net.Plan.Nodes[by].Dir)
	network.must(err)
	signer, err := ledger.NewSigner(c.Origin, key)
	network.must(err)
	note, err := ledger.SignCheckpoint(c, signer)
	network.must(err)
	return note
}

func TestAuditOfASmallNetwork(t *testing.T) { auditNetwork(t, 3, 3_000) }

// auditNetwork holds an audit to what it promises, on a network of some size.
func auditNetwork(t *testing.T, nodes, listings int) {
	network := newTestNetwork(t, nodes, listings)
	t.Run("what is right passes", network.passes)
	t.Run("proofs", network.proofs)
	t.Run("one changed byte on the way", network.changedOnTheWay)
	t.Run("one changed byte, signed", network.changedAndSigned)
	t.Run("a check as of then", network.then)
	t.Run("one changed record", network.changedRecord)
}

func (network *testNetwork) passes(t *testing.T) {
	for _, bodies := range []bool{false, true} {
		replica, report, err := Verify(network.ctx, network.log(), network.options(bodies))
		if err != nil {
			t.Fatalf("bodies %v: %v", bodies, err)
		}
		if report.Size != network.net.Node("n1").Head().Size || report.SignedBy != "n1" || report.Missing != 0 {
			t.Errorf("report is %+v", report)
		}
		if len(report.Cosigners) != len(network.net.Plan.Nodes)-1 {
			t.Errorf("cosigned by %v", report.Cosigners)
		}
		states, err := replica.States(network.ctx, network.tls)
		if err != nil || len(states) != len(network.net.Plan.Nodes) {
			t.Errorf("%d states were read: %v", len(states), err)
		}
		for _, s := range states {
			if s.Err != nil {
				t.Errorf("%s: %v", s.Name, s.Err)
			}
		}
		if err := replica.Close(); err != nil {
			t.Error(err)
		}
	}
	o := network.options(false)
	o.Network[0]++
	if _, _, err := Verify(network.ctx, network.log(), o); err == nil {
		t.Error("the ledger of another network passes")
	}
}

func (network *testNetwork) proofs(t *testing.T) {
	log := network.log()
	leaf := uint64(2)
	before, err := log.Checkpoint(network.ctx)
	network.must(err)
	network.list("member-1", 10, 10_000_000)
	network.settle()
	proof, err := Prove(network.ctx, log, &leaf, before.Note)
	network.must(err)
	proven, err := VerifyProof(proof, log.verifier)
	if err != nil || proven.Index != 2 || proven.Since.Size != before.Size || proven.Checkpoint.Size <= before.Size {
		t.Fatalf("proven: %+v, %v", proven, err)
	}
	for i, c := range proof {
		if c == '\n' || c == ' ' {
			continue
		}
		bad := bytes.Clone(proof)
		bad[i] ^= 1
		got, err := VerifyProof(bad, log.verifier)
		if err == nil && (got.Index != 2 || got.Checkpoint != proven.Checkpoint || *got.Since != *proven.Since || !bytes.Equal(got.Leaf.Encode(), proven.Leaf.Encode())) {
			t.Fatalf("with byte %d changed it proves something else: %+v", i, got)
		}
	}
}

// changedOnTheWay: the node is honest and somebody changes a byte of what it sends.
func (network *testNetwork) changedOnTheWay(t *testing.T) {
	const bad = 15
	inLeaf := func(change func(leaf []byte)) func(string, []byte) []byte {
		return func(path string, data []byte) []byte {
			if strings.HasPrefix(path, "/tile/entries/000") {
				change(leafAt(t, data, bad))
			}
			return data
		}
	}
	for name, c := range map[string]struct {
		edit func(string, []byte) []byte
		want string
	}{
		"signature": {inLeaf(func(leaf []byte) { leaf[1+4+headerLength(leaf)+1+9]++ }), "leaf 15: "},
		"outcome":   {inLeaf(func(leaf []byte) { leaf[len(leaf)-33]++ }), "leaf 15: "},
		"proposer":  {inLeaf(func(leaf []byte) { leaf[1+4+headerLength(leaf)+1+64+8]++ }), "leaf 15: "},
		"digest":    {inLeaf(func(leaf []byte) { leaf[len(leaf)-1]++ }), "leaf 15: "},
		"hash tile": {func(path string, data []byte) []byte {
			if strings.HasPrefix(path, "/tile/0/000") {
				data[32*bad]++
			}
			return data
		}, "tile/0/000"},
		"checkpoint": {func(path string, data []byte) []byte {
			if path == "/checkpoint" {
				data[40]++
			}
			return data
		}, "open checkpoint"},
	} {
		t.Run(name, func(t *testing.T) {
			_, _, err := Verify(network.ctx, network.rewritingLog(c.edit), network.options(false))
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("the audit says %v, not %q", err, c.want)
			}
		})
	}
}

func headerLength(leaf []byte) int {
	return int(leaf[1])<<24 | int(leaf[2])<<16 | int(leaf[3])<<8 | int(leaf[4])
}

// changedAndSigned: the node itself forges its history, tree and checkpoint.
func (network *testNetwork) changedAndSigned(t *testing.T) {
	for name, c := range map[string]struct {
		change func(leaf *risk.Leaf)
		want   string
	}{
		"signature": {func(l *risk.Leaf) { l.Signatures[0][9]++ }, "signature"},
		"outcome":   {func(l *risk.Leaf) { l.Outcomes[0] = risk.Outcome{Status: risk.Refused, Refusal: risk.BadField} }, "state digest"},
		"refusal":   {func(l *risk.Leaf) { l.Refusal, l.Outcomes = risk.NotPermitted, nil }, "its outcome is"},
		"stamp":     {func(l *risk.Leaf) { l.At++ }, "digest"},
		"digest":    {func(l *risk.Leaf) { l.State[0]++ }, "state digest"},
	} {
		t.Run(name, func(t *testing.T) {
			leaves := network.leaves()
			leaf, err := risk.DecodeLeaf(leaves[15])
			network.must(err)
			c.change(leaf)
			leaves[15] = leaf.Encode()
			_, _, err = Verify(network.ctx, network.forge(0, leaves), network.options(false))
			bad, ok := errors.AsType[*BadLeaf](err)
			if !ok || bad.Leaf != 15 || !strings.Contains(bad.Reason, c.want) {
				t.Errorf("the audit says %v, not %q of leaf 15", err, c.want)
			}
		})
	}
}

// then: the answer of an earlier size is given again later.
func (network *testNetwork) then(t *testing.T) {
	log := network.log()
	signed, err := log.Checkpoint(network.ctx)
	network.must(err)
	const subject = "11.77.0.1"
	if advice := network.checkAt(signed.Size, subject); advice != "allow" {
		t.Errorf("before it is listed: %s", advice)
	}
	network.list("member-1", 2, 77<<16)
	network.settle()
	after, err := log.Checkpoint(network.ctx)
	network.must(err)
	if before, now := network.checkAt(signed.Size, subject), network.checkAt(after.Size, subject); before != "allow" || now != "step_up" {
		t.Errorf("as of %d: %s, as of %d: %s", signed.Size, before, after.Size, now)
	}
}

func (network *testNetwork) checkAt(size uint64, value string) string {
	network.t.Helper()
	log := network.log()
	signed, err := log.Checkpoint(network.ctx)
	network.must(err)
	replica, _, err := VerifyAt(network.ctx, log, signed, size, network.options(true))
	network.must(err)
	defer replica.Close()
	keys, err := node.LoadTokenKeys(filepath.Join(network.net.Plan.Nodes[0].Dir, "token.keys"))
	network.must(err)
	past, err := replica.Past(network.ctx, keys)
	network.must(err)
	said, err := past.Keyring()
	network.must(err)
	ring, err := client.NewKeyring(said)
	network.must(err)
	lines, err := client.NewRowReader(strings.NewReader(value+"\n"), client.PaymentRowOptions(client.RowOptions{Format: client.FormatValues, Identity: "ip"}))
	network.must(err)
	advice := ""
	checker := &client.Checker{Answer: func(a client.Answer) error {
		advice = a.Error + a.Response.GetAdvice()
		return nil
	}}
	_, err = checker.RunOffline(network.ctx, lines, ring, func(ctx context.Context, req *apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
		return past.Check(ctx, req)
	})
	network.must(err)
	return advice
}

// changedRecord changes one byte of one record in the database of one node, behind
// its back.
func (network *testNetwork) changedRecord(t *testing.T) {
	last := network.net.Plan.Nodes[len(network.net.Plan.Nodes)-1]
	network.must(network.net.Kill(last.Name))
	key := tamper(t, filepath.Join(last.Dir, "data", "state"))
	network.must(network.net.Start(last.Name))
	network.must(network.net.AwaitReady(network.ctx, last.Name))
	replica, _, err := Verify(network.ctx, network.log(), network.options(false))
	network.must(err)
	defer replica.Close()
	states, err := replica.States(network.ctx, network.tls)
	network.must(err)
	for _, s := range states {
		if s.Name != last.Name && s.Err != nil {
			t.Errorf("%s: %v", s.Name, s.Err)
		}
		if s.Name == last.Name {
			bad, ok := errors.AsType[*BadRecord](s.Err)
			if !ok || !bytes.Equal(bad.Key, key) {
				t.Errorf("%s: %v; record %x was changed", s.Name, s.Err, key)
			}
		}
	}
}

// A node whose database somebody has changed computes another state as soon as the
// law touches that record. The others' ledgers contradict it, and it says so.
func TestADivergedNodeStopsSigning(t *testing.T) {
	network := newTestNetwork(t, 3, 1_000)
	last := network.net.Plan.Nodes[2]
	network.must(network.net.Kill(last.Name))
	key := tamper(t, filepath.Join(last.Dir, "data", "state"))
	network.must(network.net.Start(last.Name))
	network.must(network.net.AwaitReady(network.ctx, last.Name))
	network.lift("member-1", risk.ParseListingRecordKey(key))

	network.await("a word of the node that has diverged", func() bool {
		err := network.net.Node(last.Name).Ready()
		return err != nil && strings.Contains(err.Error(), "diverged")
	})
	key2 := network.verifierOf(2)
	_, err := newLog(last.HTTP, key2, network.tls).Checkpoint(network.ctx)
	if err == nil || !strings.Contains(err.Error(), "diverged") {
		t.Errorf("its checkpoint: %v", err)
	}
	network.settle()
	signed, err := network.log().Checkpoint(network.ctx)
	if err != nil || bytes.Contains(signed.Note, []byte(last.ID.String())) {
		t.Errorf("the others' checkpoint carries its word: %v\n%s", err, signed.Note)
	}
	// What it has is put aside, and the others rebuild it.
	network.must(network.net.Kill(last.Name))
	network.must(network.net.Start(last.Name))
	network.must(network.net.AwaitReady(network.ctx, last.Name))
	network.await("the rebuilt node's signature", func() bool {
		signed, err := newLog(last.HTTP, key2, network.tls).Checkpoint(network.ctx)
		return err == nil && signed.Size == network.net.Node("n1").Head().Size
	})
}

func (network *testNetwork) verifierOf(node int) ledger.Verifier {
	network.t.Helper()
	key, err := nodeKey(network.net.Plan.Nodes[node].Dir)
	network.must(err)
	verifier, err := ledger.NewVerifier(network.log().origin, key.Public().(ed25519.PublicKey))
	network.must(err)
	return verifier
}

func nodeKey(dir string) (ed25519.PrivateKey, error) {
	return node.LoadSigningKey(filepath.Join(dir, "log.key"))
}

// lift ends a listing.
func (network *testNetwork) lift(profile string, id risk.ListingID) {
	network.t.Helper()
	c, err := network.net.Client(profile, "")
	network.must(err)
	defer c.Close()
	author, err := client.NewAuthor(network.ctx, c)
	network.must(err)
	body := risk.NewBody(nil)
	receipt, err := author.Do(network.ctx, &risk.Listings{}, []risk.Item{{Op: risk.ItemLift, Target: id, Reason: risk.LiftWithdrawn, Commitment: body.Commit()}}, []risk.Body{body})
	network.must(err)
	if receipt.Outcomes[0].Status != "lifted" {
		network.t.Fatalf("the lift came to %v", receipt.Outcomes[0])
	}
}

// tamper flips a bit of a listing's record, at the version that it has.
func tamper(t *testing.T, state string) (key []byte) {
	t.Helper()
	name, err := os.ReadFile(filepath.Join(state, "CURRENT"))
	if err != nil {
		t.Fatal(err)
	}
	db, err := badger.OpenManaged(badger.DefaultOptions(filepath.Join(state, strings.TrimSpace(string(name)))).WithLogger(nil))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	}()
	txn := db.NewTransactionAt(^uint64(0), true)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{risk.TableListings}})
	it.Rewind()
	for range 700 {
		it.Next()
	}
	key = it.Item().KeyCopy(nil)
	version := it.Item().Version()
	value, err := it.Item().ValueCopy(nil)
	it.Close()
	if err != nil {
		t.Fatal(err)
	}
	value[2+binary.BigEndian.Uint16(value)/2] ^= 1 // its length stands before the record
	if err := txn.Set(key, value); err != nil {
		t.Fatal(err)
	}
	if err := txn.CommitAt(version, nil); err != nil {
		t.Fatal(err)
	}
	return key
}
