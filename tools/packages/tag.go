package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/mod/module"
)

// checkTag verifies that the clone is a clean checkout of the tag, and returns the tag's section of
// CHANGELOG.md. It also sets SOURCE_DATE_EPOCH to the commit time, which becomes the timestamp of
// all release files.
func checkTag(source, tag, outDir string) (string, error) {
	if err := module.Check("github.com/risknet/risknet", tag); err != nil {
		return "", fmt.Errorf("tag: Go does not accept %q as a version of this module; use a tag like v1.2.0", tag)
	}
	git := func(args ...string) (string, error) {
		output, err := exec.Command("git", append([]string{"-C", source}, args...)...).Output()
		return strings.TrimRight(string(output), "\n"), err
	}
	status, err := git("status", "--porcelain")
	if err != nil {
		return "", fmt.Errorf("%s is not a clone of the repository, which a release requires: git status: %w", source, err)
	}
	if status != "" {
		files := strings.Split(status, "\n")
		return "", fmt.Errorf("the clone has uncommitted files (%d in total, including %s); commit or remove them, or release from a fresh clone",
			len(files), strings.TrimSpace(files[0][2:]))
	}
	commit, err := git("rev-parse", "--verify", "--quiet", "refs/tags/"+tag+"^{commit}")
	if err != nil {
		return "", fmt.Errorf("tag: %s was not found in this clone; create it with git tag, or fetch it with git fetch --tags", tag)
	}
	head, err := git("show", "--no-patch", "--format=%H %ct", "HEAD")
	if err != nil {
		return "", fmt.Errorf("git show: %w", err)
	}
	checkedOut, commitTime, _ := strings.Cut(head, " ")
	if checkedOut != commit {
		return "", fmt.Errorf("tag: %s is not checked out; run git checkout %s first", tag, tag)
	}
	changelog, err := os.ReadFile(filepath.Join(source, "CHANGELOG.md"))
	if err != nil {
		return "", err
	}
	changes := changelogSection(string(changelog), tag)
	if changes == "" {
		return "", fmt.Errorf("CHANGELOG.md has no lines under \"## %s\"; describe the changes there, then commit and tag again", tag)
	}
	if _, err := os.Lstat(outDir); !errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("%s already exists; remove it, or specify another directory with -out", outDir)
	}
	return changes, os.Setenv("SOURCE_DATE_EPOCH", commitTime)
}

// changelogSection returns the section whose title begins with the tag.
func changelogSection(changelog, tag string) string {
	for _, section := range strings.Split("\n"+changelog, "\n## ")[1:] {
		title, lines, _ := strings.Cut(section, "\n")
		if name, _, _ := strings.Cut(title, " "); name == tag {
			return strings.TrimSpace(lines)
		}
	}
	return ""
}

// writeDirectory atomically creates a directory with the files that fill writes.
func writeDirectory(dir string, fill func(string) error) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	tempDir, err := os.MkdirTemp(filepath.Dir(dir), ".unfinished-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tempDir) // no effect after the rename
	if err := fill(tempDir); err != nil {
		return err
	}
	if err := os.Chmod(tempDir, 0o755); err != nil {
		return err
	}
	return os.Rename(tempDir, dir)
}
