package node

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// rejoinJSON describes the commands that one node still has, but that the network lost when it was
// restored from a backup.
type rejoinJSON struct {
	Node        string               `json:"node"`
	Commands    int                  `json:"commands"` // total for all institutions
	OwnCommands []missingCommandJSON `json:"own"`      // from the institution that runs the node

	Others              []node.MissingCount `json:"others"` // from other institutions
	Done                bool                `json:"done"`
	SavedDir            string              `json:"aside,omitempty"`   // where the old data was moved
	MissingCommandsFile string              `json:"file,omitempty"`    // input for `risknet list republish`
	EarlierFiles        []string            `json:"earlier,omitempty"` // left by earlier runs of `risknet node rejoin`

	IsIncomplete bool `json:"incomplete,omitempty"` // more commands may be lost
}

// missingCommandJSON is a lost command that the institution must send again.
type missingCommandJSON struct {
	LedgerIndex uint64    `json:"leaf"`
	At          time.Time `json:"at"`
	Command     string    `json:"command"`
	ItemCount   int       `json:"items"`
	LiftCount   int       `json:"lifts"`
	Kinds       []string  `json:"kinds"`
	Codes       []string  `json:"codes"`
	Sources     []string  `json:"sources"`
}

func newMissingCommandJSON(c *node.MissingCommand) (missingCommandJSON, error) {
	signed, err := risk.DecodeSigned(c.Signed)
	if err != nil {
		return missingCommandJSON{}, err
	}
	command, err := risk.DecodeCommand(signed.Header)
	if err != nil {
		return missingCommandJSON{}, err
	}
	out := missingCommandJSON{
		LedgerIndex: c.Leaf,
		At:          c.At,
		Command:     command.Params.Kind().String(),
		ItemCount:   len(command.Items),
		Kinds:       []string{},
		Codes:       []string{},
		Sources:     []string{},
	}
	addUnique := func(list *[]string, text string) {
		if text != "" && !slices.Contains(*list, text) {
			*list = append(*list, text)
		}
	}
	for i, item := range command.Items {
		if item.Op == risk.ItemLift {
			out.LiftCount++
		}
		if item.Op != risk.ItemPublish {
			continue
		}
		addUnique(&out.Kinds, item.Kind.String())
		addUnique(&out.Codes, strconv.Itoa(int(item.Code)))
		if body, err := risk.DecodeListingBody(signed.Bodies[i].Data); err == nil {
			addUnique(&out.Sources, cmp.Or(body.Reference, body.Channel))
		}
	}
	return out, nil
}

func (out *rejoinJSON) print(w io.Writer) {
	lost := i18n.Count(out.Commands, "command")
	if own := len(out.OwnCommands); own == 1 {
		cli.Printf(w, "%s has %s that the network has lost. Of these, 1 is from your institution.\n", out.Node, lost)
	} else {
		cli.Printf(w, "%s has %s that the network has lost. Of these, %s are from your institution.\n",
			out.Node, lost, cli.FormatCount(own))
	}
	if len(out.OwnCommands) > 0 {
		var rows []table.Row
		for _, g := range out.groupByDay() {
			rows = append(rows, table.Row{
				g.At.Format(time.DateOnly),
				g.Command,
				kindsText(g.Kinds),
				strings.Join(g.Codes, ", "),
				strings.Join(g.Sources, ", "),
				g.ItemCount,
				g.LiftCount,
			})
		}
		cli.PrintColumns(w, 5, cli.Columns("day (UTC)", "command", "kinds", "codes", "sources", "items", "lifts"), rows)
	}
	for _, o := range out.Others {
		since := o.Since.Format(time.RFC3339)
		origin := cli.Tr("%s are from institution %s, starting at %s.", cli.FormatCount(o.Commands), o.Reporter, since)
		if o.Commands == 1 {
			origin = cli.Tr("1 is from institution %s, starting at %s.", o.Reporter, since)
		}
		cli.Printf(w, "%s That institution must resend the reports it has made since then. The hub knows its real name.\n", origin)
	}
	if out.IsIncomplete {
		fmt.Fprintln(w, cli.Tr("This node's data is damaged or old, so the network may have lost commands that cannot be listed. Import your lists again when the node is ready."))
	}
	if !out.Done {
		fmt.Fprintln(w, cli.Tr("Nothing was changed. Add --yes to move the data aside and join the network again."))
		return
	}
	cli.Printf(w, "The old data is in %s. Start the node now.\n", out.SavedDir)
	if out.MissingCommandsFile != "" {
		cli.Printf(w, "When the node is ready, resend the lost reports using your institution's profile: risknet list republish %s\n",
			out.MissingCommandsFile)
	}
	for _, file := range out.EarlierFiles {
		cli.Printf(w, "An earlier rejoin created %s. If you have not sent that file yet, run: risknet list republish %s\n",
			filepath.Base(file), file)
	}
}

// groupByDay merges the commands of one day that have the same type, kinds, codes and sources. It
// sums their counts.
func (out *rejoinJSON) groupByDay() (groups []*missingCommandJSON) {
	for _, c := range out.OwnCommands {
		isSameGroup := func(group *missingCommandJSON) bool {
			return group.At.Format(time.DateOnly) == c.At.Format(time.DateOnly) && group.Command == c.Command &&
				slices.Equal(group.Kinds, c.Kinds) && slices.Equal(group.Codes, c.Codes) && slices.Equal(group.Sources, c.Sources)
		}
		if i := slices.IndexFunc(groups, isSameGroup); i >= 0 {
			groups[i].ItemCount = groups[i].ItemCount + c.ItemCount
			groups[i].LiftCount = groups[i].LiftCount + c.LiftCount
			continue
		}
		groups = append(groups, &c)
	}
	return groups
}

func newNodeRejoinCommand() *cobra.Command {
	var configPath string
	var yes bool
	cmd := &cobra.Command{
		Use:   "rejoin --config FILE --yes",
		Short: "Rejoin a network that was restored from a backup older than this node's data",
		Long: `Use this command if the network was restored from a backup, and your node has newer ledger entries
that the network has lost. Such a node keeps its data, gets no more updates, and marks its decisions
as stale. Stop the node before you run the command. Another node of the network must be ready.

Without --yes, the command only shows which of your institution's entries the network has lost.

With --yes, the command moves the node's copy of the network's data to a separate directory. At its
next start, the node gets a fresh copy from the network. The command also saves your lost entries in
a file, so that you can send them again with "risknet list republish". Your institution's local data,
such as exceptions and recorded decisions, stays in place. If the command is interrupted, run it again.`,
		Example: "  risknet node rejoin --config /etc/risknet/node.yaml\n  risknet node rejoin --config /etc/risknet/node.yaml --yes",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := config.Load(configPath)
			if err != nil {
				return err
			}
			compareOrRejoin := node.CompareWithNetwork
			if yes {
				compareOrRejoin = node.Rejoin
			}
			info, err := compareOrRejoin(cmd.Context(), cfg)
			if err != nil {
				return err
			}
			out := &rejoinJSON{
				Node:                cfg.Name,
				Commands:            info.Commands,
				OwnCommands:         make([]missingCommandJSON, len(info.OwnCommands)),
				Others:              info.OtherInstitutions,
				Done:                info.Server != "",
				SavedDir:            info.SavedDir,
				MissingCommandsFile: info.File,
				EarlierFiles:        info.EarlierFiles,
				IsIncomplete:        info.IsIncomplete,
			}
			if out.Others == nil {
				out.Others = []node.MissingCount{}
			}
			for i := range info.OwnCommands {
				if out.OwnCommands[i], err = newMissingCommandJSON(&info.OwnCommands[i]); err != nil {
					return err
				}
			}
			return cli.Emit(cmd, out, out.print)
		},
	}
	cmd.Flags().StringVar(&configPath, "config", "", "the node's configuration file (required)")
	cmd.Flags().BoolVar(&yes, "yes", false, "set the node's data aside, so that the node gets a fresh copy at its next start")
	_ = cmd.MarkFlagRequired("config")
	return cmd
}

// kindsText joins the names of kinds of identifiers, in the user's language.
func kindsText(kinds []string) string {
	var names []string
	for _, kind := range kinds {
		names = append(names, cli.GlossedKind(kind))
	}
	return strings.Join(names, ", ")
}
