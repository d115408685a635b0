// Package frozensums keeps the checksums of the files that hold a release, called frozen files.
//
// A search and replace would also change the frozen lists in released/, and their tests would then
// pass although a released name is gone. The checksums reveal such a change. They are in a plain
// text file, which "sha256sum --check" also reads in the root of the module.
//
// In all functions, root is the module's root, and paths are relative to it, with forward slashes.
package frozensums

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// File has one line per frozen file: its SHA-256 in hex, two spaces and its path.
const File = "testnet/released/SHA256SUMS"

// Verify returns an error that names each frozen file that was changed, is missing or is not listed.
func Verify(root string) error {
	sums, err := readSums(root)
	if err != nil {
		return err
	}
	var problems []error
	for _, path := range slices.Sorted(maps.Keys(sums)) {
		problems = append(problems, verifyFile(root, path, sums[path]))
	}
	frozen, err := findFrozenFiles(root)
	if err != nil {
		return err
	}
	for _, path := range frozen {
		if _, isListed := sums[path]; !isListed {
			problems = append(problems, fmt.Errorf("%s is not listed in %s; "+
				"only the commands that freeze a release may write there (see CONTRIBUTING.md)", path, File))
		}
	}
	return errors.Join(problems...)
}

func verifyFile(root, path, want string) error {
	got, err := hashFile(root, path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s is missing; restore it from git", path)
	case err != nil:
		return err
	case got != want:
		return fmt.Errorf("%s was changed; restore it from git, and make the code work with it", path)
	}
	return nil
}

// RequireNew returns an error if one of the files or directories exists or is listed. Call it before
// writing them.
func RequireNew(root string, paths ...string) error {
	sums, err := readSums(root)
	if err != nil {
		return err
	}
	for _, path := range paths {
		_, err := os.Stat(filepath.Join(root, path))
		if err == nil || isAnyListed(sums, path) {
			return fmt.Errorf("%s was frozen before, and a release is frozen only once; "+
				"if it was never committed, remove it and its lines in %s", path, File)
		}
	}
	return nil
}

// isAnyListed reports whether path, or a file below it, has a checksum.
func isAnyListed(sums map[string]string, path string) bool {
	for listed := range sums {
		if listed == path || strings.HasPrefix(listed, path+"/") {
			return true
		}
	}
	return false
}

// Add appends the checksums of files, and of all files in directories. It never changes a line: if
// one of the files is already listed, it returns an error and adds nothing.
func Add(root string, paths ...string) error {
	sums, err := readSums(root)
	if err != nil {
		return err
	}
	files, err := listFiles(root, paths...)
	if err != nil {
		return err
	}
	var lines []byte
	for _, path := range files {
		if _, isListed := sums[path]; isListed {
			return fmt.Errorf("%s is already listed in %s", path, File)
		}
		sum, err := hashFile(root, path)
		if err != nil {
			return err
		}
		lines = fmt.Appendf(lines, "%s  %s\n", sum, path)
	}
	out, err := os.OpenFile(filepath.Join(root, File), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = out.Write(lines)
	return errors.Join(err, out.Close())
}

// readSums returns the listed checksums by path.
func readSums(root string) (map[string]string, error) {
	text, err := os.ReadFile(filepath.Join(root, File))
	if err != nil {
		return nil, fmt.Errorf("read the checksums in the root of the module: %w", err)
	}
	sums := map[string]string{}
	for line := range strings.Lines(string(text)) {
		entry, isComplete := strings.CutSuffix(line, "\n")
		sum, path, hasPath := strings.Cut(entry, "  ")
		if !isComplete || !hasPath {
			return nil, fmt.Errorf("%s: %q is not a whole line with a checksum and a path", File, line)
		}
		if _, isListed := sums[path]; isListed {
			return nil, fmt.Errorf("%s lists %s twice; remove the later line", File, path)
		}
		sums[path] = sum
	}
	return sums, nil
}

func hashFile(root, path string) (string, error) {
	content, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%x", sha256.Sum256(content)), nil
}
