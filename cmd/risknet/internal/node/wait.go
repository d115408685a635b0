package node

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
)

func newClusterWaitCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "wait",
		Short: "Wait until the nodes are up and have the same state, for example during an upgrade",
		Long: `Wait until all nodes respond and have the same ledger, and the network has exactly one leader. With
--node, only the named nodes have to respond and have the same ledger. With --voters, also wait
until the network has at least that many voting nodes.

After five seconds, the command says what it is waiting for. If the timeout passes, it exits with
status 1.`,
		Example: "  risknet cluster wait --voters 3\n  risknet cluster wait --node n1 --node n2 --timeout 30s", Args: cobra.NoArgs}
	names := cmd.Flags().StringArray("node", nil, "wait only for the node with this name; may be repeated")
	voters := cmd.Flags().Int("voters", 0, "also wait until the network has at least this many voting nodes")
	timeout := cmd.Flags().Duration("timeout", 2*time.Minute, "give up after this time")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), *timeout)
			defer cancel()
			list, err := waitForNodes(ctx, cmd, c, *names, *voters)
			if err != nil {
				return err
			}
			return emitStatus(cmd, c, list)
		})
	}
	return cmd
}

// waitNoteInterval is how often the command says what it is waiting for, if that has changed.
const waitNoteInterval = 5 * time.Second

func waitForNodes(ctx context.Context, cmd *cobra.Command, c *client.Client, names []string, voters int) ([]*apiv1.StatusRow, error) {
	unmet := i18n.List{i18n.Textf("no node has answered")}
	noteTimes, lastNote := time.Tick(waitNoteInterval), ""
	for {
		list, err := c.Status(ctx)
		if err == nil {
			unmet = unmetWaitConditions(list, names, voters)
			if len(unmet) == 0 {
				return list, nil
			}
		} else if ctx.Err() == nil {
			unmet = i18n.List{i18n.Pair(err.Error(), problem.ChineseAlone(err))}
		}
		select {
		case <-ctx.Done():
			return nil, problem.Errorf("timeout: %s; check risknet cluster status and the logs of the affected nodes",
				i18n.Textf("%s", unmet))
		case <-noteTimes:
			if note := textform.OneLine(cli.Tr("still waiting: %s", unmet)); note != lastNote {
				cli.Note(cmd, "%s", note)
				lastNote = note
			}
		case <-time.After(cli.WaitPollInterval):
		}
	}
}

// unmetWaitConditions lists why the wait is not over, or returns nil if it is. The wait ends
// when the named nodes exist and have the same state, there is exactly one leader, and there are
// enough voters. If names is empty, all nodes must have the same state.
func unmetWaitConditions(list []*apiv1.StatusRow, names []string, voters int) i18n.List {
	var unmet i18n.List
	for _, name := range names {
		if !slices.ContainsFunc(list, func(r *apiv1.StatusRow) bool { return r.Name == name }) {
			unmet = append(unmet, i18n.Textf("no node is named %s", name))
		}
	}
	size := sizeToReach(list, names)
	hasLeader, voterCount := false, 0
	var first *apiv1.StatusRow
	for _, r := range list {
		hasLeader = hasLeader || r.Role == "leader"
		if r.Role == "leader" || r.Role == "voter" {
			voterCount++
		}
		switch {
		case len(names) > 0 && !slices.Contains(names, r.Name):
		case r.Role == "down":
			unmet = append(unmet, i18n.Textf("{wait}%s is down", r.Name))
		case r.AgeMs > cli.UnknownAgeThresholdMs:
			unmet = append(unmet, i18n.Textf("%s has not yet confirmed with a leader that it is up to date", r.Name))
		case r.Size < size:
			unmet = append(unmet, i18n.Textf("%s is %d leaves behind", r.Name, size-r.Size))
		case first != nil && string(first.Root) != string(r.Root):
			unmet = append(unmet, i18n.Textf("%s and %s have different ledger roots at %d leaves", first.Name, r.Name, r.Size))
		default:
			first = r
		}
	}
	if !hasLeader {
		unmet = append(unmet, i18n.Textf("no node is the leader"))
	}
	if leaders := shared.ClaimedLeaders(list); len(leaders) > 1 {
		unmet = append(unmet, shared.SeveralLeadersText(leaders))
	}
	if voterCount < voters {
		unmet = append(unmet, i18n.Textf("only %d of the required %d voters are present", voterCount, voters))
	}
	return unmet
}

// sizeToReach returns the ledger size that the nodes must reach: the largest size among the leaders
// and the named nodes, or among all nodes if names is empty. Other nodes are ignored: if one of
// them had extra ledger entries (leaves), the wait would never end.
func sizeToReach(list []*apiv1.StatusRow, names []string) (size uint64) {
	for _, r := range list {
		if len(names) == 0 || r.Role == "leader" || slices.Contains(names, r.Name) {
			size = max(size, r.Size)
		}
	}
	return size
}
