package store

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

var errNoRoom = errors.New("no room")

// roomFor returns a check of the free space that accepts a limited number of bytes.
func roomFor(bytes int) func(uint64) error {
	return func(more uint64) error {
		if bytes -= int(more); bytes < 0 {
			return errNoRoom
		}
		return nil
	}
}

func listDir(t *testing.T, dir, name string) []os.DirEntry {
	t.Helper()
	left, err := os.ReadDir(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return left
}

// If the disk is full, a node ends, because its state is mapped into memory. So a writer must stop
// before that, and remove its files.
func TestImageStopsWithoutDiskSpace(t *testing.T) {
	log := newTestLog()
	for i := range 8 {
		log.publish(log.acquirer, string(make([]byte, 400)), subjectRange(500*i, 500)...)
	}
	source := openStore(t, t.TempDir(), Options{})
	mustApply(t, source, log.entries)
	image, at := imageOf(t, source), source.Position()
	if len(image) < 2*roomPart {
		t.Fatalf("the image has %d bytes only", len(image))
	}
	mustClose(t, source)

	for name, room := range map[string]int{"none": 0, "a part": roomPart} {
		dir := t.TempDir()
		s := openStore(t, dir, Options{Room: roomFor(room)})
		mustApply(t, s, log.entries)
		if _, err := s.OpenImage(ctx.Err); !errors.Is(err, errNoRoom) {
			t.Errorf("%s: an image is written: %v", name, err)
		}
		if _, err := s.WriteArchive(ctx, io.Discard); !errors.Is(err, errNoRoom) {
			t.Errorf("%s: an archive is written: %v", name, err)
		}
		if left := listDir(t, dir, imagesDir); len(left) > 0 {
			t.Errorf("%s: images are left: %v", name, left)
		}
		mustClose(t, s)
	}
	for name, room := range map[string]int{"for more than a part": roomPart, "for the last byte": len(image) - 1} {
		dir := t.TempDir()
		s := openStore(t, dir, Options{Room: roomFor(room)})
		if err := install(s, image, at); !errors.Is(err, errNoRoom) {
			t.Errorf("no room %s: %v", name, err)
		}
		if s.Head().Size != 0 || len(listDir(t, dir, stagingDir)) > 0 || len(tablesIn(t, dir)) > 0 {
			t.Errorf("no room %s: the state is at %d, staged are %v", name, s.Head().Size, listDir(t, dir, stagingDir))
		}
		mustClose(t, s)
	}
}

// If there is no room for a state of gigabytes, it is refused before the first byte is written.
func TestImageChecksDiskSpaceBeforeTheFirstByte(t *testing.T) {
	log := newTestLog()
	publishManyLeaves(log, 50)
	dir := t.TempDir()
	s := openStore(t, dir, Options{})
	mustApply(t, s, log.entries)
	mustClose(t, s) // now what it holds is in tables
	var asked []uint64
	s = openStore(t, dir, Options{Room: func(bytes uint64) error { asked = append(asked, bytes); return errNoRoom }})
	defer mustClose(t, s)
	if _, err := s.OpenImage(ctx.Err); !errors.Is(err, errNoRoom) {
		t.Errorf("an image is written: %v", err)
	}
	tables := uint64(0)
	for _, name := range tablesIn(t, dir) {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		tables += uint64(info.Size())
	}
	if len(asked) != 1 || tables == 0 || asked[0] != tables {
		t.Errorf("of tables of %d bytes it asked for %v", tables, asked)
	}
}

func TestImageStopsIfItIsNotWanted(t *testing.T) {
	log := newTestLog()
	for i := range 8 {
		log.publish(log.acquirer, string(make([]byte, 400)), subjectRange(500*i, 500)...)
	}
	dir, unwanted := t.TempDir(), errors.New("nobody wants it")
	s := openStore(t, dir, Options{})
	defer mustClose(t, s)
	mustApply(t, s, log.entries)
	asked := 0
	_, err := s.OpenImage(func() error {
		if asked++; asked == 2 {
			return unwanted
		}
		return nil
	})
	if !errors.Is(err, unwanted) || asked != 2 {
		t.Errorf("asked %d times: %v", asked, err)
	}
	if left := listDir(t, dir, imagesDir); len(left) > 0 {
		t.Errorf("left is %v", left)
	}
}

func TestStartRemovesIncompleteImages(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir, Options{})
	if _, err := s.Stage(); err != nil {
		t.Fatal(err)
	}
	log := newTestLog()
	mustApply(t, s, log.entries)
	if _, err := s.OpenImage(ctx.Err); err != nil {
		t.Fatal(err)
	}
	mustClose(t, s)
	half := filepath.Join(dir, "state-9") // an image that did not become the state
	if err := os.MkdirAll(filepath.Join(half, "tables"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Sweep(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(half); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("half a state is still there: %v", err)
	}
	for _, name := range []string{imagesDir, stagingDir} {
		if _, err := os.Stat(filepath.Join(dir, name)); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s is still there: %v", name, err)
		}
	}
	s = openStore(t, dir, Options{})
	if s.Head().Size == 0 {
		t.Error("the state is gone too")
	}
	mustClose(t, s)
}

// firstWriteHook calls a function at the first write.
type firstWriteHook struct {
	do   func()
	done bool
}

func (m *firstWriteHook) Write(p []byte) (int, error) {
	if !m.done {
		m.done = true
		m.do()
	}
	return len(p), nil
}

// The new state after an image only has the newest leaf. If an archive continued with it, the
// archive would lack the ledger, and nobody would notice.
func TestArchiveFailsIfAnImageReplacesTheState(t *testing.T) {
	log := newTestLog()
	for i := range 18 {
		log.publish(log.acquirer, string(make([]byte, 400)), subjectRange(500*i, 500)...)
	}
	s, ahead := openStore(t, t.TempDir(), Options{}), openStore(t, t.TempDir(), Options{})
	mustApply(t, s, log.entries)
	log.publish(log.acquirer, "more", 9000)
	mustApply(t, ahead, log.entries)
	image, at := imageOf(t, ahead), ahead.Position()
	if len(image) < (imageWriterChunks+1)*imageChunkBytes {
		t.Fatalf("the image has %d bytes: all of it may be read before any is written", len(image))
	}
	_, err := s.WriteArchive(ctx, &firstWriteHook{do: func() {
		if err := install(s, image, at); err != nil {
			t.Error(err)
		}
	}})
	if !errors.Is(err, errReplaced) {
		t.Errorf("an archive of two states is written: %v", err)
	}
	mustClose(t, s)
	mustClose(t, ahead)
}
