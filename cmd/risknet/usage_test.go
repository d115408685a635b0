package main

import (
	"regexp"
	"testing"

	"github.com/spf13/cobra"
)

func TestEveryCommandNamesItsMissingArgument(t *testing.T) {
	want := regexp.MustCompile(`^the argument (node:)?[A-Z][A-Z|-]* is missing; usage: risknet `)
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if err := cmd.ValidateArgs(nil); err != nil && !want.MatchString(err.Error()) {
			t.Errorf("%s: got %q, want the name of the argument", cmd.CommandPath(), err)
		}
		for _, child := range cmd.Commands() {
			visit(child)
		}
	}
	visit(newRootCommand())
}
