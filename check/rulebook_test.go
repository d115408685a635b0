package check

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/rules"
)

func TestEachRuleOfTheBookPassesAMatchAndANearMiss(t *testing.T) {
	paths, err := filepath.Glob("../examples/rules/book/*_test.yaml")
	if err != nil || len(paths) < 52 {
		t.Fatalf("got %d rules and error %v", len(paths), err)
	}
	var book []byte
	for _, testPath := range paths {
		source, tests := readExample(t, strings.Replace(testPath, "_test", "", 1)), readExample(t, testPath)
		program, err := rules.CompileOwn(source)
		if err != nil {
			t.Fatal(rules.InFile(err, testPath))
		}
		for _, warning := range slices.Concat(program.Warnings(), program.NoticeWarnings()) {
			t.Error(warning)
		}
		results, err := rules.RunTests(t.Context(), program, tests, CountStory)
		if err != nil {
			t.Fatal(rules.InFile(err, testPath))
		}
		matches := 0
		for _, result := range results {
			if matches += len(result.Got.Shadow); result.Diff != "" {
				t.Errorf("%s:%d: %s", testPath, result.Line, result.Diff)
			}
		}
		if matches == 0 || matches == len(results) {
			t.Errorf("%s: %d of %d tests match", testPath, matches, len(results))
		}
		if len(program.Set().Facts) == 0 {
			merged, err := rules.MergeOwn(book, source)
			if err != nil {
				t.Fatalf("%s: %v", testPath, err)
			}
			book = merged.Source
		}
	}
}

func readExample(t *testing.T, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return text
}
