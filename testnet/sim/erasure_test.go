//go:build guides

package sim

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

const (
	publicNote = "a note that every member may read"
	sealedText = "the terminal changed hands in March"
)

// checkTextPresence searches the file or directory at path for the texts. If wantPresent is true,
// at least one must occur. Otherwise none may occur.
func (w *longRunNetwork) checkTextPresence(path string, wantPresent bool, texts ...[]byte) {
	w.Helper()
	var files []string
	err := filepath.WalkDir(path, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		data, err := readWithoutHoles(path)
		if slices.ContainsFunc(texts, func(text []byte) bool { return bytes.Contains(data, text) }) {
			files = append(files, path)
		}
		return err
	})
	if err != nil || (len(files) > 0) != wantPresent {
		w.Errorf("found %.40q in the files %q, want it present: %t (error: %v)", texts[0], files, wantPresent, err)
	}
}

// readWithoutHoles reads a sparse file, skipping its holes. A node's files consist mostly of holes.
func readWithoutHoles(path string) (data []byte, err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	for offset := nextData(file, 0); offset >= 0; offset = nextData(file, offset) {
		block := make([]byte, copyBlock)
		n, err := file.ReadAt(block, offset)
		data, offset = append(data, block[:n]...), offset+int64(n)
		if errors.Is(err, io.EOF) {
			return data, nil
		}
		if err != nil {
			return nil, err
		}
	}
	return data, nil
}

// searchFragments cuts ciphertext into pieces to search for, because a file may not store it
// contiguously.
func searchFragments(ciphertext []byte) (pieces [][]byte) {
	for offset := 0; offset+32 <= len(ciphertext); offset += 32 {
		pieces = append(pieces, ciphertext[offset:offset+32])
	}
	return pieces
}

// addSealingKey registers an encryption (sealing) key for an institution.
func (w *longRunNetwork) addSealingKey(name string) (private []byte) {
	w.Helper()
	private, public, err := sealed.NewKey()
	if err != nil {
		w.Fatal(err)
	}
	w.runAs(name, func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
		return a.Do(ctx, &risk.SetSealingKey{Algorithm: risk.HPKE1, Public: public}, nil, nil)
	})
	for _, m := range w.machines { // each institution reads the key at its own node
		if err := m.running().AwaitSize(w.Context(), w.size); err != nil {
			w.Fatal(err)
		}
	}
	return private
}

// backup backs up a node once it has caught up, and returns the file's path.
func (w *longRunNetwork) backup(m *machine, name string) string {
	w.Helper()
	if err := m.running().AwaitSize(context.Background(), w.size); err != nil {
		w.Fatal(err)
	}
	file := filepath.Join(w.dir, name)
	f, err := os.Create(file)
	if err != nil {
		w.Fatal(err)
	}
	c, err := w.dial("keeper", m.Institution, m)
	if err == nil {
		_, err = c.Backup(context.Background(), f)
		c.Close()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		w.Fatal(err)
	}
	return file
}

// restoreBackup replaces the data of a node with a backup.
func (w *longRunNetwork) restoreBackup(m *machine, file string) {
	w.Helper()
	if err := m.halt(); err != nil {
		w.Fatal(err)
	}
	cfg, err := config.Load(m.Config)
	if err == nil {
		err = errors.Join(os.RemoveAll(m.state), os.RemoveAll(filepath.Join(m.data(), "raft")))
	}
	if err != nil {
		w.Fatal(err)
	}
	f, err := os.Open(file)
	if err != nil {
		w.Fatal(err)
	}
	defer f.Close()
	if _, err := node.Restore(context.Background(), cfg, f); err != nil {
		w.Fatal(err)
	}
	m.discardSyncedCopy()
	w.startNode(m)
	w.awaitReady()
}

// cleanNode rewrites the files of a node, so that erased data is gone from its disk.
func (w *longRunNetwork) cleanNode(m *machine) {
	w.Helper()
	if err := m.halt(); err != nil {
		w.Fatal(err)
	}
	cfg, err := config.Load(m.Config)
	if err == nil {
		_, err = node.Clean(context.Background(), cfg)
	}
	if err != nil {
		w.Fatal(err)
	}
	m.discardSyncedCopy()
	w.startNode(m)
	w.awaitReady()
}

// readComplaintCiphertext returns the encrypted text of a complaint from a node.
func (w *longRunNetwork) readComplaintCiphertext(m *machine, id risk.ID) []byte {
	w.Helper()
	c, err := w.dial("reader", m.Institution, m)
	if err != nil {
		w.Fatal(err)
	}
	defer c.Close()
	got, err := c.Complaint(context.Background(), id.String(), w.size)
	if err != nil {
		w.Fatal(err)
	}
	return got.Steps[0].Words
}

// The files and backups of an uninvolved institution's node contain public notes in plain text, but
// complaint texts only as ciphertext. After the hub erases a complaint's text, the ciphertext must
// disappear too.
func TestSealedTextsAreErasedFromFilesAndBackups(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w, cleanup := newLongRunNetwork(t, dir)
		defer cleanup()
		w.reportMerchants("member-1", []string{"one"})
		w.addSealingKey("member-1")
		uninvolved := w.machines[3]
		ownKey := w.addSealingKey(uninvolved.Institution)
		id, ciphertext := w.fileSealedComplaint("one")

		earlierBackup := w.backup(uninvolved, "before")
		w.checkTextPresence(dir, true, []byte(publicNote))
		w.checkTextPresence(earlierBackup, true, searchFragments(ciphertext)...)
		w.checkTextPresence(dir, false, []byte(sealedText))
		if _, err := sealed.Open(w.readComplaintCiphertext(uninvolved, id), ownKey); !errors.Is(err, sealed.ErrNoMatchingKey) {
			t.Errorf("an uninvolved institution can decrypt the text: %v", err)
		}

		w.runAs("hub", func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
			return a.Do(ctx, &risk.Erase{Complaints: []risk.ID{id}}, nil, nil)
		})
		for _, m := range w.machines {
			if got := w.readComplaintCiphertext(m, id); len(got) > 0 {
				t.Errorf("%s still returns %d bytes of the erased text", m.Name, len(got))
			}
		}
		laterBackup := w.backup(uninvolved, "after")
		w.checkTextPresence(laterBackup, false, searchFragments(ciphertext)...)

		w.restoreBackup(uninvolved, earlierBackup)
		if got := w.readComplaintCiphertext(uninvolved, id); len(got) > 0 {
			t.Errorf("a node from an older backup still returns %d bytes of the erased text", len(got))
		}
		w.checkTextPresence(w.backup(uninvolved, "later"), false, searchFragments(ciphertext)...)
		for _, m := range w.machines { // erased data may stay in the files until they are cleaned
			w.cleanNode(m)
			w.checkTextPresence(m.Dir, false, searchFragments(ciphertext)...)
		}
		w.readComplaintCiphertext(uninvolved, id) // the complaint itself must still exist
	})
}

// fileSealedComplaint files a complaint about a merchant, with a text that only the reporter can
// decrypt.
func (w *longRunNetwork) fileSealedComplaint(name string) (id risk.ID, ciphertext []byte) {
	w.Helper()
	_, id = complaints.NewComplaintReceipt()
	w.runAs("member-2", func(ctx context.Context, c *client.Client, a *client.Author) (*apiv1.Receipt, error) {
		keys, reporters, err := c.SealingKeys(ctx, w.listings[name][0])
		if err != nil {
			return nil, err
		}
		sealedBody, _, err := client.Seal(client.ComplaintContent{Text: sealedText}, keys, reporters[0])
		if err != nil {
			return nil, err
		}
		ciphertext = sealedBody.Data
		return complaints.Complain(ctx, a, []complaints.PreparedComplaint{{Filing: risk.Filing{Listing: w.listings[name][0], Complaint: id, Ground: risk.WrongFacts}, Words: sealedBody}})
	})
	return id, ciphertext
}
