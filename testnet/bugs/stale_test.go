package bugs

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const modulePath = "github.com/risknet/risknet/"

// allEdits returns the entries of the maps bugs and guards.
func allEdits() map[string]bug {
	all := maps.Clone(bugs)
	maps.Copy(all, guards)
	return all
}

// A renamed test would otherwise drop out of a pattern unnoticed.
func TestEachPatternMatchesATest(t *testing.T) {
	testNames := map[string][]string{} // by package directory
	for name, b := range allEdits() {
		if testNames[b.pkg] == nil {
			testNames[b.pkg] = readTestNames(t, b.pkg)
		}
		topLevel, _, _ := strings.Cut(b.tests, "/")
		for alternative := range strings.SplitSeq(topLevel, "|") {
			if !slices.ContainsFunc(testNames[b.pkg], regexp.MustCompile(alternative).MatchString) {
				t.Errorf("%s: no test in %s matches %q", name, b.pkg, alternative)
			}
		}
	}
}

var testDeclaration = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz)\w+)\(`)

func readTestNames(t *testing.T, dir string) (names []string) {
	files, err := filepath.Glob(filepath.Join("../..", dir, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range testDeclaration.FindAllSubmatch(source, -1) {
			names = append(names, string(match[1]))
		}
	}
	return names
}

// This finds replacement texts that still use a name that has since been changed.
func TestEachEditTypeChecks(t *testing.T) {
	packages, fileSet := listPackages(t), token.NewFileSet()
	imports := importer.ForCompiler(fileSet, "gc", func(importPath string) (io.ReadCloser, error) {
		return os.Open(packages[importPath].Export)
	})
	for name, b := range allEdits() {
		pkg := packages[modulePath+path.Dir(b.file)]
		edited, err := parser.ParseFile(fileSet, "edited.go", b.editedSource(t), parser.SkipObjectResolution)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		config := types.Config{Importer: imports, Error: func(err error) {
			if strings.HasPrefix(err.Error(), "edited.go:") { // the other files lack their function bodies
				t.Errorf("%s: %s: %v", name, b.file, err)
			}
		}}
		files := append(pkg.declarations(t, fileSet, path.Base(b.file)), edited)
		_, _ = config.Check(pkg.ImportPath, fileSet, files, nil) // config.Error receives all errors
	}
}

// listedPackage is a package as described by go list.
type listedPackage struct {
	ImportPath, Dir string
	Export          string // path of the compiled package
	GoFiles         []string
	parsed          map[string]*ast.File // by file name
}

// listPackages returns all edited packages and their dependencies, by import path.
func listPackages(t *testing.T) map[string]*listedPackage {
	args := []string{"list", "-deps", "-export", "-json=ImportPath,Dir,Export,GoFiles"}
	for _, b := range allEdits() {
		args = append(args, modulePath+path.Dir(b.file))
	}
	output, err := exec.CommandContext(t.Context(), "go", args...).Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	packages := map[string]*listedPackage{}
	for decoder := json.NewDecoder(bytes.NewReader(output)); decoder.More(); {
		pkg := &listedPackage{parsed: map[string]*ast.File{}}
		if err := decoder.Decode(pkg); err != nil {
			t.Fatal(err)
		}
		packages[pkg.ImportPath] = pkg
	}
	return packages
}

// declarations returns the package's files, except one. Function bodies are removed, which makes
// type checking fast.
func (p *listedPackage) declarations(t *testing.T, fileSet *token.FileSet, except string) (files []*ast.File) {
	for _, name := range p.GoFiles {
		if name == except {
			continue
		}
		if p.parsed[name] == nil {
			file, err := parser.ParseFile(fileSet, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, declaration := range file.Decls {
				if function, ok := declaration.(*ast.FuncDecl); ok {
					function.Body = nil
				}
			}
			p.parsed[name] = file
		}
		files = append(files, p.parsed[name])
	}
	return files
}
