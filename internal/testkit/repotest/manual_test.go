package repotest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const chineseSuffix = ".zh-CN.md"

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func chinesePath(page string) string { return strings.TrimSuffix(page, ".md") + chineseSuffix }

// repositoryFiles returns the paths of all files but those that git or a build has made.
func repositoryFiles(t *testing.T) (paths []string) {
	t.Helper()
	made := []string{".git", "node_modules", ".venv", "dist", "try", ".pages"}
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case !entry.IsDir():
			paths = append(paths, filepath.ToSlash(path))
		case slices.Contains(made, entry.Name()) && !strings.HasPrefix(filepath.ToSlash(path), "cmd/"):
			return filepath.SkipDir
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

// manualPages returns the pages at the top of the repository and below docs, in both languages.
func manualPages(t *testing.T) []string {
	t.Helper()
	pages := slices.DeleteFunc(repositoryFiles(t), func(path string) bool {
		isInManual := strings.HasPrefix(path, "docs/") || !strings.Contains(path, "/")
		return !isInManual || filepath.Ext(path) != ".md"
	})
	if len(pages) < 60 {
		t.Fatalf("only %d pages were found; the walk is broken", len(pages))
	}
	return pages
}

var pageNamePattern = regexp.MustCompile(`\b(docs/[\w./-]+\.md|(?:SECURITY|DESIGN|CONTRIBUTING)\.md)(?:#([\w-]+))?`)

// Messages, help, translations, units and alerts send people to pages, and comments send programmers.
func TestPagesThatProgramsNameExist(t *testing.T) {
	extensions := []string{".go", ".po", ".proto", ".html", ".service", ".sh", ".yml", ".yaml", ".json", ".java", ".py"}
	names := 0
	for _, path := range repositoryFiles(t) {
		isFrozen := strings.HasPrefix(path, "testnet/released/v") || strings.HasPrefix(path, "testnet/frozen/testdata/")
		isText := slices.Contains(extensions, filepath.Ext(path)) || strings.HasPrefix(path, ".ci/")
		if isFrozen || !isText || strings.HasSuffix(path, "_test.go") {
			continue
		}
		for _, match := range pageNamePattern.FindAllStringSubmatch(readText(t, path), -1) {
			names++
			page, anchor := match[1], match[2]
			if !exists(page) {
				t.Errorf("%s names %s, which does not exist", path, page)
			} else if anchor != "" && !slices.Contains(headingAnchors(readText(t, page)), anchor) {
				t.Errorf("%s names %s, which has no such heading", path, match[0])
			}
		}
	}
	if names < 50 {
		t.Errorf("only %d names of pages were found; the pattern is broken", names)
	}
}

var (
	// translatedPattern matches the pages that need a Chinese version.
	translatedPattern = regexp.MustCompile(`^(README|docs/((.*/)?README|how-it-works|limits|mistakes|trust/data-protection|trust/audit|results/sharing|(start|integrate|desk|hub|deploy|operate)/.*))\.md$`)

	fencedBlock  = regexp.MustCompile("(?ms)^ *```(\\w*)[^\n]*\n(.*?)^ *```$")
	headingMarks = regexp.MustCompile(`(?m)^#+ `)
	shellComment = regexp.MustCompile(`(^|\s)#( .*)?$`)
	shownCommand = regexp.MustCompile(`(?m)^(?: *\$|    risknet) .*`)
)

// commandsOf returns the lines of a page's shell blocks without comments, and then the commands
// that other blocks show.
func commandsOf(page string) (commands []string) {
	var lines []string
	for _, block := range fencedBlock.FindAllStringSubmatch(page, -1) {
		if block[1] == "sh" {
			lines = append(lines, strings.Split(block[2], "\n")...)
		}
	}
	for _, line := range append(lines, shownCommand.FindAllString(page, -1)...) {
		if command := strings.TrimSpace(shellComment.ReplaceAllString(line, "")); command != "" {
			commands = append(commands, command)
		}
	}
	return commands
}

func headingLevels(page string) string {
	return strings.Join(headingMarks.FindAllString(fencedBlock.ReplaceAllString(page, ""), -1), "")
}

func TestBothLanguagesHaveTheSameHeadingsAndCommands(t *testing.T) {
	for _, page := range manualPages(t) {
		if name, isChinese := strings.CutSuffix(page, chineseSuffix); isChinese {
			if !exists(name + ".md") {
				t.Errorf("%s has no English page", page)
			}
			continue
		}
		if !exists(chinesePath(page)) {
			if translatedPattern.MatchString(page) {
				t.Errorf("%s has no Chinese page", page)
			}
			continue
		}
		english, chinese := readText(t, page), readText(t, chinesePath(page))
		if got, want := headingLevels(chinese), headingLevels(english); got != want {
			t.Errorf("%s has the headings %q, but the English page has %q", chinesePath(page), got, want)
		}
		got, want := append(commandsOf(chinese), "(no more)"), append(commandsOf(english), "(no more)")
		for i := range min(len(got), len(want)) {
			if got[i] != want[i] {
				t.Errorf("%s has the command\n%s\nwhere the English page has\n%s", chinesePath(page), got[i], want[i])
				break
			}
		}
	}
}

func TestChinesePagesLinkToChinesePages(t *testing.T) {
	for _, page := range manualPages(t) {
		if !strings.HasSuffix(page, chineseSuffix) {
			continue
		}
		for _, match := range linkPattern.FindAllStringSubmatch(readText(t, page), -1) {
			file, _, _ := strings.Cut(match[1], "#")
			translation := chinesePath(filepath.ToSlash(filepath.Join(filepath.Dir(page), file)))
			if translation != page && exists(translation) {
				t.Errorf("%s links to %s, which has a Chinese version", page, file)
			}
		}
	}
}

var figurePattern = regexp.MustCompile(`\d+(?:[.,]\d+)*%?`)

// bench/sharing writes only the English page, so its translation must follow each new measurement.
func TestChinesePageOnSharingHasTheMeasuredFigures(t *testing.T) {
	const page = "docs/results/sharing.md"
	figures := func(path string) []string {
		return slices.Compact(slices.Sorted(slices.Values(figurePattern.FindAllString(readText(t, path), -1))))
	}
	translated := figures(chinesePath(page))
	for _, figure := range figures(page) {
		if !slices.Contains(translated, figure) {
			t.Errorf("%s lacks the figure %s", chinesePath(page), figure)
		}
	}
}
