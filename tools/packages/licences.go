package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// licenceFile matches the names of files that have to be distributed with the code of a module.
var licenceFile = regexp.MustCompile(`(?i)^(licen[sc]e|copying|notice)([.-].*)?$`)

// licences returns the licences of the project and of all modules linked into the programs. Most
// licences require their text in every copy of the program.
func (r *release) licences() ([]byte, error) {
	listCmd := r.command("go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}\t{{.Dir}}{{end}}{{end}}", "./cmd/...")
	listCmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux")
	modulesText, err := listCmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	goRoot, err := r.command("go", "env", "GOROOT").Output()
	if err != nil {
		return nil, fmt.Errorf("go env: %w", err)
	}
	text := &bytes.Buffer{}
	if err := appendLicences(text, "risknet", r.source); err != nil {
		return nil, err
	}
	modules := strings.Split(strings.TrimSpace(string(modulesText)), "\n")
	slices.Sort(modules)
	modules = append(slices.Compact(modules), "Go's standard library\t"+strings.TrimSpace(string(goRoot)))
	for _, module := range modules {
		name, dir, _ := strings.Cut(module, "\t")
		if name == "" {
			continue // packages of the standard library have no module
		}
		if err := appendLicences(text, name, dir); err != nil {
			return nil, err
		}
	}
	return text.Bytes(), nil
}

func appendLicences(text *bytes.Buffer, name, dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	hasLicence := false
	for _, entry := range entries {
		if entry.IsDir() || !licenceFile.MatchString(entry.Name()) {
			continue
		}
		licence, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(text, "==== %s: %s\n\n%s\n\n", name, entry.Name(), bytes.TrimSpace(licence))
		hasLicence = true
	}
	if !hasLicence {
		return fmt.Errorf("cannot distribute %s: no licence file found in %s", name, dir)
	}
	return nil
}
