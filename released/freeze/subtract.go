package main

import (
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// readFrozenPrograms returns the programs of the releases that are already frozen in dir.
func readFrozenPrograms(dir string) (programs [][]byte, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "v[0-9]*_test.go"))
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		programs = append(programs, text)
	}
	return programs, nil
}

// subtract removes from a generated program the assertions that earlier programs already make. An
// assertion is a top-level statement of a function, or a package-level variable. None depends on another.
func subtract(text []byte, earlier ...[]byte) ([]byte, error) {
	known := map[string]bool{}
	for _, text := range earlier {
		p, err := parseProgram(text)
		if err != nil {
			return nil, err
		}
		for _, g := range p.groups {
			for _, assertion := range g.assertions {
				known[p.key(g, assertion)] = true
			}
		}
	}
	p, err := parseProgram(text)
	if err != nil {
		return nil, err
	}
	var body strings.Builder
	for _, g := range p.groups {
		var added []string
		for _, assertion := range g.assertions {
			if !known[p.key(g, assertion)] {
				added = append(added, assertion)
			}
		}
		if len(added) > 0 {
			fmt.Fprintf(&body, "\n%s\n%s\n%s\n", g.opening, strings.Join(added, "\n"), g.closing)
		}
	}
	return p.withBody(body.String())
}

// parsedProgram is the output of freeze, split into its parts.
type parsedProgram struct {
	header  string            // up to the end of the package clause
	imports map[string]string // import paths by local name
	shapes  map[string]string // signatures of the shape functions by name
	groups  []group
}

// group is a function or a var declaration.
type group struct {
	opening, closing string
	signature        string // declares the parameters that the assertions use
	assertions       []string
}

var (
	shapeName       = regexp.MustCompile(`\bshape\w+n\d+\b`)
	qualifier       = regexp.MustCompile(`\w+\.`)
	trailingComment = regexp.MustCompile(`^ *//.*`)
)

func parseProgram(text []byte) (*parsedProgram, error) {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return nil, fmt.Errorf("parse a frozen program: %w", err)
	}
	whole := string(text)
	between := func(from, to token.Pos) string { return whole[from-file.FileStart : to-file.FileStart] }
	textOf := func(n ast.Node) string {
		return between(n.Pos(), n.End()) + trailingComment.FindString(between(n.End(), file.FileEnd))
	}
	p := &parsedProgram{header: between(file.FileStart, file.Name.End()), imports: importsOf(file), shapes: map[string]string{}}
	for _, decl := range file.Decls {
		switch decl := decl.(type) {
		case *ast.FuncDecl:
			g := group{opening: between(decl.Pos(), decl.Body.Lbrace+1), closing: "}", signature: between(decl.Name.End(), decl.Type.End())}
			if shapeName.MatchString(decl.Name.Name) {
				p.shapes[decl.Name.Name] = g.signature
				continue
			}
			for _, statement := range decl.Body.List {
				g.assertions = append(g.assertions, textOf(statement))
			}
			p.groups = append(p.groups, g)
		case *ast.GenDecl:
			if decl.Tok != token.VAR {
				continue
			}
			g := group{opening: "var (", closing: ")"}
			for _, spec := range decl.Specs {
				g.assertions = append(g.assertions, textOf(spec))
			}
			p.groups = append(p.groups, g)
		}
	}
	return p, nil
}

func importsOf(file *ast.File) map[string]string {
	imports := map[string]string{}
	for _, spec := range file.Imports {
		importPath := strings.Trim(spec.Path.Value, `"`)
		name := path.Base(importPath)
		if spec.Name != nil {
			name = spec.Name.Name
		}
		imports[name] = importPath
	}
	return imports
}

// key identifies an assertion across programs, which number their shapes and imports differently.
func (p *parsedProgram) key(g group, assertion string) string {
	assertion = shapeName.ReplaceAllStringFunc(assertion, func(name string) string { return p.shapes[name] })
	return qualifier.ReplaceAllStringFunc(g.signature+"\n"+assertion, func(match string) string {
		if importPath, ok := p.imports[strings.TrimSuffix(match, ".")]; ok {
			return importPath + "."
		}
		return match
	})
}

// withBody returns a program with this body, and with only the shapes and imports that it uses.
func (p *parsedProgram) withBody(body string) ([]byte, error) {
	for _, name := range shapeName.FindAllString(body, -1) { // each shape is used once
		body += fmt.Sprintf("\nfunc %s%s {}\n", name, p.shapes[name])
	}
	file, err := parser.ParseFile(token.NewFileSet(), "", p.header+"\n"+body, parser.SkipObjectResolution)
	if err != nil {
		return nil, fmt.Errorf("parse the new assertions: %w", err)
	}
	used := map[string]string{}
	for n := range ast.Preorder(file) {
		if selector, ok := n.(*ast.SelectorExpr); ok {
			if name, ok := selector.X.(*ast.Ident); ok && p.imports[name.Name] != "" {
				used[p.imports[name.Name]] = name.Name
			}
		}
	}
	return format.Source([]byte(p.header + "\n\n" + importBlock(used) + body))
}
