package store

import (
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"testing"

	"go.uber.org/goleak"

	"github.com/risknet/risknet/risk"
)

// An image ends early, is damaged, or its store is closed. No files and no goroutines of it may be
// left.
func TestFailedImageLeavesNoFilesOrGoroutines(t *testing.T) {
	log := newTestLog()
	for i := range 8 {
		log.publish(log.acquirer, string(make([]byte, 400)), subjectRange(500*i, 500)...)
	}
	image, at := makeImage(t, log)
	for name, do := range failedInstalls(image, at) {
		t.Run(name, func(t *testing.T) {
			before := goleak.IgnoreCurrent()
			dir := t.TempDir()
			s := openStore(t, dir, Options{})
			st, err := s.Stage()
			if err != nil {
				t.Fatal(err)
			}
			do(t, s, st)
			if err := st.Discard(); err != nil {
				t.Error(err)
			}
			if left := listDir(t, dir, stagingDir); len(left) > 0 {
				t.Errorf("left are %v", left)
			}
			if states, _ := filepath.Glob(filepath.Join(dir, "state-*")); len(states) != 1 || s.Head().Size != 0 {
				t.Errorf("states are %v, at %d", states, s.Head().Size)
			}
			mustClose(t, s)
			goleak.VerifyNone(t, before)
		})
	}
}

// failedInstalls returns the ways in which an image does not become the state.
func failedInstalls(image []byte, at Position) map[string]func(t *testing.T, s *Store, st *Staging) {
	damaged := bytes.Clone(image)
	damaged[len(damaged)/2] ^= 1
	accept := func([]*risk.NodeRecord) error { return nil }
	return map[string]func(t *testing.T, s *Store, st *Staging){
		"it breaks off": func(t *testing.T, _ *Store, st *Staging) {
			if _, err := st.Write(image[:len(image)*2/3]); err != nil {
				t.Error(err)
			}
		},
		"it ends too early": func(t *testing.T, _ *Store, st *Staging) {
			if _, err := st.Write(image[:len(image)*2/3]); err != nil {
				t.Error(err)
			}
			if err := st.Install(at, accept); !errors.Is(err, ErrDamagedImage) {
				t.Error(err)
			}
		},
		"it is damaged, and taken to its end": func(t *testing.T, _ *Store, st *Staging) {
			if _, err := io.Copy(st, bytes.NewReader(append(damaged, image...))); err != nil {
				t.Error(err)
			}
			if err := st.Install(at, accept); !errors.Is(err, ErrDamagedImage) {
				t.Error(err)
			}
		},
		"it is of another position": func(t *testing.T, _ *Store, st *Staging) {
			if _, err := st.Write(image); err != nil {
				t.Error(err)
			}
			if err := st.Install(Position{Index: at.Index + 1, Term: at.Term, Configuration: at.Configuration}, accept); !errors.Is(err, ErrDamagedImage) {
				t.Error(err)
			}
		},
		"the store closes": func(t *testing.T, s *Store, st *Staging) {
			if _, err := st.Write(image[:len(image)/2]); err != nil {
				t.Error(err)
			}
			mustClose(t, s)
		},
	}
}

// The state before an image is closed even if the callback about the new state fails.
func TestOldStateIsClosedIfTheCallbackFails(t *testing.T) {
	log := newTestLog()
	log.publish(log.acquirer, "", 1)
	image, at := makeImage(t, log)
	before, broken := goleak.IgnoreCurrent(), errors.New("the filter cannot be built")
	s := openStore(t, t.TempDir(), Options{OnRestore: func() error { return broken }})
	if err := install(s, image, at); !errors.Is(err, broken) {
		t.Errorf("installed: %v", err)
	}
	_ = s.Close() // it says again what is broken
	if err := goleak.Find(before); err != nil {
		t.Error(err)
	}
}
