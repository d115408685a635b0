package store

import (
	"bytes"
	"crypto/sha256"
	"io"
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
)

func sha(b []byte) risk.Hash { return sha256.Sum256(b) }

// commitRecorder tracks links (index entries) through OnCut, which the store calls after each
// commit. It remembers every token that has ever had a link.
type commitRecorder struct {
	version uint64
	linked  map[Key]bool
	sums    map[Key]uint16
}

func (k *commitRecorder) onCut(c TransactionChanges) {
	if k.version = c.Version; k.linked == nil {
		k.linked, k.sums = map[Key]bool{}, map[Key]uint16{}
	}
	for _, t := range c.Linked {
		k.linked[t.Key] = true
		k.sums[t.Key] += t.Delta
	}
	for _, t := range c.Unlinked {
		k.sums[t.Key] += t.Delta
	}
}

func (k *commitRecorder) isUnlisted(version uint64, of Key) bool {
	return version == k.version && !k.linked[of]
}

func (k *commitRecorder) sum(version uint64, of Key) (uint16, bool) {
	sum := k.sums[of]
	return sum, version == k.version && sum != 0
}

// This is the most important property of replication. The same entries must give the same root and
// digest. It must not matter how they are split into transactions, or whether the store restarts or
// installs an image. Nor may it matter whether links come from disk or from a commitRecorder. Rapid
// prints the seed.
func TestTheSameEntriesGiveTheSameRoot(t *testing.T) {
	t.Parallel()
	base := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp(base, "")
		if err != nil {
			t.Fatalf("%v", err)
		}
		defer os.RemoveAll(dir)
		log := newTestLog()
		log.addRandomEntries(t, rapid.IntRange(5, 40).Draw(t, "entries"))
		want := openStore(t, filepath.Join(dir, "whole"), Options{Network: log.network})
		defer want.Close()
		wanted := headsOf(mustApply(t, want, log.entries))

		k := rapid.IntRange(1, len(log.entries)).Draw(t, "k")
		recorder := &commitRecorder{}
		batched := openStore(t, filepath.Join(dir, "cuts"), Options{OnCut: recorder.onCut, Lacks: recorder.isUnlisted, Sum: recorder.sum})
		var got []risk.Head
		var image []byte
		var at Position
		for from := 0; from < len(log.entries); {
			to := min(len(log.entries), from+rapid.IntRange(1, 7).Draw(t, "cut"))
			if from < k {
				to = min(to, k)
			}
			got = append(got, headsOf(mustApply(t, batched, log.entries[from:to]))...)
			if to == k { // an image, a restart, and raft delivers some entries again
				image, at = imageOf(t, batched), batched.Position()
				mustClose(t, batched)
				batched = openStore(t, filepath.Join(dir, "cuts"), Options{Network: log.network, OnCut: recorder.onCut, Lacks: recorder.isUnlisted, Sum: recorder.sum})
				if !mustApply(t, batched, log.entries[from:to])[0].Skipped {
					t.Fatalf("an entry was applied twice")
				}
			}
			from = to
		}
		defer batched.Close()
		for i := range wanted {
			if got[i] != wanted[i] {
				t.Fatalf("after entry %d the head is %v in several batches, but %v in one", i+1, got[i], wanted[i])
			}
		}
		requireSameState(t, "several batches and a restart", batched, want)

		imaged := openStore(t, filepath.Join(dir, "imaged"), Options{Network: log.network})
		defer imaged.Close()
		if err := install(imaged, image, at); err != nil {
			t.Fatalf("install the image at %d: %v", k, err)
		}
		after := headsOf(mustApply(t, imaged, log.entries[k:]))
		for i := range after {
			if after[i] != wanted[k+i] {
				t.Fatalf("after an image at %d, entry %d gives %v, want %v", k, k+i+1, after[i], wanted[k+i])
			}
		}
		requireSameState(t, "an image", imaged, want)
		if _, err := imaged.VerifyAll(ctx); err != nil {
			t.Fatalf("the store restored from the image is inconsistent: %v", err)
		}

		replayed := openStore(t, filepath.Join(dir, "replayed"), Options{Network: log.network})
		defer replayed.Close()
		replayFrom(t, replayed, want)
		if replayed.Head() != want.Head() || replayed.Digest() != want.Digest() {
			t.Fatalf("after the replay: got head %v, want %v", replayed.Head(), want.Head())
		}
	})
}

// replayFrom applies the leaves of a ledger with the bodies that are still kept. Old bodies of
// revised listings, for example, are missing.
func replayFrom(t fataler, to, from *Store) {
	t.Helper()
	var leaves []Replayed
	for i := range from.Head().Size {
		leaf, err := from.Leaf(i)
		if err != nil {
			t.Fatalf("leaf %d: %v", i, err)
		}
		bodies, err := from.Bodies(i)
		if err != nil {
			t.Fatalf("the bodies of leaf %d: %v", i, err)
		}
		leaves = append(leaves, Replayed{Leaf: leaf, Bodies: bodies})
	}
	if err := to.Replay(leaves); err != nil {
		t.Fatalf("replay: %v", err)
	}
}

// imageOf returns the uncompressed image of a store.
func imageOf(t fataler, s *Store) []byte {
	t.Helper()
	plain, err := io.ReadAll(decompressIfNeeded(bytes.NewReader(sentImageOf(t, s)), func(uint64) error { return nil }))
	if err != nil {
		t.Fatalf("decompress the image: %v", err)
	}
	return plain
}

// sentImageOf returns the image as another node receives it.
func sentImageOf(t fataler, s *Store) []byte {
	t.Helper()
	image, err := s.OpenImage(ctx.Err)
	if err != nil {
		t.Fatalf("image: %v", err)
	}
	defer image.Close()
	data, err := io.ReadAll(image)
	if err != nil || int64(len(data)) != image.Size() {
		t.Fatalf("read %d bytes of the image, want %d (error: %v)", len(data), image.Size(), err)
	}
	return data
}

// makeImage applies the log to a new store, and returns that store's image and position.
func makeImage(t *testing.T, log *testLog) (image []byte, at Position) {
	t.Helper()
	source := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, source)
	mustApply(t, source, log.entries)
	return imageOf(t, source), source.Position()
}

func install(s *Store, image []byte, at Position) error {
	return installChecked(s, image, at, func([]*risk.NodeRecord) error { return nil })
}

func installChecked(s *Store, image []byte, at Position, accept func([]*risk.NodeRecord) error) error {
	staging, err := s.Stage()
	if err != nil {
		return err
	}
	defer staging.Discard()
	if _, err := io.Copy(staging, bytes.NewReader(image)); err != nil {
		return err
	}
	return staging.Install(at, accept)
}

// If a replica writes one record differently, its root differs from that leaf on, and not before.
func TestChangedRecordChangesTheRootOfItsLeaf(t *testing.T) {
	log := newTestLog()
	for i := range 12 {
		log.publish(log.acquirer, "", i)
	}
	honest := openStore(t, t.TempDir(), Options{})
	defer honest.Close()
	want := headsOf(mustApply(t, honest, log.entries))
	for target := range want {
		altered := 0
		other := openStore(t, t.TempDir(), Options{})
		results := mustApply(t, other, log.entries[:target])
		other.opts.alter = func(key, record []byte) []byte {
			if altered > 0 || key[0] == tableOfClock {
				return record
			}
			altered++
			changed := bytes.Clone(record)
			changed[len(changed)-1] ^= 1
			return changed
		}
		results = append(results, mustApply(t, other, log.entries[target:target+1])...)
		for i, head := range headsOf(results) {
			if (head == want[i]) != (i < target) {
				t.Errorf("record altered at leaf %d: leaf %d has root %s, the honest one %s", target, i, head.Root, want[i].Root)
			}
		}
		mustClose(t, other)
	}
}

const tableOfClock = 't'

// If any bit of an image is damaged or forged, the image is refused, and the old state stays.
func TestADamagedImageIsRefusedAndTheOldStateStays(t *testing.T) {
	log := newTestLog()
	log.publish(log.acquirer, "", 1, 2, 3)
	old := len(log.entries)
	log.publish(log.bank, "later", 3, 4)
	source := openStore(t, t.TempDir(), Options{})
	defer source.Close()
	mustApply(t, source, log.entries)
	image := imageOf(t, source)

	dir := t.TempDir()
	s := openStore(t, dir, Options{Network: log.network})
	defer s.Close()
	mustApply(t, s, log.entries[:old])
	before := s.Head()
	refused := func(what string, image []byte, at Position) {
		t.Helper()
		if err := install(s, image, at); err == nil {
			t.Fatalf("%s: the image was taken", what)
		}
		if s.Head() != before {
			t.Fatalf("%s: the old state is gone", what)
		}
	}
	step := max(1, len(image)/150)
	for i := 0; i < len(image); i += step {
		damaged := bytes.Clone(image)
		damaged[i] ^= 1 << (i % 8)
		refused("a flipped bit", damaged, source.Position())
		refused("a cut tail", image[:i], source.Position())
	}
	refused("a trailing byte", append(bytes.Clone(image), 0), source.Position())
	refused("another position", image, Position{Index: source.Position().Index + 1, Term: 1})

	found, _, err := s.Reader().Standing(s.Version(), risk.KindIP, tokenOf(2))
	if err != nil || len(found) != 1 {
		t.Fatalf("the old state answers %v, %v", found, err)
	}
	if err := install(s, image, source.Position()); err != nil {
		t.Fatalf("the intact image: %v", err)
	}
	requireSameState(t, "the intact image", s, source)
	s.backgroundTasks.Wait()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.Name() == "state-1" {
			t.Error("the old directory was left behind")
		}
	}
}

func TestAnImageOfAnotherNetworkIsRefused(t *testing.T) {
	log := newTestLog()
	source := openStore(t, t.TempDir(), Options{})
	defer source.Close()
	mustApply(t, source, log.entries)
	s := openStore(t, t.TempDir(), Options{Network: risk.Hash{1}})
	defer s.Close()
	if err := install(s, imageOf(t, source), source.Position()); err == nil {
		t.Error("the image of another network was taken")
	}
}

func FuzzImage(f *testing.F) {
	log := newTestLog()
	log.publish(log.acquirer, "", 1, 2)
	log.reportAction(log.bank, risk.Deny, risk.ListingID{Leaf: uint64(len(log.entries) - 1)})
	log.protect(1, day)
	source := openStore(f, f.TempDir(), Options{})
	mustApply(f, source, log.entries)
	f.Add(imageOf(f, source))
	f.Add([]byte(imageMagic))
	mustClose(f, source)
	f.Fuzz(func(t *testing.T, image []byte) {
		r := newImageReader(bytes.NewReader(image))
		if _, err := r.readHeader(); err != nil {
			return
		}
		for {
			key, _, err := r.next()
			if err != nil || key == nil {
				return
			}
		}
	})
}
