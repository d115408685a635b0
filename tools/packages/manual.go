package main

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// usrSharePatterns match the files to install under /usr/share/risknet, beside those that a page
// links to. The files keep their repository paths, so that the links between them keep working.
var usrSharePatterns = []string{
	"*.md", "docs/*.md", "docs/*/*.md",
	"monitoring/alerts.yml", "monitoring/export.yml", "monitoring/dashboard.json", "monitoring/prometheus.yml",
	"chart/*.yaml", "chart/*.json", "chart/templates/*",
	"api/risknet/v1/*.proto", "api/v1/openapi.json",
	"examples/curl/check.sh", "examples/go/main.go", "examples/java/Check.java", "examples/node/*.mjs", "examples/python/*.py",
}

// codeOrLinkPattern matches a relative link with its label and its file. It also matches code, so
// that nothing in code is taken for a link.
var codeOrLinkPattern = regexp.MustCompile("(?ms)^```.*?^```$|`[^`\n]+`|" + `\[([^][]*)\]\(([^):#\s]+)(?:#[^)]*)?\)`)

// collectManual returns the contents of the files for /usr/share/risknet, by their paths in the
// repository. No page in it has a dead link.
func collectManual(repository fs.FS) (map[string][]byte, error) {
	var queue []string
	for _, pattern := range usrSharePatterns {
		names, err := fs.Glob(repository, pattern)
		if err != nil {
			return nil, err
		}
		if len(names) == 0 {
			return nil, fmt.Errorf("no files to install match %s", pattern)
		}
		queue = append(queue, names...)
	}
	files := map[string][]byte{}
	for i := 0; i < len(queue); i++ {
		name := queue[i]
		if _, isCollected := files[name]; isCollected {
			continue
		}
		content, err := fs.ReadFile(repository, name)
		if err != nil {
			return nil, err
		}
		files[name] = content
		linked, err := linkedFiles(repository, name, content)
		if err != nil {
			return nil, err
		}
		queue = append(queue, linked...)
	}
	unlinkMissingFolders(files)
	return files, nil
}

// linkedFiles returns the files that a page links to, without folders.
func linkedFiles(repository fs.FS, page string, content []byte) (names []string, err error) {
	if path.Ext(page) != ".md" {
		return nil, nil
	}
	for _, match := range codeOrLinkPattern.FindAllStringSubmatch(string(content), -1) {
		if match[2] == "" {
			continue
		}
		target := path.Join(path.Dir(page), match[2])
		info, err := fs.Stat(repository, target)
		if err != nil {
			return nil, fmt.Errorf("%s has a dead link: %w", page, err)
		}
		if !info.IsDir() {
			names = append(names, target)
		}
	}
	return names, nil
}

// unlinkMissingFolders turns each link to a folder of source code into its label, because the
// packages do not have the source.
func unlinkMissingFolders(files map[string][]byte) {
	names := slices.Collect(maps.Keys(files))
	for page, content := range files {
		if path.Ext(page) != ".md" {
			continue
		}
		files[page] = codeOrLinkPattern.ReplaceAllFunc(content, func(text []byte) []byte {
			match := codeOrLinkPattern.FindSubmatch(text)
			if len(match[2]) == 0 {
				return text
			}
			target := path.Join(path.Dir(page), string(match[2]))
			if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name+"/", target+"/") }) {
				return text
			}
			return match[1]
		})
	}
}
