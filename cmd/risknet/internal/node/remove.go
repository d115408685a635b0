package node

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

type removedJSON struct {
	Name string `json:"name"`
	Size uint64 `json:"size"`
}

func newClusterRemoveCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "remove --node NAME",
		Short: "Permanently remove a node from the network",
		Long: `Permanently removes a node from the network. The other nodes then refuse its connections, send it
no more data, and no longer count its vote. The data on the node's disk is not deleted. Only the
hub can remove a node, and one of its keys is enough to sign.

Before you remove a voting node, add another voting node, so that the network keeps a working
majority. To replace a node instead of removing it, use "risknet node invite --replace".

JSON: {"name","size"}.`,
		Example: "  risknet --profile hub.yaml cluster remove --node n4",
		Args:    cobra.NoArgs,
	}
	name := cmd.Flags().String("node", "", "the node's `name` (required)")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	_ = cmd.MarkFlagRequired("node")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			id, err := findNodeID(cmd, c, *name)
			if err != nil {
				return err
			}
			err = cli.Confirm(cmd, *yes,
				"Node %s will no longer receive data, and its vote will no longer count. Remove it?", *name)
			if err != nil {
				return err
			}
			receipt, err := signer.Do(cmd.Context(), &risk.RemoveNode{Node: id}, nil, nil)
			if err != nil {
				return err
			}
			out := removedJSON{*name, receipt.Leaf + 1}
			return cli.Emit(cmd, out, func(w io.Writer) { cli.Printf(w, "%s was removed\n", out.Name) })
		})
	}
	return cmd
}

// findNodeID finds a node's id by its name.
func findNodeID(cmd *cobra.Command, c *client.Client, name string) (risk.ID, error) {
	network, err := c.Network(cmd.Context())
	if err != nil {
		return risk.ID{}, err
	}
	for _, n := range network.Nodes {
		if n.Name == name {
			return risk.ParseID(n.Id)
		}
	}
	return risk.ID{}, problem.Errorf("node: the network has no node %q; see cluster status", name)
}
