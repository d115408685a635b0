package root

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/internal/i18n"
)

// commandPaths returns the arguments that select cmd and each command below it.
func commandPaths(cmd *cobra.Command) [][]string {
	paths := [][]string{strings.Fields(cmd.CommandPath())[1:]}
	for _, child := range cmd.Commands() {
		paths = append(paths, commandPaths(child)...)
	}
	return paths
}

// showHelp returns the help of a command, with its texts replaced by translate. Each call builds all
// commands anew, because the translation changes them.
func showHelp(t *testing.T, path []string, translate func(string) string) string {
	t.Helper()
	root, out := newRootWithDefaults(), &bytes.Buffer{}
	cmd, _, err := root.Find(path)
	if err != nil {
		t.Fatal(err)
	}
	cmd.SetOut(out)
	cmd.InitDefaultHelpFlag()
	if cmd != root {
		groupVerbs(cmd, "auditor")
	}
	if translate != nil {
		translateHelp(cmd, translate)
	}
	if err := cmd.Usage(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func newRootWithDefaults() *cobra.Command {
	root := NewCommand()
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root
}

// helpWords are what a translation must repeat: flags, paths, variables, and the arguments of a format.
var helpWords = regexp.MustCompile(`--[a-z][a-z0-9-]*[a-z0-9]|docs/[a-z/-]+|RISKNET_[A-Z_]+|\{\{.*?\}\}`)

func sortedHelpWords(text string) []string {
	return slices.Compact(slices.Sorted(slices.Values(helpWords.FindAllString(text, -1))))
}

func TestCatalogueHasExactlyTheTextsOfTheHelp(t *testing.T) {
	t.Setenv("LC_ALL", "C")
	entries, err := i18n.Entries()
	if err != nil {
		t.Fatal(err)
	}
	entries = slices.DeleteFunc(entries, func(e i18n.Entry) bool { return e.Context != helpContext })
	isTranslated, isUsed, missing := map[string]bool{}, map[string]bool{}, &bytes.Buffer{}
	for _, entry := range entries {
		isTranslated[entry.English] = entry.Chinese != ""
	}
	for _, path := range commandPaths(newRootWithDefaults()) {
		record := func(english string) string {
			if !isTranslated[english] && !isUsed[english] {
				fmt.Fprintf(missing, "\n#. risknet %s\nmsgctxt %q\nmsgid %q\nmsgstr \"\"\n", strings.Join(path, " "), helpContext, english)
			}
			isUsed[english] = true
			return english
		}
		if len(path) == 0 {
			root := NewCommand()
			root.SetOut(io.Discard)
			printShortHelp(root, record)
		}
		unchanged := showHelp(t, path, record)
		english := regexp.MustCompile(`help for \S+`).ReplaceAllString(showHelp(t, path, nil), "show this help")
		if unchanged != english {
			t.Errorf("%v: the translation changes more than the texts:\n%s\nwant:\n%s", path, unchanged, english)
		}
	}
	if missing.Len() > 0 {
		t.Errorf("translate these texts, and add them to a file in internal/i18n/zh_CN:\n%s", missing)
	}
	for _, entry := range entries {
		if !isUsed[entry.English] {
			t.Errorf("%s: no help has this text any more; remove it", entry.Place)
		}
		if got, want := sortedHelpWords(entry.Chinese), sortedHelpWords(entry.English); !slices.Equal(got, want) {
			t.Errorf("%s: the translation names %q, but the English names %q", entry.Place, got, want)
		}
	}
}

func TestHelpFollowsTheLocale(t *testing.T) {
	for locale, want := range map[string][]string{
		"zh_CN.UTF-8": {"用法：", "--expires duration", "（默认：2160h0m0s）", "risknet protect add "},
		"en_US.UTF-8": {"Usage:", "--expires duration", "(default 2160h0m0s)"},
	} {
		t.Setenv("LC_ALL", locale)
		root, out := NewCommand(), &bytes.Buffer{}
		root.SetArgs([]string{"protect", "add", "--help"})
		root.SetOut(out)
		if err := root.Execute(); err != nil {
			t.Fatal(err)
		}
		for _, text := range want {
			if !strings.Contains(out.String(), text) {
				t.Errorf("%s: the help lacks %q:\n%s", locale, text, out)
			}
		}
	}
}
