package repotest

import (
	"go/ast"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	codeBlock      = regexp.MustCompile("(?ms)^```.*?^```$|^    .*?$")
	quotedPattern  = regexp.MustCompile("`([^`\n]+)`")
	pathPattern    = regexp.MustCompile(`^[\w.-]+(/[\w.-]+)+$`)
	namePattern    = regexp.MustCompile(`^(?:(\w+)\.)?([A-Za-z_]\w*)(\(\))?$`)
	testPattern    = regexp.MustCompile(`\bTest[A-Z]\w*`)
	linkPattern    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	headingPattern = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor    = regexp.MustCompile(`[^\p{L}\p{N}\s_-]`)
)

// declaredNames returns all names declared in the source, both bare (New) and qualified by package
// or type (client.New). Fields appear only qualified (Config.Nodes).
func declaredNames(t *testing.T) map[string]bool {
	names := map[string]bool{}
	for _, s := range sources(t) {
		packageName := s.file.Name.Name
		names[packageName] = true
		add := func(name, owner string) {
			names[name], names[owner+"."+name] = true, true
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				owner := packageName
				if n.Recv != nil {
					typ := n.Recv.List[0].Type
					if star, ok := typ.(*ast.StarExpr); ok {
						typ = star.X
					}
					if id, ok := typ.(*ast.Ident); ok {
						owner = id.Name
					}
				}
				add(n.Name.Name, owner)
				return false
			case *ast.TypeSpec:
				add(n.Name.Name, packageName)
				if typ, ok := n.Type.(*ast.StructType); ok {
					for _, field := range typ.Fields.List {
						for _, name := range field.Names {
							names[n.Name.Name+"."+name.Name] = true
						}
					}
				}
			case *ast.ValueSpec:
				for _, name := range n.Names {
					add(name.Name, packageName)
				}
			}
			return true
		})
	}
	return names
}

// The files and functions that the engineering docs mention must exist. The design pages also use
// backquotes for words that are not Go names, so only their paths, calls, tests and qualified names
// are checked.
func TestFilesAndNamesInDocsExist(t *testing.T) {
	names := declaredNames(t)
	topics, err := filepath.Glob("docs/design/*.md")
	if err != nil || len(topics) == 0 {
		t.Fatalf("found no pages in docs/design (error: %v)", err)
	}
	for _, page := range append([]string{"DESIGN.md", "docs/changing.md"}, topics...) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		checked := 0
		for _, match := range quotedPattern.FindAllStringSubmatch(codeBlock.ReplaceAllString(string(text), ""), -1) {
			word := match[1]
			if pathPattern.MatchString(word) {
				if _, err := os.Stat(word); err != nil {
					t.Errorf("%s mentions %s, which does not exist", page, word)
				}
				checked++
				continue
			}
			parts := namePattern.FindStringSubmatch(word)
			if parts == nil {
				continue
			}
			hasPackage := parts[1] != "" && names[parts[1]] && strings.ToLower(parts[2]) != parts[2]
			isTest := strings.HasPrefix(word, "Test") || strings.HasPrefix(word, "Fuzz")
			if page != "docs/changing.md" && parts[3] == "" && !hasPackage && !isTest {
				continue
			}
			if !names[strings.TrimSuffix(word, "()")] {
				t.Errorf("%s mentions %s, which is not in the source", page, word)
			}
			checked++
		}
		if checked < 50 && !slices.Contains(topics, page) {
			t.Errorf("%s: only %d names were found; the patterns are broken", page, checked)
		}
	}
}

func TestSecurityPageMentionsExistingTests(t *testing.T) {
	text, err := os.ReadFile("SECURITY.md")
	if err != nil {
		t.Fatal(err)
	}
	names, tests := declaredNames(t), testPattern.FindAllString(string(text), -1)
	for _, test := range tests {
		if !names[test] {
			t.Errorf("SECURITY.md mentions %s, which is not in the source", test)
		}
	}
	if len(tests) < 30 {
		t.Errorf("only %d tests were found; the pattern is broken", len(tests))
	}
}

// headingAnchors returns the link anchors of a page's headings.
func headingAnchors(text string) (anchors []string) {
	for _, match := range headingPattern.FindAllStringSubmatch(fencedBlock.ReplaceAllString(text, ""), -1) {
		name := notInAnchor.ReplaceAllString(strings.ToLower(match[1]), "")
		anchors = append(anchors, strings.ReplaceAll(name, " ", "-"))
	}
	return anchors
}

func TestLinksInDocsAreValid(t *testing.T) {
	for _, page := range repositoryFiles(t) {
		if filepath.Ext(page) != ".md" {
			continue
		}
		for _, match := range linkPattern.FindAllStringSubmatch(codeBlock.ReplaceAllString(readText(t, page), ""), -1) {
			if strings.Contains(match[1], "://") {
				continue
			}
			file, anchor, _ := strings.Cut(match[1], "#")
			target := page
			if file != "" {
				target = filepath.Join(filepath.Dir(page), file)
			}
			if !exists(target) {
				t.Errorf("%s links to %s, which does not exist", page, match[1])
			} else if anchor != "" && !slices.Contains(headingAnchors(readText(t, target)), anchor) {
				t.Errorf("%s links to %s, which has no such heading", page, match[1])
			}
		}
	}
}
