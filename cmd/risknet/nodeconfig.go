package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/node"
)

func newNodeConfigCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "config --example", Short: "Print an example configuration file that explains every setting",
		Long: `Print an example configuration file that explains every setting and shows its default. Settings
without a default have placeholder values, which you must replace. For a new node, "risknet node join"
writes a configuration file with the real values.`,
		Example: "  risknet node config --example > node.yaml", Args: cobra.NoArgs}
	example := cmd.Flags().Bool("example", false, "print the example configuration file (required)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if !*example {
			return cli.Usagef("example: is missing; run risknet node config --example")
		}
		cli.Note(cmd, "the values for name, id, network, addresses and files are placeholders: replace them with your own")
		out := struct {
			YAML string `json:"yaml"`
		}{node.ExampleConfig}
		return cli.Emit(cmd, out, func(w io.Writer) { fmt.Fprint(w, out.YAML) })
	}
	return cmd
}
