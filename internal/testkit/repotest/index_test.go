package repotest

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// maxIndexLinks keeps the main index short enough for a newcomer to read.
const maxIndexLinks = 50

var (
	mainIndexes = []string{"docs/README.md", "docs/README.zh-CN.md"}
	listItem    = regexp.MustCompile(`(?m)^- .*`)
)

func TestMainIndexIsShort(t *testing.T) {
	for _, index := range mainIndexes {
		if links := len(linkPattern.FindAllString(readText(t, index), -1)); links > maxIndexLinks {
			t.Errorf("%s has %d links, and at most %d are allowed; list the page in its section's index", index, links, maxIndexLinks)
		}
	}
}

// linkedPaths returns the targets of the links in a part of a page, relative to the repository.
func linkedPaths(part, page string) (paths []string) {
	for _, match := range linkPattern.FindAllStringSubmatch(part, -1) {
		file, _, _ := strings.Cut(match[1], "#")
		paths = append(paths, path.Join(path.Dir(page), file))
	}
	return paths
}

func isIndex(page string) bool { return strings.HasPrefix(path.Base(page), "README.") }

// menuPages returns the pages that tools/site/manual.mjs puts into the site's menu. For each section
// of the main index, these are the pages that its own index lists, or else those that it links to.
func menuPages(t *testing.T, mainIndex string) (pages []string) {
	t.Helper()
	for _, section := range strings.Split(readText(t, mainIndex), "\n## ")[1:] {
		linked := linkedPaths(section, mainIndex)
		if i := slices.IndexFunc(linked, isIndex); i >= 0 {
			items := listItem.FindAllString(readText(t, linked[i]), -1)
			linked = linkedPaths(strings.Join(items, "\n"), linked[i])
		}
		pages = append(pages, linked...)
	}
	return pages
}

// The Chinese indexes must list a page's Chinese version if one exists.
func TestIndexesListAllPages(t *testing.T) {
	for _, index := range mainIndexes {
		listed := menuPages(t, index)
		for _, page := range manualPages(t) {
			if isIndex(page) || strings.HasSuffix(page, chineseSuffix) || strings.Contains(page, "/commands/") {
				continue
			}
			if strings.HasSuffix(index, chineseSuffix) && exists(chinesePath(page)) {
				page = chinesePath(page)
			}
			if !slices.Contains(listed, page) {
				t.Errorf("no section of %s lists %s: add the page to the index for its readers", index, page)
			}
		}
	}
}
