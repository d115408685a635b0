package repotest

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// menuPages returns the pages that tools/site/manual.mjs puts into the site's menu: those that the
// sections of an index link to.
func menuPages(t *testing.T, index string) (pages []string) {
	t.Helper()
	_, sections, _ := strings.Cut(readText(t, index), "\n## ")
	for _, match := range linkPattern.FindAllStringSubmatch(sections, -1) {
		file, _, _ := strings.Cut(match[1], "#")
		pages = append(pages, path.Join(path.Dir(index), file))
	}
	return pages
}

func isIndex(page string) bool { return strings.HasPrefix(path.Base(page), "README.") }

// The Chinese index must list a page's Chinese version if one exists.
func TestIndexesListAllPages(t *testing.T) {
	for _, index := range []string{"docs/README.md", "docs/README.zh-CN.md"} {
		listed := menuPages(t, index)
		for _, page := range manualPages(t) {
			if isIndex(page) || strings.HasSuffix(page, chineseSuffix) || strings.Contains(page, "/commands/") {
				continue
			}
			if strings.HasSuffix(index, chineseSuffix) && exists(chinesePath(page)) {
				page = chinesePath(page)
			}
			if !slices.Contains(listed, page) {
				t.Errorf("no section of %s lists %s: add the page to the section for its readers", index, page)
			}
		}
	}
}
