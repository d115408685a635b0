package main

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

var codeBlockPattern = regexp.MustCompile("(?ms)^```.*?^```$")

func TestInstalledManualHasNoDeadLinks(t *testing.T) {
	files, err := collectManual(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	installed := fstest.MapFS{}
	for name, content := range files {
		installed[name] = &fstest.MapFile{Data: content}
	}
	links := 0
	for page, content := range files {
		if path.Ext(page) != ".md" {
			continue
		}
		for _, match := range linkPattern.FindAllStringSubmatch(codeBlockPattern.ReplaceAllString(string(content), ""), -1) {
			file, _, _ := strings.Cut(match[1], "#")
			if file == "" || strings.Contains(file, ":") {
				continue
			}
			links++
			if _, err := installed.Stat(path.Join(path.Dir(page), file)); err != nil {
				t.Errorf("%s links to %s, which the packages do not have", page, file)
			}
		}
	}
	if links < 300 {
		t.Errorf("only %d links were found; the pattern is broken", links)
	}
}

// newRepository returns a repository with one file for each pattern, and with a README.
func newRepository(readme string) fstest.MapFS {
	repository := fstest.MapFS{"README.md": {Data: []byte(readme)}, "LICENSE": {}, "ask/client.go": {}}
	for _, pattern := range usrSharePatterns {
		repository[strings.ReplaceAll(pattern, "*", "a")] = &fstest.MapFile{}
	}
	return repository
}

func TestManualHasLinkedFilesButNoFoldersOfSource(t *testing.T) {
	files, err := collectManual(newRepository("[licence](LICENSE#top), [`ask`](ask), [examples](examples), `a[0](b)`"))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := string(files["README.md"]), "[licence](LICENSE#top), `ask`, [examples](examples), `a[0](b)`"; got != want {
		t.Errorf("got the page %q, want %q", got, want)
	}
	if _, hasLicence := files["LICENSE"]; !hasLicence {
		t.Error("the linked file is missing")
	}
}

func TestDeadLinkStopsARelease(t *testing.T) {
	_, err := collectManual(newRepository("[gone](docs/gone.md)"))
	if err == nil || !strings.Contains(err.Error(), "README.md has a dead link") {
		t.Errorf("got %v, want an error that names the page", err)
	}
}
