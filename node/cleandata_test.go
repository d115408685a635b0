package node

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// Clean resumes from its backup if it finds one. If the node has run in between, that backup has
// data that may have been erased since.
func TestStartDiscardsTheBackupOfAnInterruptedClean(t *testing.T) {
	for _, name := range []string{cleanBackupFile, cleanBackupFile + ".part"} {
		t.Run(name, func(t *testing.T) {
			n := newStoppedNode(t)
			n.cfg.Data = t.TempDir()
			var err error
			n.disk, err = openDisk(&n.cfg, func(string) (uint64, error) { return 1 << 40, nil })
			if err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(n.cfg.Data, name)
			if err := os.WriteFile(path, []byte("the state before an erasure"), 0o600); err != nil {
				t.Fatal(err)
			}

			if err := n.openStore(); err != nil {
				t.Fatal(err)
			}
			defer n.store.Close()
			if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("the backup remains (%v)", err)
			}
		})
	}
}
