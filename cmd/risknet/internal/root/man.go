package root

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
)

// newManCommand returns a hidden command that generates man pages for packagers.
func newManCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "man DIR",
		Short:   "Write a man page for each command into a directory",
		Example: "  risknet man /usr/local/share/man/man1",
		Args:    cobra.ExactArgs(1),
		Hidden:  true,
		RunE: func(cmd *cobra.Command, args []string) error {
			root := cmd.Root()
			root.DisableAutoGenTag = true
			addSubcommandIndex(root)
			return doc.GenManTree(root, &doc.GenManHeader{Source: "risknet", Manual: "risknet"}, args[0])
		},
	}
}

// addSubcommandIndex adds a list of subcommands to the man page of cmd and of each descendant. The
// list has the same groups as the help.
func addSubcommandIndex(cmd *cobra.Command) {
	if !cmd.HasAvailableSubCommands() {
		return
	}
	var text strings.Builder
	text.WriteString(cmp.Or(cmd.Long, cmd.Short) + "\n\n# COMMANDS\n")
	writeGroup := func(group string) {
		for _, child := range cmd.Commands() {
			if child.GroupID == group && child.IsAvailableCommand() {
				fmt.Fprintf(&text, "**%s(1)**\n: %s\n\n", strings.ReplaceAll(child.CommandPath(), " ", "-"), child.Short)
			}
		}
	}
	for _, group := range cmd.Groups() {
		fmt.Fprintf(&text, "## %s\n\n", strings.TrimSuffix(group.Title, ":"))
		writeGroup(group.ID)
	}
	if len(cmd.Groups()) > 0 {
		text.WriteString("## Additional Commands\n\n")
	}
	writeGroup("")
	cmd.Long = text.String()
	for _, child := range cmd.Commands() {
		addSubcommandIndex(child)
	}
}
