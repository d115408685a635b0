// Command freeze writes down what programs, scripts and files rely on in a release,
// for the tests that hold later versions to it. It runs in the root of the module:
//
//	git worktree add ../old v1.2.0
//	go run ./released/freeze -name v1.2.0 -tree ../old
//
// Go names that an earlier release has frozen are left out, as in Go's own api/go1.N.txt files.
//
// It needs Maven, a JDK and Python, to inspect the libraries. The same source gives the same bytes
// under the same version of Go. The command appends their checksums to released/SHA256SUMS, and
// refuses a release that is frozen already.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/risknet/risknet/internal/testkit/frozensums"
)

func main() {
	name := flag.String("name", "", "version of the `release`, such as v1.2.0")
	tree := flag.String("tree", ".", "`folder` that holds the source of the release")
	flag.Parse()
	if err := run(*name, *tree); err != nil {
		fmt.Fprintln(os.Stderr, "freeze:", err)
		os.Exit(1)
	}
}

func run(name, tree string) error {
	if name == "" {
		return fmt.Errorf("-name is missing; give the version of the release, such as v1.2.0")
	}
	written := []string{"released/" + name, "released/" + name + "_test.go"}
	if err := frozensums.RequireNew(".", written...); err != nil {
		return err
	}
	tree, err := filepath.Abs(tree)
	if err != nil {
		return err
	}
	folder, err := filepath.Abs(filepath.Join("released", name))
	if err != nil {
		return err
	}
	otherLists, err := listLibrariesAndChart(tree)
	if err != nil {
		return err
	}
	module, all, err := load(tree)
	if err != nil {
		return err
	}
	text, err := freeze(module, name, all)
	if err != nil {
		return err
	}
	earlier, err := readFrozenPrograms("released")
	if err != nil {
		return err
	}
	if text, err = subtract(text, earlier...); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(folder, "v1"), 0o755); err != nil {
		return err
	}
	if err := protos(tree, folder); err != nil {
		return err
	}
	if err := lists(tree, folder, "./cmd/risknet"); err != nil {
		return err
	}
	if err := lists(tree, folder, "./cmd/risknet-export", "-tags=guides"); err != nil {
		return err
	}
	if err := writeLists(folder, otherLists); err != nil {
		return err
	}
	if err := os.WriteFile(folder+"_test.go", text, 0o644); err != nil {
		return err
	}
	return frozensums.Add(".", written...)
}

// protos copies the .proto files, with which buf compares those of today.
func protos(tree, folder string) error {
	return errors.Join(copyProtos(tree, folder, "v1"), copyProtos(tree, folder, "risknet/v1"))
}

func copyProtos(tree, folder, dir string) error {
	files, err := filepath.Glob(filepath.Join(tree, "api", dir, "*.proto"))
	if err != nil || len(files) == 0 {
		return err
	}
	if err := os.MkdirAll(filepath.Join(folder, dir), 0o755); err != nil {
		return err
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(folder, dir, filepath.Base(file)), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// lists runs a command's TestFreeze, which writes its flags, keys and other names. It overlays today's
// test file, because the release's tree may lack it.
func lists(tree, folder, command string, testFlags ...string) error {
	lister := filepath.Join(command, "released_test.go")
	ours, err := filepath.Abs(lister)
	if err != nil {
		return err
	}
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(tree, lister): ours}})
	if err != nil {
		return err
	}
	file := filepath.Join(folder, "overlay.json")
	if err := os.WriteFile(file, overlay, 0o600); err != nil {
		return err
	}
	defer os.Remove(file)
	test := exec.Command("go", "test", "-count=1", "-vet=off", "-overlay", file, "-run", "^TestFreeze$", command)
	test.Args = append(test.Args, testFlags...)
	test.Dir, test.Env = tree, append(os.Environ(), "RISKNET_FREEZE="+folder)
	if out, err := test.CombinedOutput(); err != nil {
		return fmt.Errorf("listing commands and keys in %s: %w\n%s", tree, err, out)
	}
	return nil
}
