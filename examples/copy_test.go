//go:build examples

package examples

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// copyExample copies an example's folder out of the repository, as a user would, and returns the
// new path. The Node.js example also needs a copy of the api directory.
func (n *network) copyExample(t *testing.T, folder string) string {
	t.Helper()
	dest := n.path("copied", folder)
	if _, err := os.Stat(dest); err == nil {
		return dest
	}
	err := os.CopyFS(dest, os.DirFS(folder))
	if err == nil && folder == "node" {
		err = os.CopyFS(filepath.Join(dest, "api"), os.DirFS("../api"))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dest
}

// buildGo builds the Go example in a separate module, with the commands of docs/integrate/go.md.
func buildGo(outputPath string) error {
	repoRoot, err := filepath.Abs("..")
	if err != nil {
		return err
	}
	folder, err := os.MkdirTemp("", "payments")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	for from, to := range map[string]string{"go/main.go": "main.go", "../go.sum": "go.sum"} {
		text, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(filepath.Join(folder, to), text, 0o600)
		}
		if err != nil {
			return err
		}
	}
	page, err := os.ReadFile("../docs/integrate/go.md")
	if err != nil {
		return err
	}
	commands := regexp.MustCompile(`(?m)^    go (mod .*)$`).FindAllStringSubmatch(string(page), -1)
	if len(commands) != 3 {
		return fmt.Errorf("docs/integrate/go.md has %d go mod commands, want 3", len(commands))
	}
	for _, args := range append(commands, []string{"", "build -o " + outputPath + " ."}) {
		args := strings.Fields(strings.Replace(args[1], "/path/to/the/clone", repoRoot, 1))
		command := exec.Command("go", args...)
		command.Dir, command.Stdout, command.Stderr = folder, os.Stdout, os.Stderr
		if err := command.Run(); err != nil {
			return fmt.Errorf("go %s: %w", strings.Join(args, " "), err)
		}
	}
	return nil
}
