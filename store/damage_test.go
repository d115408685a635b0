package store

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/lthash"
)

// subjectRange returns n consecutive subject numbers, starting at from.
func subjectRange(from, n int) []int {
	list := make([]int, n)
	for i := range list {
		list[i] = from + i
	}
	return list
}

// countTokens scans and counts the tokens of all listed subjects. It treats a panic in badger as
// detected damage, because a node that crashes gives no wrong answer.
func countTokens(s *Store) (n int, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = ErrDamaged
		}
	}()
	err = s.Reader().Tokens(s.Version(), func(risk.Kind, risk.Token, uint16) error { n++; return nil })
	return n, err
}

// A node builds its filter of listed subjects from a scan. If the scan ended early without an
// error, payment checks would miss listed subjects.
func TestScanOfADamagedStateFails(t *testing.T) {
	const each, commands = 500, 8
	log := newTestLog()
	for i := range commands {
		log.publish(log.acquirer, "", subjectRange(i*each, each)...)
	}
	intactDir := t.TempDir()
	s := openStore(t, intactDir, Options{})
	mustApply(t, s, log.entries)
	mustClose(t, s)
	found := 0
	for part := range 16 {
		dir := t.TempDir()
		if err := os.CopyFS(dir, os.DirFS(intactDir)); err != nil {
			t.Fatal(err)
		}
		tables, err := filepath.Glob(filepath.Join(dir, "state-1", "*.sst"))
		if err != nil || len(tables) == 0 {
			t.Fatalf("no tables: %v", err)
		}
		for _, table := range tables {
			data, err := os.ReadFile(table)
			if err != nil {
				t.Fatal(err)
			}
			data[len(data)*(part+1)/20] ^= 0x10
			if err := os.WriteFile(table, data, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		damaged, err := Open(dir, Options{Logger: discardLogger})
		if errors.Is(err, ErrDamaged) {
			found++
			continue
		}
		if err != nil {
			t.Fatalf("open: %v", err)
		}
		n, err := countTokens(damaged)
		if err == nil && n != each*commands {
			t.Errorf("damage at %d/20: %d tokens of %d and no error", part+1, n, each*commands)
		}
		if errors.Is(err, ErrDamaged) {
			found++
		}
		mustClose(t, damaged)
	}
	if found == 0 {
		t.Error("no damage was detected, so the test verified nothing")
	}
}

// A panic in badger's code is reported as damage. A panic in our own code is not.
func TestOnlyPanicsOfBadgerBecomeErrors(t *testing.T) {
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	gen := s.committed.Load().gen
	err := s.queryNewest(func(*meta, *badger.Txn) error { return gen.db.Update(nil) }) // not in managed mode
	if !errors.Is(err, ErrDamaged) {
		t.Errorf("panic in badger: got %v, want ErrDamaged", err)
	}
	defer func() {
		if p := recover(); p != "ours" {
			t.Errorf("recovered %v", p)
		}
	}()
	_ = s.queryNewest(func(*meta, *badger.Txn) error { panic("ours") })
}

// forgeImage changes the content of an image, and computes its checksum again.
func forgeImage(image []byte, change func(image []byte) []byte) []byte {
	body := change(bytes.Clone(image[:len(image)-sha256.Size]))
	sum := sha256.Sum256(body)
	return append(body, sum[:]...)
}

// findImageRecord returns the byte range of a record in an image. The range includes the record's
// kind, its key and value, and their lengths.
func findImageRecord(t *testing.T, image, key []byte) (from, to int) {
	t.Helper()
	framed := append(binary.BigEndian.AppendUint32([]byte{key[0]}, uint32(len(key))), key...)
	from = bytes.Index(image, framed)
	if from < 0 {
		t.Fatalf("the image has no part %x", key)
	}
	value := from + len(framed)
	return from, value + 4 + int(binary.BigEndian.Uint32(image[value:]))
}

// The last ledger entry has a digest of the state. The digest covers neither links (index entries)
// nor bodies (the contents of listings). If an image without one of them were accepted, payment
// checks would miss a listed subject.
func TestImageWithoutALinkOrBodyIsRefused(t *testing.T) {
	log := newTestLogWithProtocol(7) // each body is a part of its own
	rules := risk.NewBody([]byte("rules"))
	log.propose(log.hub, &risk.PublishRules{Hash: sha(rules.Data)}, []risk.Item{{Op: risk.ItemDocument, Commitment: rules.Commit()}}, []risk.Body{rules})
	log.publish(log.acquirer, "", 1, 2, 3)
	source := openStore(t, t.TempDir(), Options{})
	defer source.Close()
	mustApply(t, source, log.entries)
	image := imageOf(t, source)
	link := log.lookupKeyOf(2)
	without := func(image []byte) []byte {
		from, to := findImageRecord(t, image, link)
		return append(image[:from], image[to:]...)
	}
	addToLinkCount := func(image []byte, by int) []byte {
		links := image[len(imageMagic)+32+4+1+6*8:]
		binary.BigEndian.PutUint64(links, binary.BigEndian.Uint64(links)+uint64(by))
		return image
	}
	flipped := func(key []byte) func([]byte) []byte {
		return func(image []byte) []byte {
			_, to := findImageRecord(t, image, key)
			image[to-1] ^= 1
			return image
		}
	}
	leaf := source.Head().Size - 1
	for what, change := range map[string]func([]byte) []byte{
		"a link is missing":                     without,
		"a link is missing and was not counted": func(image []byte) []byte { return addToLinkCount(without(image), -1) },
		"a link leads to another listing":       flipped(link),
		"a link leads to a listing about something else": func(image []byte) []byte {
			from, to := findImageRecord(t, image, log.lookupKeyOf(3))
			extra := bytes.Replace(image[from:to], log.lookupKeyOf(3), log.lookupKeyOf(9), 1)
			return addToLinkCount(slices.Concat(image[:to], extra, image[to:]), 1)
		},
		"a rule set is altered": flipped(bodyKey(risk.ItemID{Leaf: leaf - 1})),
		"a body is missing": func(image []byte) []byte {
			from, to := findImageRecord(t, image, bodyKey(risk.ItemID{Leaf: leaf, Item: 1}))
			return append(image[:from], image[to:]...)
		},
		"a body that nobody needs": func(image []byte) []byte {
			_, to := findImageRecord(t, image, bodyKey(risk.ItemID{Leaf: leaf, Item: 2}))
			key := bodyKey(risk.ItemID{Leaf: leaf, Item: 9})
			extra := append(binary.BigEndian.AppendUint32([]byte{key[0]}, uint32(len(key))), key...)
			extra = append(binary.BigEndian.AppendUint32(extra, 16), make([]byte, 16)...)
			return slices.Concat(image[:to], extra, image[to:])
		},
		"a body is altered": flipped(bodyKey(risk.ItemID{Leaf: leaf, Item: 1})),
	} {
		t.Run(what, func(t *testing.T) {
			s := openStore(t, t.TempDir(), Options{})
			defer s.Close()
			if err := install(s, forgeImage(image, change), source.Position()); !errors.Is(err, ErrDamagedImage) {
				t.Errorf("installed: %v", err)
			}
			if s.Head().Size != 0 || s.Version() != 0 {
				t.Errorf("the old state has become %v", s.Head())
			}
		})
	}
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	if err := install(s, forgeImage(image, bytes.Clone), source.Position()); err != nil {
		t.Errorf("the unchanged image was refused: %v", err)
	}
}

// An image's digest must match the digest in its last ledger entry (leaf). A forger can recompute
// the former, but cannot change the latter, which the other nodes have signed.
func TestImageWithADigestUnlikeItsLastLeafIsRefused(t *testing.T) {
	log := newTestLog()
	node := &risk.NodeRecord{Node: risk.ID{7}, Name: "n", Institution: "i", Raft: "n:1", API: "a", HTTP: "h", Suffrage: risk.Voter, LogKey: publicKeyOf(log.hub.keys[0])}
	log.propose(log.hub, node, nil, nil)
	source := openStore(t, t.TempDir(), Options{Network: log.network})
	defer source.Close()
	mustApply(t, source, log.entries)
	key := append([]byte{risk.TableNodes}, node.Node[:]...)
	moved := forgeImage(imageOf(t, source), func(image []byte) []byte {
		lanes := image[len(imageMagic)+len(risk.Hash{})+4+metaFixedBytes-lthash.Size:][:lthash.Size]
		_, to := findImageRecord(t, image, key)
		at := bytes.LastIndex(image[:to], []byte("n:1"))
		from := bytes.LastIndex(image[:at], key) + len(key) + 4
		sum, e := lthash.Parse(lanes), lthash.NewHasher()
		sum.Remove(e, key, image[from:to])
		image[at+2] = '9'
		sum.Add(e, key, image[from:to])
		copy(lanes, sum.Bytes())
		return image
	})
	s := openStore(t, t.TempDir(), Options{Network: log.network})
	defer s.Close()
	if err := install(s, moved, source.Position()); !errors.Is(err, ErrDamagedImage) || s.Head().Size != 0 {
		t.Errorf("a moved node is installed: %v", err)
	}
}

// deleteKeyDirectly deletes a key in the newest version, without the store's knowledge.
func deleteKeyDirectly(t *testing.T, s *Store, key []byte) {
	t.Helper()
	c := s.begin()
	if err := c.delete(key); err != nil {
		t.Fatal(err)
	}
	if err := c.txn.CommitAt(s.Version(), nil); err != nil {
		t.Fatal(err)
	}
}

// Applying a command to damaged data would make this replica differ from the others. So the store
// keeps the entries before that command, and applies nothing more.
func TestDamageStopsTheStoreForGood(t *testing.T) {
	for what, lost := range map[string]struct {
		note string // a long note puts the body in a separate record
		key  func(risk.ListingID) []byte
	}{
		"record": {"", risk.ListingRecordKey},
		"body":   {strings.Repeat("x", maxInlineBodyBytes), bodyKey},
	} {
		t.Run(what, func(t *testing.T) {
			log := newTestLog()
			log.publish(log.acquirer, lost.note, 1)
			s := openStore(t, t.TempDir(), Options{})
			defer s.Close()
			id := risk.ListingID{Leaf: mustApply(t, s, log.entries)[len(log.entries)-1].Leaf}
			deleteKeyDirectly(t, s, lost.key(id))
			from := len(log.entries)
			late := newAuthor('c', 1)
			log.propose(log.hub, &risk.Admit{Reporter: late.id, Role: risk.RoleMember, Keys: []risk.PublicKey{publicKeyOf(late.keys[0])}}, nil, nil)
			log.publish(log.acquirer, "again", 1)
			log.publish(log.bank, "", 3)
			results := s.Apply(log.entries[from:])
			if r := results[0]; r.Err != nil || r.Result.Refusal != nil || r.Head != s.Head() || s.Position().Index != log.entries[from].Index {
				t.Errorf("before the damage: %+v at %d", results[0], s.Position().Index)
			}
			for _, r := range results[1:] {
				if !errors.Is(r.Err, ErrDamaged) || r.Result.Leaf {
					t.Errorf("at the damage and after it: %+v", r)
				}
			}
			if !errors.Is(s.Err(), ErrDamaged) {
				t.Errorf("the store says %v", s.Err())
			}
			if r := s.Apply(log.entries[from+2:]); !errors.Is(r[0].Err, ErrDamaged) {
				t.Errorf("a later entry: got %+v, want ErrDamaged", r[0])
			}
		})
	}
}

// Open loads the small tables, such as the institutions, and must notice a missing record.
func TestASmallRecordThatIsLostStopsTheStart(t *testing.T) {
	log := newTestLog()
	dir := t.TempDir()
	s := openStore(t, dir, Options{})
	mustApply(t, s, log.entries)
	deleteKeyDirectly(t, s, append([]byte{risk.TableInstitutions}, log.acquirer.id[:]...))
	mustClose(t, s)
	if _, err := Open(dir, Options{Logger: discardLogger}); !errors.Is(err, ErrDamaged) {
		t.Errorf("opened: %v", err)
	}
}

func TestFailedCommitAppliesNothing(t *testing.T) {
	log := newTestLog()
	s := openStore(t, t.TempDir(), Options{OnCut: func(TransactionChanges) { t.Error("OnCut was called although the commit failed") }})
	mustClose(t, s) // badger takes no commit any more
	for i, r := range s.Apply(log.addNoOpEntries(2)) {
		if r.Err == nil || r.Result.Leaf {
			t.Errorf("entry %d: %+v", i, r)
		}
	}
	if s.Err() == nil || s.Position().Index != 0 {
		t.Errorf("at %d: %v", s.Position().Index, s.Err())
	}
}

func TestAProtocolThatIsTooNewStopsTheStore(t *testing.T) {
	log := newTestLog()
	log.propose(log.hub, &risk.RaiseProtocol{Version: risk.ProtocolVersion}, nil, nil)
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	mustApply(t, s, log.entries)
	from := len(log.entries)
	log.publish(log.acquirer, "", 1)
	log.propose(log.hub, &risk.RaiseProtocol{Version: risk.ProtocolVersion + 1}, nil, nil)
	results := s.Apply(log.entries[from:])
	_, tooOld := errors.AsType[*risk.TooOldError](results[1].Err)
	if results[0].Err != nil || !tooOld || s.Position().Index != log.entries[from].Index {
		t.Errorf("%+v at %d", results, s.Position().Index)
	}
}

func TestDirectoryWithLostPartsIsRefused(t *testing.T) {
	for what, remove := range map[string]string{"CURRENT": currentFile, "the state": "state-1"} {
		t.Run(what, func(t *testing.T) {
			log := newTestLog()
			dir := t.TempDir()
			s := openStore(t, dir, Options{})
			mustApply(t, s, log.entries)
			mustClose(t, s)
			if err := os.RemoveAll(filepath.Join(dir, remove)); err != nil {
				t.Fatal(err)
			}
			if _, err := Open(dir, Options{Logger: discardLogger}); err == nil || !strings.Contains(err.Error(), currentFile) {
				t.Errorf("opened: %v", err)
			}
			if left, err := filepath.Glob(filepath.Join(dir, "*")); err != nil || len(left) != 1 {
				t.Errorf("what was left is %v, %v", left, err)
			}
		})
	}
}
