package node

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

type protocolJSON struct {
	Protocol uint32 `json:"protocol"`
	Size     uint64 `json:"size"`
}

func newClusterProtocolCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "protocol [--raise N]",
		Short: "Show or raise the network's protocol version",
		Long: `Shows the protocol version that all nodes of the network use. With --raise, the hub moves the
network to a newer version, through all versions in between. The required number of the hub's keys
(usually two) must sign. The version can never be lowered again. If the command is interrupted, run
it again.

Below protocol 12, a network answers checks, but risknet signs only the raise and repairs of keys,
nodes, certificates and time.

Before you raise the version, upgrade risknet on every node. A node whose program does not support
the new version stops, and continues only after you upgrade it. The command therefore asks every
node first, and refuses if a node does not support the new version or is down.

Raising the version also marks the network's data, so that old releases of risknet refuse to open
it. Below protocol 8, the mark stops only the releases that support nothing newer than protocol 2.
From protocol 8 on, it stops all releases that support nothing newer than protocol 7. Early
releases raised the version without adding the mark. To add a missing mark, pass the current version
to --raise. See docs/operate/upgrade.md.`,
		Example: "  risknet cluster protocol\n  risknet --profile hub.yaml cluster protocol --raise 12 --yes",
		Args:    cobra.NoArgs,
	}
	raise := cmd.Flags().Uint32("raise", 0, "raise the protocol to this version, through all versions in between")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	anyway := cmd.Flags().Bool("anyway", false, "raise the version even if some nodes do not support it or are down")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *raise == 0 {
			return showProtocol(cmd)
		}
		err := cli.Confirm(cmd, *yes, "Upgrade the network to protocol %d? Nodes that do not support this version will stop. This cannot be undone.", *raise)
		if err != nil {
			return err
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			network, err := c.Network(cmd.Context())
			if err == nil && !*anyway && network.Protocol < *raise {
				err = explain.VerifyNodesSupportProtocol(cmd.Context(), c, *raise)
			}
			if err != nil {
				return err
			}
			receipt, err := client.RaiseProtocol(cmd.Context(), c, signer, *raise)
			if err != nil {
				return err
			}
			out := protocolJSON{*raise, receipt.Leaf + 1}
			return cli.Emit(cmd, out, func(w io.Writer) { cli.Printf(w, "protocol %d is in force\n", out.Protocol) })
		})
	}
	return cmd
}

func showProtocol(cmd *cobra.Command) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		network, err := c.Network(cmd.Context())
		if err != nil {
			return err
		}
		out := protocolJSON{network.Protocol, network.Head.GetSize()}
		return cli.Emit(cmd, out, func(w io.Writer) {
			cli.Printf(w, "protocol %d is in force; this program supports versions up to %d\n",
				out.Protocol, risk.ProtocolVersion)
		})
	})
}
