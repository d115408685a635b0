package node

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"net"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
)

type recoverJSON struct {
	Server           string `json:"server"`
	Size             uint64 `json:"size"`
	Root             string `json:"root"`
	Index            uint64 `json:"index"` // last log index applied to the state
	Listings         uint64 `json:"listings"`
	LastTerm         uint64 `json:"last_term"` // term of the entry from which the node resumes
	LastIndex        uint64 `json:"last_index"`
	LogTerm          uint64 `json:"log_term"`
	LogIndex         uint64 `json:"log_index"`
	StateTerm        uint64 `json:"state_term"`
	NodesAsked       int    `json:"asked"`
	NodesAnswered    int    `json:"answered"`
	NodesRefused     int    `json:"refused"` // answering nodes that have no record of this node
	IsNetworkRunning bool   `json:"live"`
	IsLogDamaged     bool   `json:"log_damaged,omitempty"`

	ProvenExtraData  *missingLedgerDataJSON `json:"more,omitempty"`    // extra data on another node, with proof
	ClaimedExtraData *missingLedgerDataJSON `json:"claimed,omitempty"` // extra data claimed by another node, but confirmed by no other institution
	// MoveCommand is the command that the hub must run if the recorded addresses no longer lead to the node.
	// It may contain the placeholder HOST:PORT.
	MoveCommand string `json:"moved,omitempty"`
}

// moveCommand returns the command line that updates the node's addresses in the ledger. It returns ""
// if the node listens at the recorded addresses.
func moveCommand(name string, info *node.RecoverInfo) string {
	flags, endpoint := "", info.Record.API
	for _, at := range []struct{ flag, record, listen string }{
		{"raft", info.Record.Raft, info.Listen.Raft},
		{"api", info.Record.API, info.Listen.API},
		{"http", info.Record.HTTP, info.Listen.HTTP},
	} {
		if at.record == "" || coversAddress(at.listen, at.record) {
			continue
		}
		address := identity.AddressToRecord(at.listen, at.record)
		flags += fmt.Sprintf(" --%s %s", at.flag, address)
		if at.flag == "api" {
			endpoint = address
		}
	}
	if flags == "" {
		return ""
	}
	return fmt.Sprintf("risknet --endpoint %s node move --node %s%s", endpoint, name, flags)
}

// coversAddress reports whether listen is the recorded address, or its port on all interfaces.
func coversAddress(listen, recorded string) bool {
	host, port, _ := net.SplitHostPort(listen)
	recordedHost, recordedPort, _ := net.SplitHostPort(recorded)
	isWildcard := host == "" || net.ParseIP(host).IsUnspecified()
	return port == recordedPort && (isWildcard || identity.IsSameHost(host, recordedHost))
}

type missingLedgerDataJSON struct {
	Node        string `json:"node"`
	Institution string `json:"institution"`
	Size        uint64 `json:"size"`
	Leaves      uint64 `json:"leaves"` // number of leaves missing from this node
	Since       string `json:"since,omitempty"`
	Confirmed   string `json:"confirmed,omitempty"` // institutions whose nodes confirm the data
	Forked      bool   `json:"forked"`
}

func newMissingLedgerDataJSON(m *node.MissingData) *missingLedgerDataJSON {
	if m.Node == "" {
		return nil
	}
	out := &missingLedgerDataJSON{
		Node:        m.Node,
		Institution: m.Institution,
		Size:        m.Size,
		Leaves:      m.Leaves,
		Confirmed:   m.Cosigners,
		Forked:      m.Forked,
	}
	if !m.Since.IsZero() {
		out.Since = m.Since.UTC().Format(time.RFC3339)
	}
	return out
}

func emitRecover(cmd *cobra.Command, name string, done bool, info *node.RecoverInfo) error {
	out := &recoverJSON{
		Server:           info.Server,
		Size:             info.Size,
		Root:             info.Root.String(),
		Index:            info.State.Index,
		Listings:         info.Listings,
		LastTerm:         info.Last.Term,
		LastIndex:        info.Last.Index,
		LogTerm:          info.Log.Term,
		LogIndex:         info.Log.Index,
		StateTerm:        info.State.Term,
		NodesAsked:       info.Asked.Nodes,
		NodesAnswered:    info.Asked.Answered,
		NodesRefused:     info.Asked.Refused,
		IsNetworkRunning: info.Asked.Live,
		IsLogDamaged:     info.IsLogDamaged,
		ProvenExtraData:  newMissingLedgerDataJSON(&info.MissingData),
		ClaimedExtraData: newMissingLedgerDataJSON(&info.ClaimedData),
		MoveCommand:      moveCommand(name, info),
	}
	return cli.Emit(cmd, out, func(w io.Writer) { out.print(w, name, done) })
}

const afterRecoveryInstructions = `Start this node now. Do not start the other former voters yet: with their old data, they could form a
second network. While this node is up, run this command on each of them before starting it:
  risknet node rejoin --config node.yaml --yes
The command moves the "state" and "raft" directories aside. Other files, such as your exceptions, stay in place.`

func (out *recoverJSON) print(w io.Writer, name string, done bool) {
	position := cli.Tr("entry %d of term %d (log: up to entry %d of term %d; state: up to entry %d of term %d)",
		out.LastIndex, out.LastTerm, out.LogIndex, out.LogTerm, out.Index, out.StateTerm)
	next := cli.Tr("Nothing was changed. Choose the node with the highest term; in a tie, choose the highest entry. Run the command there with --yes.")
	if done {
		cli.Printf(w, "%s continues as the only voter (server %s) from %s\n", name, out.Server, position)
		next = cli.Tr(afterRecoveryInstructions) + "\n" +
			cli.Tr("The log starts over, so it can no longer replace a damaged state. Make a backup once the node is running.")
	} else {
		cli.Printf(w, "%s would continue as the only voter from %s\n", name, position)
	}
	cli.Printf(w, "Its state has %s listings and %d ledger entries, with root hash %s…\n",
		cli.FormatCount(out.Listings), out.Size, out.Root[:16])
	if out.IsLogDamaged {
		fmt.Fprintln(w, cli.Tr("Its log is damaged, so the recovery moves the log aside and uses only the state."))
	}
	fmt.Fprintln(w, out.otherNodesText())
	if out.MoveCommand != "" {
		cli.Printf(w, "This node's listen addresses differ from those in the ledger, which is normal behind NAT. If other nodes can still reach it at the addresses in the ledger, change nothing. Otherwise they cannot join. In that case, start this node, and have the hub record addresses that they can reach:\n  %s\n", out.MoveCommand)
	}
	if m := out.ClaimedExtraData; m != nil {
		cli.Printf(w, "%s of %s claims to have %d ledger entries, but no other institution's node confirms this. If the claim is true, recovering loses the newer entries, and that node stays stale until it rejoins. To keep them, first restore that institution's backup; see docs/operate/majority.md#no-voter-is-left\n",
			m.Node, m.Institution, m.Size)
	}
	if m := out.ProvenExtraData; m != nil && done {
		cli.Printf(w, "The network has lost %s ledger entries, starting at %s. Node %s of %s still has them, and other nodes may too. On each such node, `risknet node rejoin` lists what its institution has to report again\n",
			cli.FormatCount(m.Leaves), cmp.Or(m.Since, cli.Tr("an unknown time")), m.Node, m.Institution)
	} else if !done && (m != nil || out.IsNetworkRunning || out.NodesRefused > 0) { // --yes alone is refused
		next = cli.Tr("Nothing was changed.")
	}
	fmt.Fprintln(w, next)
}

func (out *recoverJSON) otherNodesText() string {
	if out.NodesAsked == 0 {
		return cli.Tr("There are no other known nodes to ask. Check manually that the network is no longer running.")
	}
	result := cli.Tr("none of them is a leader with a majority of the voters.")
	if out.NodesRefused > 0 {
		result = cli.Tr("%d of them have no record of this node. This node has left the network, so it cannot be used for recovery. Ask the hub to invite a new node.", out.NodesRefused)
	}
	if out.IsNetworkRunning {
		result = cli.Tr("a majority follows one of them. The network is still running, so start this node instead of recovering. If the node does not become ready, stop it, run `risknet node rejoin --config node.yaml --yes`, and start it again.")
	}
	return cli.Tr("Of %d other known nodes, %d responded; %s", out.NodesAsked, out.NodesAnswered, result)
}

// missingRecoverFlagError explains which flag is still needed after a run without --yes.
func missingRecoverFlagError(info *node.RecoverInfo, o node.RecoverOptions) error {
	if o == (node.RecoverOptions{}) {
		return info.MissingDataError()
	}
	if info.Asked.Live || info.Asked.Refused > 0 {
		return nil // already reported, and --yes does not help
	}
	finding := i18n.Textf("no running node has proved that it has more data than this node")
	if m := &info.MissingData; m.Node != "" {
		finding = i18n.Textf("%s of %s holds %s leaves, and this node lacks %s of them",
			m.Node, m.Institution, cli.FormatCount(m.Size), cli.FormatCount(m.Leaves))
	}
	if o.FetchFrom != "" {
		return cli.Usagef("yes: required, so nothing was changed: %s. Add --yes to copy the data from %s and then recover", finding, o.FetchFrom)
	}
	return cli.Usagef("yes: required, so nothing was changed: %s. Add --yes to discard any data that only other nodes have", finding)
}

func newClusterRecoverCommand() *cobra.Command {
	var configFile string
	var yes bool
	var o node.RecoverOptions
	cmd := &cobra.Command{
		Use:   "recover --config FILE --yes",
		Short: "Restore the network from one node after most voting nodes were permanently lost",
		Long: `Restore a network that has permanently lost the majority of its voting nodes. The command makes one
of the remaining nodes the only voter. Data that only the lost nodes had stored cannot be recovered.

1. Stop every remaining voting node.
2. Run this command without --yes on each of these nodes. It changes nothing, and prints the number
   and the Raft term of the node's last log entry.
3. Choose the node with the highest term. If several nodes have that term, choose the node with the
   highest entry number. That node has all the confirmed data that is left.
4. Run this command with --yes on the chosen node, and start that node.
5. On each of the other stopped nodes, run "risknet node rejoin --config FILE --yes" to move its old
   data aside. Then start the node, and it joins the network again.

Never do this if the lost majority might come back, because you would then have two separate
networks. As a safeguard, the command asks all other known nodes whether the network is still
running, and shows the result. This check misses nodes that are unreachable from this machine.

If a running node proves that it has more data than this node, the command refuses to continue.
Either copy that node's data first with --fetch-from, or discard the extra data with --without-it.`,
		Example: "  risknet cluster recover --config /etc/risknet/node.yaml\n  risknet cluster recover --config /etc/risknet/node.yaml --yes\n  risknet cluster recover --config /etc/risknet/node.yaml --fetch-from n4 --yes",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := config.Load(configFile)
			if err != nil {
				return err
			}
			if yes {
				info, err := node.Recover(cmd.Context(), cfg, o, slog.New(slog.DiscardHandler))
				if err != nil {
					return err
				}
				return emitRecover(cmd, cfg.Name, yes, &info)
			}
			info, err := node.Inspect(cmd.Context(), cfg)
			if err != nil {
				return err
			}
			if err := emitRecover(cmd, cfg.Name, yes, &info); err != nil {
				return err
			}
			return missingRecoverFlagError(&info, o)
		},
	}
	cmd.Flags().StringVar(&configFile, "config", "", "the node's configuration file (required)")
	cmd.Flags().BoolVar(&yes, "yes", false, "make this node the only voter; without this flag, nothing is changed")
	cmd.Flags().StringVar(&o.FetchFrom, "fetch-from", "",
		"with --yes: first copy the data from the named `node`, which has more data")
	cmd.Flags().BoolVar(&o.AcceptLoss, "without-it", false,
		"with --yes: recover even though another node has more data, and discard that extra data")
	cmd.MarkFlagsMutuallyExclusive("fetch-from", "without-it")
	_ = cmd.MarkFlagRequired("config")
	return cmd
}
