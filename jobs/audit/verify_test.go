//go:build guides || chaos

package audit

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dgraph-io/badger/v4"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

func TestAuditOfASmallNetwork(t *testing.T) { auditNetwork(t, 3, 3_000) }

// auditNetwork starts a network of the given size. It tests that an audit accepts the honest
// network and detects each kind of tampering.
func auditNetwork(t *testing.T, nodes, listings int) {
	network := newTestNetwork(t, nodes, listings)
	t.Run("an honest ledger passes", network.testHonestLedgerPasses)
	t.Run("proofs", network.testProofs)
	t.Run("a byte changed in transit", network.testChangedInTransit)
	t.Run("a leaf changed and signed by the node", network.testChangedAndSigned)
	t.Run("a check at an earlier ledger size", network.testPastCheck)
	t.Run("one changed record", network.testChangedRecord)
}

func (network *testNetwork) testHonestLedgerPasses(t *testing.T) {
	for _, withBodies := range []bool{false, true} {
		replica, report, err := verifyLedger(network.ctx, network.log(), network.options(withBodies))
		if err != nil {
			t.Fatalf("audit with Bodies=%v: %v", withBodies, err)
		}
		if report.Size != network.net.Node("n1").Head().Size || report.SignedBy != "n1" || report.Missing != 0 {
			t.Errorf("unexpected report: %+v", report)
		}
		if len(report.Cosigners) != len(network.net.Plan.Nodes)-1 {
			t.Errorf("cosigned by %v, want all other nodes", report.Cosigners)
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
	if _, _, err := verifyLedger(network.ctx, network.log(), o); err == nil {
		t.Error("the audit passed with a wrong network id")
	}
}

func (network *testNetwork) testProofs(t *testing.T) {
	log := network.log()
	leaf := uint64(2)
	before, err := log.Checkpoint(network.ctx)
	network.must(err)
	network.reportIPs("member-1", 10, 10_000_000)
	network.awaitCheckpoint()
	proof, err := Prove(network.ctx, log, &leaf, before.Note)
	network.must(err)
	proven, err := VerifyProof(proof, log.verifier)
	if err != nil || proven.Index != 2 || proven.Since.Size != before.Size || proven.Checkpoint.Size <= before.Size {
		t.Fatalf("VerifyProof: got %+v, error %v", proven, err)
	}
	for i, c := range proof {
		if c == '\n' || c == ' ' {
			continue
		}
		bad := bytes.Clone(proof)
		bad[i] ^= 1
		got, err := VerifyProof(bad, log.verifier)
		if err == nil && (got.Index != 2 || got.Checkpoint != proven.Checkpoint || *got.Since != *proven.Since || !bytes.Equal(got.Leaf.Encode(), proven.Leaf.Encode())) {
			t.Fatalf("with byte %d changed, the proof is accepted with different content: %+v", i, got)
		}
	}
}

// testChangedInTransit puts a proxy in front of an honest node. The proxy changes one byte of a
// response, and the audit must fail.
func (network *testNetwork) testChangedInTransit(t *testing.T) {
	const badLeaf = 15
	inLeaf := func(change func(leaf []byte)) func(string, []byte) []byte {
		return func(path string, data []byte) []byte {
			if strings.HasPrefix(path, "/tile/entries/000") {
				change(leafAt(t, data, badLeaf))
			}
			return data
		}
	}
	// A leaf is: version (1 byte), header length (4), header, number of signatures (1), signature
	// (64), timestamp (8), id of the proposing node, refusal (1), outcomes, state digest (32).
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
				data[32*badLeaf]++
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
			_, _, err := verifyLedger(network.ctx, network.rewritingLog(c.edit), network.options(false))
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got error %v, want %q", err, c.want)
			}
		})
	}
}

func headerLength(leaf []byte) int {
	return int(leaf[1])<<24 | int(leaf[2])<<16 | int(leaf[3])<<8 | int(leaf[4])
}

// testChangedAndSigned simulates a dishonest node. The node changes ledger entry (leaf) 15,
// rebuilds its Merkle tree and signs a matching checkpoint. The audit must still reject that leaf.
func (network *testNetwork) testChangedAndSigned(t *testing.T) {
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
			_, _, err = verifyLedger(network.ctx, network.forgedLog(0, leaves), network.options(false))
			bad, ok := errors.AsType[*BadLeaf](err)
			if !ok || bad.Leaf != 15 || !strings.Contains(bad.Reason, c.want) {
				t.Errorf("got error %v, want %q for leaf 15", err, c.want)
			}
		})
	}
}

// testPastCheck repeats a payment check at an earlier ledger size. A listing that was added later
// must not change the answer.
func (network *testNetwork) testPastCheck(t *testing.T) {
	log := network.log()
	signed, err := log.Checkpoint(network.ctx)
	network.must(err)
	const subject = "11.77.0.1"
	if advice := network.checkAt(signed.Size, subject); advice != "allow" {
		t.Errorf("advice before the listing: got %s, want allow", advice)
	}
	network.reportIPs("member-1", 2, 77<<16) // 11.77.0.0 and 11.77.0.1
	network.awaitCheckpoint()
	after, err := log.Checkpoint(network.ctx)
	network.must(err)
	if before, now := network.checkAt(signed.Size, subject), network.checkAt(after.Size, subject); before != "allow" || now != "step_up" {
		t.Errorf("advice at size %d is %s and at size %d is %s, want allow and step_up", signed.Size, before, after.Size, now)
	}
}

// checkAt returns the advice for an IP address as of the given ledger size.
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
	past, err := replica.StateAt(network.ctx, keys, time.Time{})
	network.must(err)
	lines, err := client.NewRowReader(strings.NewReader(value+"\n"), client.PaymentRowOptions(client.RowOptions{Format: client.FormatValues, Identity: "ip"}))
	network.must(err)
	advice := ""
	checker := &client.Checker{Answer: func(a client.Answer) error {
		advice = a.Error + a.Response.GetAdvice()
		return nil
	}}
	_, err = checker.RunOffline(network.ctx, lines, past.Keyring, func(ctx context.Context, req *apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
		return past.Check(ctx, req)
	})
	network.must(err)
	return advice
}

// testChangedRecord stops a node and changes one byte of a record in its database. The audit must
// name that node and that record.
func (network *testNetwork) testChangedRecord(t *testing.T) {
	last := network.net.Plan.Nodes[len(network.net.Plan.Nodes)-1]
	network.must(network.net.Kill(last.Name))
	key := corruptListingRecord(t, filepath.Join(last.Dir, "data", "state"))
	network.must(network.net.Start(last.Name))
	network.must(network.net.AwaitReady(network.ctx, last.Name))
	replica, _, err := verifyLedger(network.ctx, network.log(), network.options(false))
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
				t.Errorf("%s: got %v, want a BadRecord with key %x", s.Name, s.Err, key)
			}
		}
	}
}

// After a record in a node's database was changed, the next command that uses the record produces a
// different state at that node. The node must notice that its ledger differs from the other nodes'
// ledgers, report that it has diverged, and stop signing.
func TestADivergedNodeStopsSigning(t *testing.T) {
	network := newTestNetwork(t, 3, 1_000)
	last := network.net.Plan.Nodes[2]
	network.must(network.net.Kill(last.Name))
	key := corruptListingRecord(t, filepath.Join(last.Dir, "data", "state"))
	network.must(network.net.Start(last.Name))
	network.must(network.net.AwaitReady(network.ctx, last.Name))
	network.lift("member-1", risk.ParseListingRecordKey(key))

	network.await("the node's report that it has diverged", func() bool {
		err := network.net.Node(last.Name).Ready()
		return err != nil && strings.Contains(err.Error(), "diverged")
	})
	divergedKey := network.verifierOf(2)
	_, err := newLog(last.HTTP, divergedKey, network.tls).Checkpoint(network.ctx)
	if err == nil || !strings.Contains(err.Error(), "diverged") {
		t.Errorf("checkpoint of the diverged node: got %v, want an error about the divergence", err)
	}
	network.awaitCheckpoint()
	signed, err := network.log().Checkpoint(network.ctx)
	if err != nil || bytes.Contains(signed.Note, []byte(last.ID.String())) {
		t.Errorf("want a checkpoint without the diverged node's cosignature, got error %v and:\n%s", err, signed.Note)
	}
	// After a restart, the node sets its data aside and is rebuilt from the other nodes.
	network.must(network.net.Kill(last.Name))
	network.must(network.net.Start(last.Name))
	network.must(network.net.AwaitReady(network.ctx, last.Name))
	network.await("the rebuilt node's signature", func() bool {
		signed, err := newLog(last.HTTP, divergedKey, network.tls).Checkpoint(network.ctx)
		return err == nil && signed.Size == network.net.Node("n1").Head().Size
	})
}

// lift ends a listing early.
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
		network.t.Fatalf("outcome of the lift: got %v, want lifted", receipt.Outcomes[0])
	}
}

// corruptListingRecord flips a bit in the 701st listing record of a stopped node, and returns the
// record's key. It overwrites the existing version in badger instead of adding a newer one.
func corruptListingRecord(t *testing.T, state string) (key []byte) {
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
	value[2+binary.BigEndian.Uint16(value)/2] ^= 1 // the middle of the record, after its 2-byte length
	if err := txn.Set(key, value); err != nil {
		t.Fatal(err)
	}
	if err := txn.CommitAt(version, nil); err != nil {
		t.Fatal(err)
	}
	return key
}
