package enrol

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

const (
	configFile = "node.yaml"
	caKeyFile  = "ca.key"
)

// verifyDirAbsent returns an error if dir exists and is not empty, so that a node's keys are never overwritten.
func verifyDirAbsent(dir string) error {
	if dir == "" {
		return problem.Errorf("dir: required; specify a directory that does not exist yet")
	}
	if isEmptyDir(dir) {
		return nil
	}
	if _, err := os.Lstat(dir); err == nil {
		return &dirExistsError{dir}
	} else if !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("dir: %w", err)
	}
	return nil
}

const stagingMark = ".joining-"

// isEmptyDir ignores what a new volume has, and what an interrupted run has left.
func isEmptyDir(dir string) bool {
	entries, err := os.ReadDir(dir)
	return err == nil && !slices.ContainsFunc(entries, func(entry os.DirEntry) bool {
		return entry.Name() != "lost+found" && !strings.Contains(entry.Name(), stagingMark)
	})
}

// dirExistsError means that the directory exists already.
type dirExistsError struct{ dir string }

func (e *dirExistsError) Error() string { return e.text().String() }

// Chinese returns the Chinese text of the error.
func (e *dirExistsError) Chinese() string { return e.text().Chinese() }

func (e *dirExistsError) text() i18n.Text {
	if _, err := os.Lstat(filepath.Join(e.dir, caKeyFile)); err == nil {
		return i18n.Textf("dir: %s exists and contains a network's CA key; do not delete it, and specify a new directory instead", e.dir)
	}
	return i18n.Textf("dir: %s exists; specify a new directory, or remove this one if its node no longer exists", e.dir)
}

// stagedDir is a directory that is being written. It is created under a temporary name next to its
// final path, and is then renamed or removed. An incomplete directory therefore never appears
// at the final path.
type stagedDir struct {
	finalPath string
	tempPath  string
	isInside  bool // tempPath is in finalPath, which is empty and may be a mount point
}

// newStagedDir creates the temporary directory. MkdirTemp makes it private (mode 0700).
func newStagedDir(path string) (*stagedDir, error) {
	parent := filepath.Dir(filepath.Clean(path))
	isInside := isEmptyDir(path)
	if isInside {
		parent = path
	}
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return nil, fmt.Errorf("dir: %w", err)
	}
	temp, err := os.MkdirTemp(parent, "."+filepath.Base(path)+stagingMark)
	if err != nil {
		return nil, problem.Errorf("dir: %w; specify a location that you can write to", err)
	}
	return &stagedDir{finalPath: path, tempPath: temp, isInside: isInside}, nil
}

func (d *stagedDir) discard() { _ = os.RemoveAll(d.tempPath) }

// write creates a file that only its owner can read, and syncs it to disk.
func (d *stagedDir) write(name string, data []byte) error {
	file, err := os.OpenFile(filepath.Join(d.tempPath, name), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("dir: %w", err)
	}
	_, err = file.Write(data)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return fmt.Errorf("dir: %w", err)
	}
	return nil
}

// complete writes the remaining files and renames the directory to its final path. It returns the
// path of the node's configuration file. A crash before the rename leaves a hidden directory, which
// is safe to remove.
func (d *stagedDir) complete(files map[string][]byte) (string, error) {
	for name, data := range files {
		if err := d.write(name, data); err != nil {
			return "", err
		}
	}
	if err := syncDir(d.tempPath); err != nil {
		return "", err
	}
	if err := verifyDirAbsent(d.finalPath); err != nil {
		return "", err
	}
	if d.isInside {
		return filepath.Join(d.finalPath, configFile), d.moveUp()
	}
	if err := os.Rename(d.tempPath, d.finalPath); err != nil {
		return "", fmt.Errorf("dir: %w", err)
	}
	return filepath.Join(d.finalPath, configFile), syncDir(filepath.Dir(filepath.Clean(d.finalPath)))
}

// moveUp moves the node's settings last, so that no node starts from half of its files.
func (d *stagedDir) moveUp() error {
	entries, err := os.ReadDir(d.tempPath)
	for _, isConfig := range []bool{false, true} {
		for _, entry := range entries {
			if name := entry.Name(); err == nil && isConfig == (name == configFile) {
				err = os.Rename(filepath.Join(d.tempPath, name), filepath.Join(d.finalPath, name))
			}
		}
	}
	return errors.Join(err, syncDir(d.finalPath))
}

func syncDir(path string) error {
	if err := durable.SyncDir(path); err != nil {
		return fmt.Errorf("dir: %w", err)
	}
	return nil
}

func (j *joiner) writeKeys(dir *stagedDir) error {
	tlsKey, err := identity.KeyPEM(j.keys.tls)
	if err != nil {
		return err
	}
	logKey, err := identity.KeyPEM(j.keys.log)
	if err != nil {
		return err
	}
	return errors.Join(dir.write("tls.key", tlsKey), dir.write("log.key", logKey))
}

// buildConfig returns the new node's configuration as YAML. Paths in it are relative to the
// configuration file. buildConfig also sets j.reporter, the id under which the node's institution
// reports.
func (j *joiner) buildConfig(a *admission) ([]byte, error) {
	cfg := config.Default()
	if j.options.Tune != nil {
		j.options.Tune(&cfg)
	}
	if cfg.Reporter == "" {
		cfg.Reporter = a.Reporter
	}
	if cfg.Reporter != "" {
		var err error
		if j.reporter, err = risk.ParseID(cfg.Reporter); err != nil {
			return nil, fmt.Errorf("admission: reporter: %w", err)
		}
	}
	cfg.Name, cfg.ID, cfg.Network = j.terms.Name, a.Node, a.Network
	cfg.TokenKeys, cfg.LogKey = "token.keys", "log.key"
	cfg.TLS = config.TLS{CA: "ca.pem", Certificate: "tls.pem", Key: "tls.key"}
	cfg.Listen.Raft, cfg.Listen.API, cfg.Listen.HTTP = identity.ListenAddresses(isLocalHost, j.options.Raft, j.options.API, j.options.HTTP)
	return cfg.YAML()
}
