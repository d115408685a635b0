package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/node"
)

func newNodeConfigCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "config --example", Short: "Print an example of a configuration file, with an explanation of every key",
		Long: `Prints a configuration file with every key, what it does and its default. The values that
have no default are placeholders; risknet node join writes a file with the right ones.`,
		Example: "  risknet node config --example > node.yaml", Args: cobra.NoArgs}
	example := cmd.Flags().Bool("example", false, "print the example")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if !*example {
			return usagef("example: is missing; write risknet node config --example")
		}
		note(cmd, "name, id, network, addresses and files are placeholders: replace them with your own")
		out := struct {
			YAML string `json:"yaml"`
		}{node.ExampleConfig}
		return emit(cmd, out, func(w io.Writer) { fmt.Fprint(w, out.YAML) })
	}
	return cmd
}
