package main

import (
	"bytes"
	"errors"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"strings"
	"testing"
)

const (
	goods  = "package goods\ntype Box struct{ Weight int }\ntype Crate struct{ Weight int }\n"
	depth  = "package depth\ntype Cellar struct{ Shelves int }\n"
	shop   = "example.com/shop"
	helper = "../released_test.go"
)

// compiler type-checks packages that are written here.
type compiler struct {
	fset     *token.FileSet
	standard types.Importer
	ours     map[string]*types.Package
}

func (c *compiler) Import(path string) (*types.Package, error) {
	if pkg := c.ours[path]; pkg != nil {
		return pkg, nil
	}
	return c.standard.Import(path)
}

func (c *compiler) compile(path string, texts ...string) (*source, error) {
	var files []*ast.File
	for _, text := range texts {
		file, err := parser.ParseFile(c.fset, path, text, 0)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	s, err := check(path, c.fset, files, c)
	if err == nil {
		c.ours[path] = s.Package
	}
	return s, err
}

// changes to testdata/shop.go, and what the compiler then says about a program that
// was written before; nothing if it still compiles.
var changes = map[string]struct{ before, after, want string }{
	"nothing": {"", "", ""},

	"a constant is renamed":                 {"const Currency", "const Money", "undefined: shop.Currency"},
	"a text changes":                        {`"CNY"`, `"USD"`, "duplicate key"},
	"a stored value changes":                {"iota + 1", "iota + 2", "uint64(shop.Card)"},
	"a constant gets a type":                {"MaxOrders = 10", "MaxOrders int = 10", "shop.MaxOrders"},
	"a variable changes its type":           {"Opened int", "Opened int64", "&shop.Opened"},
	"a function takes more":                 {"fits func(T) bool)", "fits func(T) bool, n int)", "shop.Pick"},
	"a function gives more":                 {"(*session, error) { return nil, nil }", "(*session, int, error) { return nil, 0, nil }", "shop.Open"},
	"a field is renamed":                    {"Name string\n", "Title string\n", "unknown field Name"},
	"a field changes its type":              {"Amount int64", "Amount int32", "&x.Amount"},
	"a field is not embedded any more":      {"\tAddress\n", "\tAddress Address\n", "x.Street undefined"},
	"a method is removed":                   {"func (p Price) Double", "func (p Price) Twice", "shop.Price.Double"},
	"a method wants a pointer":              {"(p Price) Double() Price { return p }", "(p *Price) Double() Price { return *p }", "shop.Price.Double"},
	"a promoted method is removed":          {") Move(", ") move(", "(*shop.Address).Move"},
	"an interface asks for more":            {"(*Customer, error)\n", "(*Customer, error)\n\tCount() int\n", "missing method Count"},
	"an interface offers less":              {"\tFind(id string) (*Customer, error)\n", "", "missing method Find"},
	"a type is not in its interface":        {"func (Sale) sealed() ", "func (Sale) closed() ", "missing method sealed"},
	"a kind grows":                          {"Kind uint8", "Kind uint16", "*uint8"},
	"what was compared cannot be":           {"unit   string", "unit   []string", "invalid map key type shop.Price"},
	"a method of what has no name goes":     {"session) Close()", "session) End()", "Close undefined"},
	"a field of what has no name goes":      {"{ User string", "{ Owner string", "User undefined"},
	"a type parameter is held to more":      {"Pick[T any]", "Pick[T comparable]", "T does not satisfy comparable"},
	"a hidden constraint is held to more":   {"~int | ~int64", "~int", "does not satisfy shop.number"},
	"a constraint admits fewer":             {"~int8 | ~int16", "~int8", "does not satisfy shop.Integer"},
	"a constraint admits more":              {"~int8 | ~int16", "~int8 | ~int16 | ~string", "does not satisfy interface{~int8 | ~int16}"},
	"a value of a hidden type changes":      {"= 7", "= 8", "uint64(shop.Secret)"},
	"a method of a generic type is removed": {") Has(", ") Contains(", "Has undefined"},
	"a type of an internal package goes":    {"type Cellar = depth.Cellar", "type Vault = depth.Cellar", "undefined: shop.Cellar"},
	"an alias becomes a type":               {"type Box = goods.Box", "type Box goods.Box", "shop.Box"},
	"an alias names another":                {"= goods.Box", "= goods.Crate", "shop.Box"},

	"a field is added":                 {"Name string\n", "Name string\n\tAge int\n", ""},
	"a method is added":                {"type Store", "func (p Price) Half() Price { return p }\ntype Store", ""},
	"a function is added":              {"type Store", "func Close() {}\ntype Store", ""},
	"a value is added":                 {"\tCard\n", "\tCard\n\tCheque\n", ""},
	"a limit is raised":                {"= 10", "= 20", ""},
	"a sealed interface asks for more": {"\tsealed()\n", "\tsealed()\n\tmore()\n}\nfunc (Sale) more() {}\ntype _ interface {\n", ""},
	"a constraint is loosened":         {"Set[T comparable]", "Set[T interface{ comparable }]", ""},
	"a type moves behind an alias":     {"type Address struct{ Street string }\n\nfunc (a *Address) Move(street string) {}", "type Address = moved.Address", ""},
	"a constant moves":                 {`Currency = "CNY"`, "Currency = moved.Currency", ""},
	"a function wraps another":         {"{ return list }", "{ return moved.Pick(list, fits) }", ""},
}

// compilerFactory returns a constructor for compilers that know the imports of testdata/shop.go.
func compilerFactory(t *testing.T) func() *compiler {
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	build.Default.GOROOT = strings.TrimSpace(string(root)) // a test that is built with -trimpath does not know it
	fset := token.NewFileSet()
	standard := importer.ForCompiler(fset, "gc", nil)
	return func() *compiler {
		c := &compiler{fset: fset, standard: standard, ours: map[string]*types.Package{}}
		for path, text := range map[string]string{"/goods": goods, "/internal/depth": depth} {
			if _, err := c.compile(shop+path, text); err != nil {
				t.Fatal(err)
			}
		}
		return c
	}
}

func TestWhatBreaksProgramsIsNoticedAndNothingElse(t *testing.T) {
	before := read(t, "testdata/shop.go")
	start := compilerFactory(t)
	old, err := start().compile(shop, before)
	if err != nil {
		t.Fatal(err)
	}
	program, err := freeze(shop, "v1.0", []*source{old})
	if err != nil {
		t.Fatal(err)
	}
	if program, err = subtract(program); err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(program, []byte("internal/")) {
		t.Error("the program imports what it may not")
	}
	for name, c := range changes {
		t.Run(name, func(t *testing.T) {
			if !strings.Contains(before, c.before) {
				t.Fatalf("testdata/shop.go has no %q", c.before)
			}
			now := start()
			text := strings.Replace(before, c.before, c.after, 1)
			if strings.Contains(c.after, "moved.") {
				text = strings.Replace(text, "import (", "import (\n\"example.com/shop/moved\"", 1)
			}
			if _, err := now.compile(shop+"/moved", moved); err != nil {
				t.Fatal(err)
			}
			if _, err := now.compile(shop, text); err != nil {
				t.Fatalf("the change does not compile: %v", err)
			}
			err := now.all("released", string(program), read(t, helper))
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("the compiler says %v; it should say %q", err, c.want)
			}
		})
	}
}

const moved = `package moved
const Currency = "CNY"
type Address struct{ Street string }
func (a *Address) Move(street string) {}
func Pick[T any](list []T, fits func(T) bool) []T { return list }
`

// all gives every error in a package and not just the first.
func (c *compiler) all(path string, texts ...string) error {
	var files []*ast.File
	for _, text := range texts {
		file, err := parser.ParseFile(c.fset, path, text, 0)
		if err != nil {
			return err
		}
		files = append(files, file)
	}
	var errs []error
	config := types.Config{Importer: c, Error: func(err error) { errs = append(errs, err) }}
	_, _ = config.Check(path, c.fset, files, nil) // they are in errs
	return errors.Join(errs...)
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
