package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// inlineCommand matches a command in the prose or tables of a documentation page. Other tests cover
// code blocks.
var inlineCommand = regexp.MustCompile("`risknet ([^`\n]+)`")

func TestCommandsMentionedInDocsExist(t *testing.T) {
	var pages []string
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md"} {
		matches, err := filepath.Glob("../../" + pattern)
		if err != nil {
			t.Fatal(err)
		}
		pages = append(pages, matches...)
	}
	count := 0
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range inlineCommand.FindAllStringSubmatch(string(text), -1) {
			count++
			if problem := findUnknownWord(strings.Fields(match[1])); problem != "" {
				t.Errorf("%s mentions `risknet %s`: %s", page, match[1], problem)
			}
		}
	}
	if count < 100 {
		t.Errorf("only %d commands were found in %d pages; the pattern is broken", count, len(pages))
	}
}

// findUnknownWord describes the first unknown command, verb or flag in a command line. It returns
// "" if there is none.
func findUnknownWord(words []string) string {
	cmd, rest, err := newRootCommand().Find(words)
	if err != nil {
		return err.Error()
	}
	cmd.InitDefaultHelpFlag()
	if cmd.HasSubCommands() && len(rest) > 0 && !strings.HasPrefix(rest[0], "-") {
		return "there is no verb " + rest[0]
	}
	index := slices.IndexFunc(words, func(word string) bool {
		name, _, _ := strings.Cut(strings.TrimPrefix(word, "--"), "=")
		return strings.HasPrefix(word, "--") && cmd.Flag(name) == nil
	})
	if index >= 0 {
		return "there is no flag " + words[index]
	}
	return ""
}
