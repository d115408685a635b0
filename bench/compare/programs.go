package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/risknet/risknet/internal/testkit/releases"
)

// currentVersion stands for this tree where a release's name is expected.
const currentVersion = "now"

// program is a risknet binary, with a temporary directory for its networks.
type program struct{ dir, path string }

func (p *program) remove() { _ = os.RemoveAll(p.dir) }

// programPaths maps versions to the binaries that need not be built.
type programPaths map[string]string

// set adds a value of --program.
func (paths programPaths) set(value string) (err error) {
	version, path, _ := strings.Cut(value, "=")
	if version != currentVersion && version != pairedRelease {
		return errors.New("specify now=FILE or " + pairedRelease + "=FILE")
	}
	paths[version], err = exec.LookPath(path)
	return err
}

// current returns the program of this tree. The caller removes it.
func (paths programPaths) current(ctx context.Context) (*program, error) {
	dir, err := os.MkdirTemp("", "risknet-compare-")
	if err != nil {
		return nil, err
	}
	if path := paths[currentVersion]; path != "" {
		return &program{dir: dir, path: path}, nil
	}
	p := &program{dir: dir, path: filepath.Join(dir, "risknet")}
	if err := run(ctx, "go", "build", "-o", p.path, "./cmd/risknet"); err != nil {
		p.remove()
		return nil, err
	}
	return p, nil
}

// release returns the program of a release. If necessary, it builds it in dir from the git history.
func (paths programPaths) release(ctx context.Context, dir, version string) (*program, error) {
	if paths[version] == "" {
		path := filepath.Join(dir, "risknet-"+version)
		if err := run(ctx, ".ci/build-release", releases.Named(version).Commit, path); err != nil {
			return nil, err
		}
		paths[version] = path
	}
	return &program{dir: dir, path: paths[version]}, nil
}
