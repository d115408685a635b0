package repotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strings"
	"testing"
)

// standardMethods follow a convention of the standard library, although some of our types have them too.
var standardMethods = []string{"Error", "Unwrap", "Len", "Deadline"}

// A type assertion fails silently once the method is renamed, and the fallback takes over.
func TestEachOptionalInterfaceHasAGuard(t *testing.T) {
	for _, fault := range unguardedAssertions(sources(t)) {
		t.Error(fault)
	}
}

func TestUnguardedAssertionsAreFound(t *testing.T) {
	const library = `package lib
		type Finder interface{ Find() }
		type Guarded interface{ Find() }
		type Copy interface{ Find() }
		type Index struct{}
		func (*Index) Find() {}
		var _, _ Guarded = (*Index)(nil), &Index{}
		var _ Copy = (*Index)(nil)
		var _ Finder = nil`
	for code, want := range map[string]int{
		`_ = v.(other.Guarded)`:                                   0,
		`_ = v.(*other.Index)`:                                    0,
		`_ = v.(interface{ Timeout() bool })`:                     0,
		`_ = v.(other.Finder)`:                                    1,
		`_ = v.(interface{ Find() })`:                             1,
		`_ = v.(interface{ other.Guarded })`:                      1,
		`switch v.(type) { case int, other.Finder: }`:             1,
		`type local interface{ Find() }; _ = v.(local)`:           1,
		`type alias = other.Finder; _ = v.(alias)`:                1,
		`type alias = other.Guarded; _ = v.(alias)`:               0,
		`type defined other.Guarded; _ = v.(defined)`:             1,
		`_, _ = errors.AsType[other.Finder](err)`:                 1,
		`var target other.Finder; errors.As(err, &target)`:        1,
		`var target other.Guarded; errors.As(err, &target)`:       0,
		`var target interface{ Find() }; errors.As(err, &target)`: 1,
	} {
		user := `package user; import other "` + module + `lib"; func f() {` + code + `}`
		var files []*source
		for dir, text := range map[string]string{"lib": library, "user": user} {
			fset := token.NewFileSet()
			file, err := parser.ParseFile(fset, dir+".go", text, 0)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, &source{packageDir: dir, file: file, fset: fset})
		}
		if got := unguardedAssertions(files); len(got) != want {
			t.Errorf("%s: got %q, want %d faults", code, got, want)
		}
	}
}

// typeName is a type's package directory and name.
type typeName struct{ dir, name string }

type typeDeclaration struct {
	*ast.TypeSpec
	in *source
}

// declarations holds the repository's types, method names and guards.
type declarations struct {
	types   map[typeName]typeDeclaration
	methods map[string]bool
	guarded map[typeName]bool
}

func unguardedAssertions(files []*source) (faults []string) {
	d := readDeclarations(files)
	for _, s := range files {
		if s.test {
			continue
		}
		for _, asserted := range assertedTypes(s.file) {
			name := d.resolve(s, asserted)
			if d.guarded[name] || !d.hasOurMethod(s, asserted) {
				continue
			}
			remedy := "add var _ " + name.name + " = (*Real)(nil) for each type that must implement it"
			if name.name == "" {
				remedy = "name it, and add var _ Name = (*Real)(nil) for each type that must implement it"
			}
			faults = append(faults, s.fset.Position(asserted.Pos()).String()+" asserts an interface without a guard; "+remedy)
		}
	}
	return faults
}

func readDeclarations(files []*source) *declarations {
	d := &declarations{map[typeName]typeDeclaration{}, map[string]bool{}, map[typeName]bool{}}
	guards := map[ast.Expr]*source{}
	for _, s := range files {
		ast.Inspect(s.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.TypeSpec:
				if !s.test || n.Assign.IsValid() {
					d.types[typeName{s.packageDir, n.Name.Name}] = typeDeclaration{n, s}
				}
			case *ast.FuncDecl:
				if n.Recv != nil && !s.test && !slices.Contains(standardMethods, n.Name.Name) {
					d.methods[n.Name.Name] = true
				}
			case *ast.ValueSpec:
				if n.Names[0].Name == "_" && n.Type != nil && len(n.Values) > 0 && types.ExprString(n.Values[0]) != "nil" {
					guards[n.Type] = s
				}
			}
			return true
		})
	}
	for guard, s := range guards {
		if name := d.resolve(s, guard); name.name != "" {
			d.guarded[name] = true
		}
	}
	return d
}

// resolve follows imports and aliases. It returns the zero value for a type literal or another module's type.
func (d *declarations) resolve(s *source, e ast.Expr) (name typeName) {
	switch e := e.(type) {
	case *ast.Ident:
		name = typeName{s.packageDir, e.Name}
	case *ast.IndexExpr:
		return d.resolve(s, e.X)
	case *ast.SelectorExpr:
		for _, spec := range s.file.Imports {
			dir, isOurs := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module)
			qualifier := path.Base(dir)
			if spec.Name != nil {
				qualifier = spec.Name.Name
			}
			if isOurs && qualifier == types.ExprString(e.X) {
				name = typeName{dir, e.Sel.Name}
			}
		}
	}
	if declared, ok := d.types[name]; ok && declared.Assign.IsValid() {
		if _, isLiteral := declared.Type.(*ast.InterfaceType); !isLiteral {
			return d.resolve(declared.in, declared.Type)
		}
	}
	return name
}

// hasOurMethod reports whether a type is an interface that we have named, or one with a method of one of our types.
func (d *declarations) hasOurMethod(s *source, e ast.Expr) bool {
	literal, isLiteral := e.(*ast.InterfaceType)
	if !isLiteral {
		declared, ok := d.types[d.resolve(s, e)]
		if !ok {
			return false
		}
		_, isInterface := declared.Type.(*ast.InterfaceType)
		return isInterface || d.hasOurMethod(declared.in, declared.Type)
	}
	return slices.ContainsFunc(literal.Methods.List, func(method *ast.Field) bool {
		if len(method.Names) == 0 {
			return d.hasOurMethod(s, method.Type)
		}
		name := method.Names[0].Name
		return d.methods[name] || strings.HasPrefix(name, "Get") // sources leaves out the generated getters
	})
}

// assertedTypes returns the types of a file's assertions and type switches, and those that it finds with package errors.
func assertedTypes(file *ast.File) (asserted []ast.Expr) {
	variables := map[string]ast.Expr{}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.TypeAssertExpr:
			asserted = append(asserted, n.Type)
		case *ast.TypeSwitchStmt:
			for _, clause := range n.Body.List {
				asserted = append(asserted, clause.(*ast.CaseClause).List...)
			}
		case *ast.IndexExpr:
			if name := types.ExprString(n.X); name == "errors.AsType" || name == "reflect.TypeAssert" {
				asserted = append(asserted, n.Index)
			}
		case *ast.ValueSpec:
			for _, name := range n.Names {
				variables["&"+name.Name] = n.Type
			}
		case *ast.CallExpr:
			if types.ExprString(n.Fun) == "errors.As" && len(n.Args) == 2 {
				asserted = append(asserted, variables[types.ExprString(n.Args[1])])
			}
		}
		return true
	})
	return slices.DeleteFunc(asserted, func(e ast.Expr) bool { return e == nil })
}
