package root

import (
	"slices"
	"strings"
	"testing"
)

func TestGuessesNameCommandsThatExist(t *testing.T) {
	root := NewCommand()
	for guess, commands := range commandsByGuess {
		for command := range strings.SplitSeq(commands, ", ") {
			cmd, _, err := root.Find(strings.Fields(command))
			if err != nil || pathBelowRoot(cmd) != command {
				t.Errorf("the guess %q names %q, which is not a command", guess, command)
			}
		}
	}
}

func TestOnlyTheAgreedAliasesExist(t *testing.T) {
	root := NewCommand()
	var aliases []string
	for _, path := range commandPaths(root) {
		cmd, _, err := root.Find(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, alias := range cmd.Aliases {
			aliases = append(aliases, pathBelowRoot(cmd)+"="+alias)
		}
	}
	want := []string{"replay=backtest", "list get=show", "list lift=remove", "rules history=list", "inbox tail=list", "override put=add"}
	if !slices.Equal(aliases, want) {
		t.Errorf("got %q, want %q; an alias must be kept for ever, so prefer an entry in commandsByGuess", aliases, want)
	}
}
