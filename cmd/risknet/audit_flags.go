package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// validateOutputFile returns an error if the file that a flag names cannot be created at that path.
// An audit may take an hour, so commands call it before they start. An empty path is valid.
func validateOutputFile(flag, path string) error {
	if path == "" {
		return nil
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return problem.Errorf("%s: %s is a directory; specify a file name", flag, path)
	}
	dir := filepath.Dir(path)
	switch info, err := os.Stat(dir); {
	case errors.Is(err, fs.ErrNotExist):
		return problem.Errorf("%s: the directory %s does not exist; create it, or choose another", flag, dir)
	case err != nil:
		return problem.Errorf("%s: %w; choose another directory", flag, err)
	case !info.IsDir():
		return notDirectoryError(flag, dir)
	}
	return nil
}

// validateDirectory returns an error if a file is in the way of the directory that a flag names. The
// directory need not exist yet. An empty path is valid.
func validateDirectory(flag, path string) error {
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			return nil
		} else if err == nil {
			return notDirectoryError(flag, path)
		}
	}
	return nil
}

func notDirectoryError(flag, path string) error {
	return problem.Errorf("%s: %s is a file, not a directory; choose a directory", flag, path)
}

// warnOfUnknownCommandKind warns if no kind of command has the name. This is not an error, because
// released versions accept any name.
func warnOfUnknownCommandKind(cmd *cobra.Command, name string) {
	var names []string
	for number := range 256 {
		if kind := risk.CommandKind(number); kind.Protocol() > 0 {
			if kind.String() == name {
				return
			}
			names = append(names, kind.String())
		}
	}
	if hint := rules.Suggest(name, names); hint != "" {
		cli.Note(cmd, "warning: kind: %q is not a kind of command, so no entry matches%s", name, hint)
		return
	}
	cli.Note(cmd, "warning: kind: %q is not a kind of command, so no entry matches; use one of %s",
		name, strings.Join(names, ", "))
}
