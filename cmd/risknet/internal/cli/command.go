package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// NewCommandGroup returns a command that only has subcommands. This package calls such a command a noun, and its subcommands
// verbs, as in "risknet list import".
func NewCommandGroup(name, short string, verbs ...*cobra.Command) *cobra.Command {
	var names []string
	for _, verb := range verbs {
		names = append(names, verb.Name())
	}
	choices := i18n.Pair(strings.Join(names, ", "), strings.Join(names, "、"))
	noun := &cobra.Command{
		Use:     name + " " + strings.Join(names, "|"),
		Short:   short,
		Example: verbs[0].Example,
		Args:    cobra.ArbitraryArgs,

		Annotations:       map[string]string{groupAnnotation: ""},
		ValidArgsFunction: CompleteInHelpOrder,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return Usagef("%[1]s: %[2]q is not a subcommand; use %[3]s", name, args[0], choices)
			}
			return Usagef("%[1]s: a subcommand is required; use %[2]s", name, choices)
		},
	}
	noun.AddCommand(verbs...)
	return noun
}

// groupAnnotation marks the commands that NewCommandGroup returns.
const groupAnnotation = "group"

// IsCommandGroup reports whether a command only has subcommands.
func IsCommandGroup(cmd *cobra.Command) bool {
	_, isGroup := cmd.Annotations[groupAnnotation]
	return isGroup
}

// Usagef returns an error in the command line. It makes the program exit with status 2.
func Usagef(format string, args ...any) error { return problem.Usage.Errorf(format, args...) }

// RequireProtocol returns an error if the network's protocol is older than minProtocol. The error
// includes alternative, a format of the catalogue that offers another way.
func RequireProtocol(cmd *cobra.Command, c *client.Client, minProtocol uint32, alternative string, args ...any) error {
	network, err := c.Network(cmd.Context())
	if err != nil || network.Protocol >= minProtocol {
		return err
	}
	return problem.Errorf("protocol: this needs protocol %d, but the network uses protocol %d; %s, or upgrade the protocol (risknet cluster protocol)",
		minProtocol, network.Protocol, i18n.Textf(alternative, args...))
}

func RequireFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		_ = cmd.MarkFlagRequired(name)
	}
}

// MissingFlagsError returns an error that lists the missing required flags, if any. It replaces
// cobra's message.
func MissingFlagsError(cmd *cobra.Command) error {
	var missing []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		required := f.Annotations[cobra.BashCompOneRequiredFlag]
		if len(required) > 0 && required[0] == "true" && !f.Changed {
			missing = append(missing, f.Name)
		}
	})
	switch len(missing) {
	case 0:
		return nil
	case 1:
		return Usagef("%[1]s: required; add --%[1]s", missing[0], cmd.CommandPath())
	}
	return Usagef("%[1]s: required; add --%[2]s",
		strings.Join(missing, ", "),
		i18n.Pair(strings.Join(missing, " and --"), strings.Join(missing, " 和 --")), cmd.CommandPath())
}

// CompleteInHelpOrder makes shells list completions in the order of the help, and not by name.
func CompleteInHelpOrder(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	return nil, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
}
