package root

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestEveryCommandNamesItsMissingArgument(t *testing.T) {
	want := regexp.MustCompile(`^the argument (node:)?[A-Z][A-Z|-]* is required; usage: risknet `)
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if err := cmd.ValidateArgs(nil); err != nil && !want.MatchString(err.Error()) {
			t.Errorf("%s: got %q, want the name of the argument", cmd.CommandPath(), err)
		}
		for _, child := range cmd.Commands() {
			visit(child)
		}
	}
	visit(NewCommand())
}

// Code lists contain numbers such as 08, and ISO 8583 amounts are padded with zeros.
func TestNumberFlagsIgnoreLeadingZeros(t *testing.T) {
	flagCount := 0
	var testFlags func(*cobra.Command)
	testFlags = func(cmd *cobra.Command) {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if typeName := f.Value.Type(); !strings.HasPrefix(typeName, "int") && !strings.HasPrefix(typeName, "uint") {
				return
			}
			flagCount++
			for text, want := range map[string]string{"08": "8", "012": "12", "000000050000": "50000", "000": "0", "7": "7"} {
				if err := f.Value.Set(text); err != nil || f.Value.String() != want {
					t.Errorf("%s --%s %s: got %s (%v), want %s", cmd.CommandPath(), f.Name, text, f.Value, err, want)
				}
			}
		})
		for _, child := range cmd.Commands() {
			testFlags(child)
		}
	}
	testFlags(NewCommand())
	if flagCount == 0 {
		t.Error("found no integer flags")
	}
}
