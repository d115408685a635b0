package repotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/risknet/risknet/"

// forbidden calls, by package: what would make two replicas differ, or a read wait.
var forbidden = map[string][]string{
	"risk":         {"time.Now", "time.Since", "rand.Int", "rand.IntN", "sync.Mutex", "os.Open", "os.ReadFile", "net.Dial"},
	"rules":        {"time.Now", "time.Since", "os.Open", "os.ReadFile", "net.Dial"},
	"store/ledger": {"time.Now", "time.Since", "rand.Read", "os.Open", "os.ReadFile", "net.Dial", "net.Listen"},
	"store":        {"time.Now", "time.Since", "rand.Read", "net.Dial", "net.Listen"},
	"store/lthash": {"time.Now", "time.Since", "rand.Read", "os.Open", "os.ReadFile"},
	"check":        {"sync.Mutex", "sync.RWMutex"},
	"api/escrow":   {"time.Now", "time.Since", "rand.Int", "rand.IntN", "os.Open", "os.ReadFile", "net.Dial"},
	"check/brake":  {"time.Now", "time.Since", "rand.Int", "rand.IntN", "os.Open", "os.ReadFile", "net.Dial"},
}

// pure packages start no goroutine.
var pure = []string{"risk", "rules", "store/ledger", "risk/token", "check/brake", "api/escrow"}

type source struct {
	path       string
	packageDir string
	test       bool
	text       []byte
	file       *ast.File
	fset       *token.FileSet
}

// sources are all Go files but the generated ones of protobuf.
func sources(t *testing.T) []*source {
	t.Helper()
	all, err := parsed()
	if err != nil {
		t.Fatal(err)
	}
	if len(all) < 50 {
		t.Fatalf("only %d files were found; the walk is broken", len(all))
	}
	return all
}

var parsed = sync.OnceValues(func() (all []*source, err error) {
	err = filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			if name := entry.Name(); path != "." && (strings.HasPrefix(name, ".") || name == "testdata" || name == "tools") {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, ".pb.go") {
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, path, text, parser.ParseComments)
		if err != nil {
			return err
		}
		room := filepath.ToSlash(filepath.Dir(path))
		if room == "." {
			room = ""
		}
		all = append(all, &source{path: path, packageDir: room, test: strings.HasSuffix(path, "_test.go"), text: text, file: file, fset: fset})
		return nil
	})
	return all, err
})

const commandPackages = "cmd/risknet/internal/"

// Code that two nouns need belongs in cli or shared. This also holds for their tests.
func TestNoNounOfTheCommandLineImportsAnother(t *testing.T) {
	for _, s := range sources(t) {
		importer, isCommandPackage := strings.CutPrefix(s.packageDir, commandPackages)
		if !isCommandPackage || importer == "root" {
			continue
		}
		for _, spec := range s.file.Imports {
			path, _ := strconv.Unquote(spec.Path.Value)
			imported, isCommandPackage := strings.CutPrefix(path, module+commandPackages)
			if isCommandPackage && imported != "cli" && imported != "shared" {
				t.Errorf("%s: imports %s; move the code that both need to cli or shared", s.path, imported)
			}
		}
	}
}

func TestEachPackageSaysWhatItIs(t *testing.T) {
	documented := map[string]bool{}
	for _, s := range sources(t) {
		if !s.test {
			documented[s.packageDir] = documented[s.packageDir] || s.file.Doc != nil
		}
	}
	for room := range documented {
		if !documented[room] {
			t.Errorf("package %q has no package comment", room)
		}
	}
}

// A part of a node gets the other parts that it needs from its constructor, and never the
// Node, so it can be built and tested without one.
func TestNodeOnlyPutsItsPartsTogether(t *testing.T) {
	made := 0
	for _, s := range sources(t) {
		if s.packageDir != "node" || s.test {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				for _, param := range n.Type.Params.List {
					if isNode(param.Type) {
						t.Errorf("%s: %s gets the whole Node; give it an env and the parts that it needs", s.fset.Position(param.Pos()), n.Name.Name)
					}
				}
			case *ast.StructType:
				for _, field := range n.Fields.List {
					if isNode(field.Type) {
						t.Errorf("%s: this type reaches the other parts through Node; give it those that it needs", s.fset.Position(field.Pos()))
					}
				}
			case *ast.CompositeLit:
				if isNode(n.Type) {
					made++
				}
			}
			return true
		})
	}
	if made != 1 {
		t.Errorf("a Node is made in %d places; only New makes one", made)
	}
}

func isNode(of ast.Expr) bool {
	if pointer, ok := of.(*ast.StarExpr); ok {
		of = pointer.X
	}
	name, ok := of.(*ast.Ident)
	return ok && name.Name == "Node"
}

func TestNoRoomCallsWhatItMustNot(t *testing.T) {
	for _, s := range sources(t) {
		if s.test {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.SelectorExpr:
				name, ok := n.X.(*ast.Ident)
				if ok && slices.Contains(forbidden[s.packageDir], name.Name+"."+n.Sel.Name) {
					t.Errorf("%s: %s.%s is not allowed in %s", s.fset.Position(n.Pos()), name.Name, n.Sel.Name, s.packageDir)
				}
			case *ast.GoStmt:
				if slices.Contains(pure, s.packageDir) {
					t.Errorf("%s: %s starts no goroutine", s.fset.Position(n.Pos()), s.packageDir)
				}
			}
			return true
		})
	}
}
