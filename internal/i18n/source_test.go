package i18n

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// formatVerb matches a verb of a format, such as %d or %[2]s.
var formatVerb = regexp.MustCompile(`%(?:\[(\d+)\])?[-+#0-9.]*(?:\[(\d+)\])?([a-zA-Z%])`)

// verbsByArgument maps each 1-based argument index of a format to its verb, such as "d" for %d.
func verbsByArgument(format string) map[int]string {
	verbs, next := map[int]string{}, 1
	for _, match := range formatVerb.FindAllStringSubmatch(format, -1) {
		if match[3] == "%" {
			continue
		}
		if number := match[1] + match[2]; number != "" {
			next, _ = strconv.Atoi(number)
		}
		verbs[next] = match[3]
		next++
	}
	return verbs
}

// constantText returns the value of a string constant. It returns false for any other expression.
func constantText(expr ast.Expr) (string, bool) {
	switch expr := expr.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(expr.Value)
		return text, err == nil
	case *ast.BinaryExpr:
		left, isLeftConstant := constantText(expr.X)
		right, isRightConstant := constantText(expr.Y)
		return left + right, isLeftConstant && isRightConstant && expr.Op == token.ADD
	}
	return "", false
}

// translatingCalls says which arguments of a function are texts of the catalogue. A name that begins
// with a dot stands for any method or qualified function. A folder before a colon limits a name to it.
var translatingCalls = map[string][]int{
	"i18n.Textf": {0}, "problem.Errorf": {0}, "problem.Remedy": {0, 1}, "rpcerror.Errorf": {1},
	"i18n.Chinese": {0}, "i18n.Fill": {0}, "i18n.Both": {0}, "risk:refuse": {2}, "risk:.fail": {0},
	"console:.Translate": {0}, "console:Phrase": {0}, "console:web.Phrase": {0},
	"console:Errorf": {0}, "console:web.Errorf": {0}, "console:.AddColumn": {0},
	"cli.Tr": {0}, "cli.Usagef": {0}, "cli.Printf": {1},
	"cli.Note": {1}, "cli.Confirm": {2}, "cli.RequireProtocol": {3},
	"console:newMenuEntry": {0}, "console:addSource": {0},
	"jobs/explain:.addEffect": {0}, "jobs/explain:add": {0}, "jobs/explain:addChange": {1},
	"rules:c.errorAt": {2}, "rules:reader.errorAt": {1}, "rules:.addProblem": {2}, "rules:.requiredField": {3},
	"rules:c.report": {0}, "rules:n.report": {1}, "rules:.warn": {1},
	"rules:flag": {1}, "rules:num": {1},
	"api/escrow:write": {0}, "api/partner:write": {0}, "store:leafErrorf": {0}, "jobs/fields:labelled": {2}, "jobs/fields:enumValue": {1}, "jobs/fields:chineseLabel": {0},
	"internal/settings:errorAt": {1}, "risk/token:newIdentifierError": {0},
	"node/serving:newFieldError": {1},
	"testnet:.printStep":         {0}, "testnet:.printLine": {0},
}

var labelCalls = []string{"labelled", "enumValue", "chineseLabel"}

// use is a place in the source that asks for a translation.
type use struct {
	Key
	place   string
	args    int  // -1 if they are passed elsewhere
	isLabel bool // it is read with Label
}

// source holds the texts found in the product's code and templates.
type source struct {
	uses      []use
	literals  map[Key]bool // all constant strings, since tables hold texts that are translated later
	inEnglish []string     // places that build a message without its Chinese
}

func (s *source) addCall(folder, place string, call *ast.CallExpr) {
	name := types.ExprString(call.Fun)
	if strings.HasPrefix(name, "problem.") && strings.HasSuffix(name, ".Errorf") {
		name = "problem.Errorf"
	}
	if _, isUnqualified := call.Fun.(*ast.Ident); isUnqualified && folder == "cmd/risknet/internal/cli" {
		name = "cli." + name
	}
	indexes := slices.Concat(translatingCalls[name], translatingCalls[folder+":"+name])
	if selector, isSelector := call.Fun.(*ast.SelectorExpr); isSelector {
		indexes = append(indexes, translatingCalls[folder+":."+selector.Sel.Name]...)
	}
	context, args := "", -1
	switch {
	case name == "i18n.Count":
		context, indexes = countContext, []int{1}
	case name == "cli.Columns":
		context = "column"
		for i := range call.Args {
			indexes = append(indexes, i)
		}
	case len(indexes) > 0 && !call.Ellipsis.IsValid() && len(call.Args) > slices.Max(indexes)+1:
		args = len(call.Args) - slices.Max(indexes) - 1
	}
	for _, index := range indexes {
		if text, isConstant := constantText(call.Args[index]); isConstant {
			key := KeyOf(text)
			key.Context = strings.TrimSpace(key.Context + " " + context)
			s.uses = append(s.uses, use{key, place, args, folder == "jobs/fields" && slices.Contains(labelCalls, name)})
			s.literals[key] = true
		}
	}
}

func (s *source) addGoFile(path string) error {
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	name := strings.TrimPrefix(filepath.ToSlash(path), top)
	folder := filepath.ToSlash(filepath.Dir(name))
	if strings.HasPrefix(folder, "console/") { // all areas use the same kit
		folder = "console"
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			s.addCall(folder, fmt.Sprint(name, ":", fset.Position(n.Pos()).Line), n)
		case *ast.CompositeLit:
			if lacksChinese(folder, n) {
				s.inEnglish = append(s.inEnglish, fmt.Sprint(name, ":", fset.Position(n.Pos()).Line))
			}
		case ast.Expr:
			if text, isConstant := constantText(n); isConstant {
				s.literals[KeyOf(text)] = true
			}
		}
		return true
	})
	return nil
}

var templateText = regexp.MustCompile(`\bt ("(?:[^"\\]|\\.)+")`)

func (s *source) addTemplate(path string) error {
	page, err := os.ReadFile(path)
	for _, match := range templateText.FindAllStringSubmatch(string(page), -1) {
		text, _ := strconv.Unquote(match[1])
		s.uses = append(s.uses, use{KeyOf(text), strings.TrimPrefix(path, top), -1, false})
		s.literals[KeyOf(text)] = true
	}
	return err
}

const top = "../../"

func readSource(t *testing.T) *source {
	t.Helper()
	s := &source{literals: map[Key]bool{}}
	err := filepath.WalkDir(top, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "released", "testdata", "node_modules"}, entry.Name()):
			return fs.SkipDir
		case strings.HasSuffix(path, "_test.go"), strings.HasSuffix(path, ".pb.go"):
			return nil
		case strings.HasSuffix(path, ".go"):
			return s.addGoFile(path)
		case filepath.Base(filepath.Dir(path)) == "templates":
			return s.addTemplate(path)
		}
		return nil
	})
	if err != nil || len(s.uses) == 0 {
		t.Fatalf("found %d texts (%v)", len(s.uses), err)
	}
	return s
}

var letter = regexp.MustCompile(`[A-Za-z]`)

func TestCatalogueHasExactlyTheTextsOfTheSource(t *testing.T) {
	s := readSource(t)
	for _, use := range s.uses {
		hasWords := letter.MatchString(formatVerb.ReplaceAllString(use.English, ""))
		if hasWords && !use.IsTranslated() {
			t.Errorf("%s: missing in internal/i18n/zh_CN: msgctxt %q msgid %q", use.place, use.Context, use.English)
		}
		if use.args < 0 || !use.IsTranslated() {
			continue
		}
		for index := range verbsByArgument(use.Chinese()) {
			if index > use.args {
				t.Errorf("%s: the translation of %q needs argument %d", use.place, use.English, index)
			}
		}
	}
	entries, err := Entries()
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if entry.Context != "help" && !s.literals[entry.Key] { // cmd/risknet/internal/root tests the help
			t.Errorf("%s: unused: %q", entry.Place, entry.English)
		}
	}
}
