package node

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/node/base/config"
)

func newNodeConfigCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "config (--example | --validate FILE)",
		Short: "Print an example configuration file, or validate yours",
		Long: `Print an example configuration file that explains every setting and shows its default. Settings
without a default have placeholder values, which you must replace. For a new node, "risknet node join"
writes a configuration file with the real values.

Before a restart, use --validate. It reads the settings and environment variables as a node does,
and changes nothing. It does not open the data, the certificates or the ports.`,
		Example: "  risknet node config --example > node.yaml\n  risknet node config --validate /etc/risknet/node.yaml",
		Args:    cobra.NoArgs,
	}
	example := cmd.Flags().Bool("example", false, "print the example configuration file")
	file := cmd.Flags().String("validate", "", "validate this configuration `file`")
	cmd.MarkFlagsMutuallyExclusive("example", "validate")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case !*example && *file == "":
			return cli.Usagef("example: a flag is required; run risknet node config --example, or risknet node config --validate FILE")
		case *example:
			return printExampleConfig(cmd)
		}
		return validateConfig(cmd, *file)
	}
	return cmd
}

func printExampleConfig(cmd *cobra.Command) error {
	cli.Note(cmd, "the values for name, id, network, addresses and files are placeholders: replace them with your own")
	out := struct {
		YAML string `json:"yaml"`
	}{config.Example}
	return cli.Emit(cmd, out, func(w io.Writer) { fmt.Fprint(w, out.YAML) })
}

func validateConfig(cmd *cobra.Command, path string) error {
	cfg, err := config.Read(path)
	if err != nil {
		return err
	}
	out := struct {
		Node string `json:"node"`
	}{cfg.Name}
	return cli.Emit(cmd, out, func(w io.Writer) { cli.Printf(w, "the settings in %s are valid\n", cfg.Name) })
}
