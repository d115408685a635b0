package root

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// wantsShortHelp reports whether the user typed -h, or risknet alone. --help and the command "help" stay
// complete, because error messages point there.
func wantsShortHelp(cmd *cobra.Command, args []string) bool {
	isLongFlag := func(arg string) bool { return arg == "--help" || strings.HasPrefix(arg, "--help=") }
	return cmd.CalledAs() != "" && !slices.ContainsFunc(args, isLongFlag) // "help COMMAND" does not call COMMAND
}

// printShortHelp describes the common commands and flags, and only names the others. The description and the
// subcommands of cmd must already be translated; see translateHelp.
func printShortHelp(cmd *cobra.Command, translate func(string) string) {
	w := cmd.OutOrStdout()
	summary, _, _ := strings.Cut(cmp.Or(cmd.Long, cmd.Short), "\n\n")
	if strings.TrimRight(summary, ":：") != summary { // the paragraph introduces a list
		summary = translate(cmd.Short)
	}
	usage := cmd.UseLine()
	if !cmd.Runnable() {
		usage = cmd.CommandPath() + " [command]"
	}
	fmt.Fprintf(w, "%s\n\n%s\n  %s\n", summary, translate("Usage:"), usage)
	if cmd.HasExample() {
		fmt.Fprintf(w, "\n%s\n%s\n", translate("Examples:"), cmd.Example)
	}
	if cmd.HasAvailableSubCommands() {
		printCommands(w, cmd, translate)
	}
	printFlags(w, cmd, translate)
	fmt.Fprintf(w, "\n"+translate(`Use "%s --help" for the full help.`)+"\n", cmd.CommandPath())
}

// printCommands describes the subcommands of the first group, or all if there are no groups.
func printCommands(w io.Writer, parent *cobra.Command, translate func(string) string) {
	ungrouped := &cobra.Group{Title: translate("Available Commands:")}
	if len(parent.Groups()) > 0 {
		ungrouped.Title = translate("Additional Commands:")
	}
	for i, group := range append(slices.Clone(parent.Groups()), ungrouped) {
		var names []string
		var described strings.Builder
		for _, cmd := range parent.Commands() {
			if cmd.GroupID == group.ID && !cmd.Hidden {
				names = append(names, cmd.Name())
				described.WriteString(helpEntry("  "+text.Pad(cmd.Name(), cmd.NamePadding()+1, ' '), cmd.Short))
			}
		}
		if i == 0 {
			fmt.Fprintf(w, "\n%s\n%s", group.Title, described.String())
			continue
		}
		if i == 1 && len(names) > 0 {
			fmt.Fprintln(w)
		}
		printNames(w, group.Title, names)
	}
}

func printFlags(w io.Writer, cmd *cobra.Command, translate func(string) string) {
	title, described := "Flags:", cmd.LocalFlags()
	var others []string
	if sections := splitFlags(cmd); sections != nil {
		title, described, others = "Common Flags:", sections.CommonFlags, flagNames(sections.OtherFlags)
	}
	fmt.Fprintf(w, "\n%s\n%s", translate(title), translateFlags(described, translate, helpEntry))
	if cmd.HasParent() {
		fmt.Fprintln(w)
		printNames(w, translate("Other Flags:"), others)
		printNames(w, translate("Global Flags:"), flagNames(cmd.InheritedFlags()))
	}
}

func flagNames(flags *pflag.FlagSet) (names []string) {
	flags.VisitAll(func(flag *pflag.Flag) {
		if !flag.Hidden {
			names = append(names, "--"+flag.Name)
		}
	})
	return names
}

// titleColumns is the width of the titles that printNames aligns.
const titleColumns = 22

func printNames(w io.Writer, title string, names []string) {
	if len(names) > 0 {
		fmt.Fprint(w, helpEntry(text.Pad(title, titleColumns, ' ')+" ", strings.Join(names, ", ")))
	}
}

// helpEntry returns a label with its description, which is wrapped in a column of its own.
func helpEntry(label, description string) string {
	indent := text.StringWidth(label)
	wrapped := wrapChinese(strings.ReplaceAll(description, "\n", " "), helpColumns-indent)
	return label + strings.ReplaceAll(wrapped, "\n", "\n"+strings.Repeat(" ", indent)) + "\n"
}
