package root

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/testnet"
)

func TestEachVerbHasItsRoles(t *testing.T) {
	for _, group := range commandMap() {
		for _, command := range group.commands {
			cmd, verbCount := command.newCommand(), 0
			for _, verb := range cmd.Commands() {
				if command.rolesForVerb(verb.Name()) == "" {
					t.Errorf("commandMap does not say which roles use %s", verb.CommandPath())
				}
			}
			for _, spaceSeparatedVerbs := range command.verbsByRoles {
				verbCount += len(strings.Fields(spaceSeparatedVerbs))
			}
			if verbCount != len(cmd.Commands()) {
				t.Errorf("commandMap names %d verbs of %s, which has %d", verbCount, cmd.Name(), len(cmd.Commands()))
			}
		}
	}
}

// runHelp returns the output of `risknet ARGS --help --profile PROFILE`.
func runHelp(t *testing.T, profile string, args ...string) string {
	t.Helper()
	root, out := NewCommand(), &bytes.Buffer{}
	root.SetOut(out)
	root.SetArgs(append(args, "--help", "--profile", profile))
	if err := root.Execute(); err != nil {
		t.Fatalf("%v: %v", args, err)
	}
	return out.String()
}

// hasLinesInOrder reports whether text contains lines that start with the given prefixes, in order.
func hasLinesInOrder(text string, prefixes ...string) bool {
	for _, prefix := range prefixes {
		_, rest, found := strings.Cut("\n"+text, "\n"+prefix)
		if !found {
			return false
		}
		text = rest
	}
	return true
}

// firstCommands returns the names in the group that follows the examples of a help text.
func firstCommands(help string) string {
	_, rest, _ := strings.Cut(help, "Examples:")
	group := strings.Split(rest, "\n\n")[1]
	var names []string
	for _, line := range strings.Split(group, "\n")[1:] {
		names = append(names, strings.Fields(line)[0])
	}
	return strings.Join(names, " ")
}

// This test starts no node, because the help works without one.
func TestHelpIsOrderedByRole(t *testing.T) {
	plan, err := testnet.NewPlan(testnet.Options{Dir: t.TempDir(), Nodes: 2, Now: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	brokenProfile := filepath.Join(t.TempDir(), "broken.yaml")
	if err := os.WriteFile(brokenProfile, []byte("endpoint: ["), 0o600); err != nil {
		t.Fatal(err)
	}
	defaultHelp := runHelp(t, "")
	for _, test := range []struct {
		profile string
		groups  []string
	}{
		{"", []string{"Payments:", "Lists and complaints:", "Other institutions:", "Run the network:", "Verify:", "Keys and tools:", "Tests and benchmarks:"}},
		{brokenProfile, []string{"Payments:"}},
		{filepath.Join(t.TempDir(), "none.yaml"), []string{"Payments:"}},
		{plan.Profiles["member-1"], []string{"Payments:", "Lists and complaints:"}},
		{plan.Profiles["hub"], []string{"Run the network:", "Lists and complaints:", "Payments:"}},
		{plan.Profiles["auditor"], []string{"Verify:", "Payments:"}},
	} {
		got := runHelp(t, test.profile)
		if !hasLinesInOrder(got, test.groups...) {
			t.Errorf("profile %s: the help should have %q in this order:\n%s", test.profile, test.groups, got)
		}
		if first := firstCommands(got); first != "demo replay network node status check list rules decision console" {
			t.Errorf("profile %s: the help starts with %q, want the ten commands for a newcomer", test.profile, first)
		}
		if lines := slices.Sorted(strings.Lines(got)); !slices.Equal(lines, slices.Sorted(strings.Lines(defaultHelp))) {
			t.Errorf("profile %s: the help differs from the default help in more than order:\n%s", test.profile, got)
		}
	}
	if got := runHelp(t, plan.Profiles["member-1"], "complaint"); !hasLinesInOrder(got, "Available Commands:", "  open", "  list", "For other roles:", "  take", "  decide") {
		t.Errorf("complaint help for a member: want take and decide under other roles, got:\n%s", got)
	}
	if got := runHelp(t, plan.Profiles["hub"], "complaint"); strings.Contains(got, "For other roles:") {
		t.Errorf("complaint help for the hub: want no section for other roles, got:\n%s", got)
	}
	if got := runHelp(t, plan.Profiles["auditor"], "hold"); strings.Contains(got, "Available Commands:") || !hasLinesInOrder(got, "For other roles:", "  ask") {
		t.Errorf("hold help for the auditor: want only the section for other roles, got:\n%s", got)
	}
}

func TestEveryVerbHasHelpAndAnExample(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if cmd.Short == "" || cmd.Example == "" && !cmd.HasSubCommands() {
			t.Errorf("%s: short %q, example %q", cmd.CommandPath(), cmd.Short, cmd.Example)
		}
		for _, child := range cmd.Commands() {
			visit(child)
		}
	}
	visit(NewCommand())
}
