package root

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var helpLocales = []string{"en_US.UTF-8", "zh_CN.UTF-8"}

// printedBy returns the output of `risknet ARGS`.
func printedBy(t *testing.T, args ...string) string {
	t.Helper()
	root, out := NewCommand(), &bytes.Buffer{}
	root.SetOut(out)
	root.SetArgs(append([]string{}, args...)) // with nil, cobra would read the test's arguments
	if err := root.Execute(); err != nil {
		t.Fatalf("%v: %v", args, err)
	}
	return out.String()
}

func shortHelpOf(t *testing.T, cmd *cobra.Command) string {
	t.Helper()
	return printedBy(t, append(strings.Fields(cmd.CommandPath())[1:], "-h")...)
}

// screenLines counts the lines that a terminal with 100 columns needs.
func screenLines(help string) (count int) {
	for line := range strings.Lines(help) {
		count += max(1, (text.StringWidth(strings.TrimSuffix(line, "\n"))+99)/100)
	}
	return count
}

// describesFlag reports whether a help has an entry for the flag. The entry of an alias must name it.
func describesFlag(help string, cmd *cobra.Command, name string) bool {
	flag := cmd.Flags().Lookup(name)
	if flag == nil {
		return false
	}
	entry := regexp.MustCompile(`(?m)^  (?:-\w, |    )--` + flag.Name + ` .*  \S.*(?:\n {7,}.*)*`).FindString(help)
	return strings.Contains(entry, "--"+name)
}

var (
	codePattern    = regexp.MustCompile("(?s)```.*?```|`[^`]+`")
	commandPattern = regexp.MustCompile("(?:^|[\\s`(])risknet (?:--profile \\S+ )?([a-z][^\n|`]*)")
	flagPattern    = regexp.MustCompile(`(?:^|\s)--([a-z][a-z-]*)`)
)

// A guideUse is a flag that a page of the guide uses, or "" for none, with the commands that it may belong to.
type guideUse struct {
	flag     string
	commands []*cobra.Command
}

// readGuidePage returns the uses in a page's shell blocks and inline code. A flag that the text names without
// a command belongs to one of the page's commands.
func readGuidePage(t *testing.T, root *cobra.Command, path string) (uses []guideUse) {
	t.Helper()
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var commands []*cobra.Command
	var looseFlags []string
	for _, code := range codePattern.FindAllString(strings.ReplaceAll(string(page), "\\\n", " "), -1) {
		if strings.HasPrefix(code, "```") && !strings.HasPrefix(code, "```sh") && !strings.HasPrefix(code, "```bash") {
			continue
		}
		if strings.HasPrefix(code, "`--") {
			looseFlags = append(looseFlags, flagPattern.FindStringSubmatch(code[1:])[1])
		}
		for _, match := range commandPattern.FindAllStringSubmatch(code, -1) {
			cmd, _, err := root.Find(strings.Fields(match[1]))
			if err != nil {
				t.Fatalf("%s: %s: %v", path, match[0], err)
			}
			commands = append(commands, cmd)
			uses = append(uses, guideUse{"", []*cobra.Command{cmd}})
			for _, flag := range flagPattern.FindAllStringSubmatch(match[1], -1) {
				uses = append(uses, guideUse{flag[1], []*cobra.Command{cmd}})
			}
		}
	}
	for _, flag := range looseFlags {
		uses = append(uses, guideUse{flag, commands})
	}
	return uses
}

func TestShortHelpFitsOnAScreenAndDescribesTheFlagsOfTheGuide(t *testing.T) {
	const rootLines, commandLines = 45, 55
	root := englishCommands(t)
	pages, err := filepath.Glob("../../../../docs/start/*.md")
	if err != nil {
		t.Fatal(err)
	}
	uses := []guideUse{{"profile", []*cobra.Command{root}}}
	for _, page := range pages {
		uses = append(uses, readGuidePage(t, root, page)...)
	}
	for _, flag := range []string{"only-here", "strict", "institutions"} {
		if !slices.ContainsFunc(uses, func(use guideUse) bool { return use.flag == flag }) {
			t.Errorf("--%s was not found in the guide", flag)
		}
	}
	for _, locale := range helpLocales {
		t.Setenv("LC_ALL", locale)
		helps := map[*cobra.Command]string{root: shortHelpOf(t, root)}
		for _, use := range uses {
			if cmd := use.commands[0]; helps[cmd] == "" {
				helps[cmd] = shortHelpOf(t, cmd)
			}
			isDescribed := func(cmd *cobra.Command) bool { return describesFlag(helps[cmd], cmd, use.flag) }
			if use.flag != "" && !slices.ContainsFunc(use.commands, isDescribed) {
				t.Errorf("%s: %s -h does not describe --%s; add it to commonFlags", locale, use.commands[0].CommandPath(), use.flag)
			}
		}
		for cmd, help := range helps {
			limit := commandLines
			if cmd == root {
				limit = rootLines
			}
			t.Logf("%s: %s -h has %d lines", locale, cmd.CommandPath(), screenLines(help))
			if screenLines(help) > limit {
				t.Errorf("%s: %s -h has more than %d lines:\n%s", locale, cmd.CommandPath(), limit, help)
			}
		}
	}
}

func TestShortHelpNamesEveryCommandAndFlag(t *testing.T) {
	root := englishCommands(t)
	for _, cmd := range append(visibleCommands(root), root) {
		help := shortHelpOf(t, cmd)
		words := strings.Fields(strings.ReplaceAll(help, ",", " "))
		names := slices.Concat(flagNames(cmd.LocalFlags()), flagNames(cmd.InheritedFlags()))
		for _, child := range cmd.Commands() {
			if !child.Hidden {
				names = append(names, child.Name())
			}
		}
		for _, name := range names {
			if !slices.Contains(words, name) {
				t.Errorf("%s -h does not name %s", cmd.CommandPath(), name)
			}
		}
		if !strings.Contains(help, cmd.CommandPath()+" --help") {
			t.Errorf("%s -h does not point to --help", cmd.CommandPath())
		}
		if summary, _, _ := strings.Cut(help, "\n\n"); strings.HasSuffix(summary, ":") {
			t.Errorf("%s -h introduces a list that it omits:\n%s", cmd.CommandPath(), summary)
		}
	}
}

func TestOnlyTheShortFlagAndTheBareProgramShortenTheHelp(t *testing.T) {
	cmd, _, err := englishCommands(t).Find([]string{"list", "import"})
	if err != nil {
		t.Fatal(err)
	}
	for _, locale := range helpLocales {
		t.Setenv("LC_ALL", locale)
		if short := printedBy(t, "-h"); printedBy(t) != short || printedBy(t, "--help") == short {
			t.Errorf("%s: want the short help from risknet alone, and the full help from --help", locale)
		}
		if printedBy(t, "help") != printedBy(t, "--help") {
			t.Errorf("%s: risknet help differs from risknet --help", locale)
		}
		for _, args := range []string{"list import --help", "list import --help=true", "list import -h --help", "help list import"} {
			help := printedBy(t, strings.Fields(args)...)
			cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
				if !flag.Hidden && !describesFlag(help, cmd, flag.Name) {
					t.Errorf("%s: risknet %s does not describe --%s", locale, args, flag.Name)
				}
			})
		}
	}
}
