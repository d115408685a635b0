package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

type protocolJSON struct {
	Protocol uint32 `json:"protocol"`
	Size     uint64 `json:"size"`
}

func newClusterProtocolCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "protocol [--raise N]", Short: "See which protocol the network has in force, or raise it",
		Long: `All nodes apply the protocol that the network has in force. The hub raises it by one at a
time, with its threshold of keys. It can never be lowered again. First, every node must
run a program that knows the new protocol, because an older program stops at the command,
and goes on from there after its upgrade. So the command asks each node, and refuses a
protocol that one of them does not know.

Programs of protocol 1 and 2 also refuse data of a newer protocol, because the command
leaves a record that they do not know. If an earlier program has raised the protocol, name
the protocol in force: this only adds the record. From protocol 8 on, the data is marked,
and every older program refuses it.`,
		Example: "  risknet cluster protocol\n  risknet --profile hub.yaml cluster protocol --raise 2 --yes", Args: cobra.NoArgs}
	raise := cmd.Flags().Uint32("raise", 0, "the next protocol")
	yes := cmd.Flags().Bool("yes", false, "do not ask")
	anyway := cmd.Flags().Bool("anyway", false, "also if nodes would stop, or are down and cannot answer")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *raise == 0 {
			return showProtocol(cmd)
		}
		if err := confirm(cmd, *yes, "Raise the network to protocol %d? Nodes with an older program stop, and there is no way back.", *raise); err != nil {
			return err
		}
		return withAuthor(cmd, func(c *client.Client, signer *client.Author) error {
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
			return emit(cmd, out, func(w io.Writer) { fmt.Fprintf(w, "protocol %d is in force\n", out.Protocol) })
		})
	}
	return cmd
}

func showProtocol(cmd *cobra.Command) error {
	return withNode(cmd, func(c *client.Client) error {
		network, err := c.Network(cmd.Context())
		if err != nil {
			return err
		}
		out := protocolJSON{network.Protocol, network.Head.GetSize()}
		return emit(cmd, out, func(w io.Writer) {
			fmt.Fprintf(w, "protocol %d is in force; this program applies up to %d\n", out.Protocol, risk.ProtocolVersion)
		})
	})
}
