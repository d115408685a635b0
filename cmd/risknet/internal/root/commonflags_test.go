package root

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestCommandWithManyFlagsShowsFiveToTenFirst(t *testing.T) {
	root := NewCommand()
	withCommonFlags := 0
	for _, path := range commandPaths(root) {
		cmd, _, err := root.Find(path)
		if err != nil {
			t.Fatal(err)
		}
		var visible []string
		cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
			if !flag.Hidden {
				visible = append(visible, flag.Name)
			}
		})
		if len(visible) <= 10 {
			continue
		}
		withCommonFlags++
		names := strings.Fields(commonFlags[pathBelowRoot(cmd)])
		if len(names) < 5 || len(names) > 10 {
			t.Errorf("%s has %d flags, and commonFlags names %d of them", cmd.CommandPath(), len(visible), len(names))
		}
		for _, name := range names {
			if !slices.Contains(visible, name) {
				t.Errorf("%s has no flag --%s", cmd.CommandPath(), name)
			}
		}
	}
	if withCommonFlags != len(commonFlags) {
		t.Errorf("commonFlags has %d entries, but %d commands need one", len(commonFlags), withCommonFlags)
	}
}
