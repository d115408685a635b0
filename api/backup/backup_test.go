package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// fakeNode has one stream that only grows.
type fakeNode struct {
	origin  *apiv1.OwnDataOrigin
	answers []byte
	failure error // of the state
}

var firstDay = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

func newFakeNode() *fakeNode {
	origin := &apiv1.OwnDataOrigin{Institution: "bank", Node: "n1", MadeAtMs: firstDay.UnixMilli()}
	return &fakeNode{origin: origin, answers: bytes.Repeat([]byte("old "), minPartBytes)}
}

func (n *fakeNode) source() Source {
	state := func(w io.Writer) error {
		_, err := fmt.Fprint(w, "state of ", n.origin.MadeAtMs)
		return errors.Join(err, n.failure)
	}
	ownData := func(req *apiv1.BackupOwnDataRequest, receive func(*apiv1.OwnDataPart) error) error {
		stream := &apiv1.OwnDataStream{Name: "log", End: uint64(len(n.answers)), Mark: checksum(n.answers)}
		rest := n.answers
		for _, held := range req.Held {
			if held.End <= stream.End && held.Mark == checksum(n.answers[:held.End]) {
				stream.Continues, rest = true, n.answers[held.End:]
			}
		}
		parts := []*apiv1.OwnDataPart{{Origin: n.origin}, {Kind: &apiv1.OwnDataKind{Name: "answers"}}, {Stream: stream}}
		if len(rest) > 0 {
			parts = append(parts, &apiv1.OwnDataPart{Data: rest})
		}
		for _, part := range parts {
			if err := receive(part); err != nil {
				return err
			}
		}
		return nil
	}
	return Source{State: state, OwnData: ownData}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newFolder(t *testing.T) *Folder {
	folder := must(LockFolder(t.TempDir()))
	t.Cleanup(func() { _ = folder.Close() })
	return folder
}

// add makes a backup a day after the last one.
func (n *fakeNode) add(t *testing.T, folder *Folder, o AddOptions) (Added, error) {
	n.origin.MadeAtMs += (24 * time.Hour).Milliseconds()
	return folder.Add(t.Context(), n.source(), o)
}

func readAnswers(t *testing.T, path string, lostAtMs int64) ([]byte, error) {
	file, err := OpenChosen(path, lostAtMs)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	b, err := Open(file)
	if err != nil || b.Manifest == nil {
		return nil, errors.Join(err, errors.New("no own data"))
	}
	var answers bytes.Buffer
	err = b.CopyStream(t.Context(), &answers, &b.Manifest.Kinds[0].Streams[0])
	return answers.Bytes(), err
}

func countFiles(dir, pattern string) int {
	return len(must(filepath.Glob(filepath.Join(dir, pattern))))
}

func TestFolderAddsOnlyWhatIsNew(t *testing.T) {
	node, folder := newFakeNode(), newFolder(t)
	first := must(node.add(t, folder, AddOptions{}))
	if added := must(node.add(t, folder, AddOptions{})); added.OwnBytes != 0 {
		t.Errorf("an unchanged node added %d bytes", added.OwnBytes)
	}
	for range 3 {
		node.answers = append(node.answers, "new"...)
		added := must(node.add(t, folder, AddOptions{KeepsState: true}))
		if parts := added.Kinds[0].Streams[0].Parts; added.OwnBytes > 9 || len(parts) != 2 {
			t.Errorf("added %d bytes, and the stream has %d parts", added.OwnBytes, len(parts))
		}
	}
	if !bytes.Equal(must(readAnswers(t, folder.dir, 0)), node.answers) {
		t.Error("the newest backup differs from the node")
	}
	if bytes.Contains(must(readAnswers(t, first.Path, 0)), []byte("new")) {
		t.Error("the first backup has changed")
	}
}

func TestDamagedPartIsRefusedAndFetchedAgain(t *testing.T) {
	node, folder := newFakeNode(), newFolder(t)
	first := must(node.add(t, folder, AddOptions{}))
	part := filepath.Join(folder.dir, first.ownParts()[0].path())
	must(0, os.WriteFile(part, bytes.ToUpper(node.answers), 0o600))
	if _, err := readAnswers(t, folder.dir, 0); err == nil || !strings.Contains(err.Error(), "is damaged") {
		t.Errorf("got %v", err)
	}
	must(node.add(t, folder, AddOptions{VerifiesOldParts: true}))
	must(readAnswers(t, first.Path, 0))
}

func TestFailedBackupLeavesNothing(t *testing.T) {
	full := func(uint64) error { return errors.New("full") }
	for name, spoil := range map[string]func(*fakeNode, *AddOptions){
		"the state fails":  func(n *fakeNode, _ *AddOptions) { n.failure = errors.New("cut off") },
		"the disk is full": func(_ *fakeNode, o *AddOptions) { o.RequireSpace = full },
		"another node":     func(n *fakeNode, _ *AddOptions) { n.origin.Node = "n2" },
	} {
		node, folder, options := newFakeNode(), newFolder(t), AddOptions{}
		must(node.add(t, folder, options))
		node.answers = append(node.answers, "new"...)
		spoil(node, &options)
		_, err := node.add(t, folder, options)
		if files := countFiles(folder.dir, "*.*") + countFiles(folder.dir, "parts/*"); err == nil || files != 3 {
			t.Errorf("%s: %d files are left (%v)", name, files, err)
		}
	}
}

func TestPruneKeepsWhatTheKeptBackupsNeed(t *testing.T) {
	node, folder := newFakeNode(), newFolder(t)
	for range 4 {
		node.answers = append(node.answers, bytes.Repeat([]byte{byte(len(node.answers) >> 14)}, minPartBytes)...)
		must(node.add(t, folder, AddOptions{}))
	}
	must(0, folder.Prune(firstDay.AddDate(0, 0, 3)))
	if backups, parts := countFiles(folder.dir, "*.json"), countFiles(folder.dir, "parts/*"); backups != 2 || parts != 4+2 {
		t.Errorf("%d backups with %d parts are left", backups, parts)
	}
	must(0, folder.Prune(firstDay.AddDate(1, 0, 0)))
	if !bytes.Equal(must(readAnswers(t, folder.dir, 0)), node.answers) {
		t.Error("the newest backup is gone")
	}
}

func TestRestorePassesOverBackupsMadeAfterTheLoss(t *testing.T) {
	node, folder := newFakeNode(), newFolder(t)
	must(node.add(t, folder, AddOptions{}))
	node.answers, node.origin.LostAtMs, node.origin.IsLossOpen = []byte("after"), 7, true
	must(node.add(t, folder, AddOptions{}))
	isOld := func(lostAtMs int64) bool { return string(must(readAnswers(t, folder.dir, lostAtMs))) != "after" }
	if !isOld(0) {
		t.Error("took a backup of an unacknowledged loss")
	}
	node.origin.IsLossOpen = false
	must(node.add(t, folder, AddOptions{}))
	if !isOld(7) || isOld(8) {
		t.Error("an acknowledged loss must be passed over only when that loss is repaired")
	}
}

func TestNoChangedByteOfAFileGivesWrongData(t *testing.T) {
	node, path := newFakeNode(), filepath.Join(t.TempDir(), "backup")
	node.answers = []byte("answers")
	var file bytes.Buffer
	must(0, WriteFile(&file, node.source()))
	for i := -1; i < file.Len(); i++ {
		data := bytes.Clone(file.Bytes())
		if i >= 0 {
			data[i] ^= 1
		}
		must(0, os.WriteFile(path, data, 0o600))
		if got, err := readAnswers(t, path, 0); err == nil && string(got) != "answers" || i < 0 && err != nil {
			t.Errorf("byte %d: got %q (%v)", i, got, err)
		}
	}
}

func FuzzManifestNamesStayInTheirDirectory(f *testing.F) {
	sum := checksum(nil)
	for _, name := range []string{"log", "../log", "a/../../b", "/etc"} {
		f.Add(fmt.Sprintf(`{"state":{"sha256":%q},"kinds":[{"name":"a","streams":[{"name":%q}]}]}`, sum, name))
	}
	f.Fuzz(func(t *testing.T, text string) {
		m, err := DecodeManifest(fmt.Appendf(nil, `{"sha256":%q,"risknet_backup":%s}`, checksum([]byte(text)), text))
		if err != nil {
			return
		}
		for _, kind := range m.Kinds {
			for _, stream := range kind.Streams {
				if !filepath.IsLocal(kind.Name) || !filepath.IsLocal(stream.Name) {
					t.Errorf("accepted %q and %q", kind.Name, stream.Name)
				}
			}
		}
	})
}

func TestNewerBackupsOfAFolderAreListed(t *testing.T) {
	dir := t.TempDir()
	names := []string{"00000001-20261227T003550Z.json", "00000002-20261227T013550Z.json"}
	for _, name := range names {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	older, newer := filepath.Join(dir, names[0]), filepath.Join(dir, names[1])
	if got := ListNewer(dir, older); len(got) != 1 || got[0] != newer {
		t.Errorf("got %v, want %s", got, newer)
	}
	if got := append(ListNewer(dir, newer), ListNewer(older, older)...); len(got) != 0 {
		t.Errorf("for the newest backup, and for a file: got %v, want none", got)
	}
}
