package repotest

import (
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// textSearchers has the files that may search the text of an error.
var textSearchers = map[string]string{
	"internal/problem/fields.go": "lays out the text of an error",
	"internal/problem/parts.go":  "lays out the text of an error",

	"client/failure.go":                     "a node sends this refusal only as a text",
	"cmd/risknet/internal/cli/nodetexts.go": "a node sends this advice only as a text",

	"cmd/risknet/internal/root/usage.go":  "errors of cobra have no type",
	"consensus/faults.go":                 "errors of crypto/tls have no type",
	"internal/sys/durable/unavailable.go": "errors of badger have no type",
	"internal/access/identity/tlskeys.go": "an error of crypto/x509 has no type",
	"node/serving/connect/jsonerror.go":   "errors of protojson have no type",
	"node/limits.go":                      "errors of badger have no type",
	"node/replica/renewal/peerchecks.go":  "alerts of crypto/tls have no exported type",
	"rules/yamlreader.go":                 "errors of yaml have no type",

	"client/checker.go":           "is of v0.1.0",
	"client/admin/conformance.go": "is of v0.1.0",
	"client/question.go":          "is of v0.1.0",
	"consensus/calls.go":          "is of v0.1.0",
	"consensus/terms.go":          "is of v0.1.0",
	"node/disk.go":                "is of v0.1.0",
	"store/damage.go":             "is of v0.1.0",
	"store/journal.go":            "is of v0.1.0",
}

var (
	textOfError = regexp.MustCompile(`\.(Error|Message)\(\)$|^(r|reason|refusal)\.Text$`)
	textSearch  = regexp.MustCompile(`^strings\.(Contains|Has|Cut|Index|LastIndex|Split|TrimPrefix|TrimSuffix)|\.(MatchString|FindString\w*)$`)
)

func TestNoCodeDecidesByTheTextOfAnError(t *testing.T) {
	for _, s := range sources(t) {
		path := filepath.ToSlash(s.path)
		if s.test || strings.HasPrefix(path, "testnet/frozen/") {
			continue
		}
		searches := searchesOfErrorTexts(s.file)
		_, isListed := textSearchers[path]
		switch {
		case len(searches) > 0 && !isListed:
			t.Errorf("%s searches the text of an error; use problem.KindOf, problem.FieldOf or a type", s.fset.Position(searches[0]))
		case len(searches) == 0 && isListed:
			t.Errorf("%s searches no text of an error; remove it from textSearchers", path)
		}
	}
}

// searchesOfErrorTexts finds where the text of an error is searched, or compared with a constant. It follows
// the text into the variables of a function, but not into calls.
func searchesOfErrorTexts(file *ast.File) (places []token.Pos) {
	var variables []string
	isText := func(e ast.Expr) bool {
		source := types.ExprString(e)
		return textOfError.MatchString(source) || slices.Contains(variables, source)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			variables = nil
		case *ast.AssignStmt:
			if isText(n.Rhs[0]) {
				variables = append(variables, types.ExprString(n.Lhs[0]))
			}
		case *ast.CallExpr:
			if len(n.Args) > 0 && textSearch.MatchString(types.ExprString(n.Fun)) && isText(n.Args[0]) {
				places = append(places, n.Pos())
			}
		case *ast.BinaryExpr:
			literal, isLiteral := n.Y.(*ast.BasicLit)
			if isLiteral && literal.Value != `""` && (n.Op == token.EQL || n.Op == token.NEQ) && isText(n.X) {
				places = append(places, n.Pos())
			}
		}
		return true
	})
	return places
}
