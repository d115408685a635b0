package keys

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
)

func readDraft(file string) (*client.CommandDraft, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("draft: %w", err)
	}
	d, err := client.ParseCommandDraft(text)
	if err != nil {
		return nil, fmt.Errorf("draft: %s %w", file, err)
	}
	return d, nil
}

// fetch reads a draft from the node.
func (d *openedDraft) fetch(cmd *cobra.Command, keyFiles []string) (err error) {
	if d.draftStore, err = cli.OpenNodeDrafts(cmd, d.client, keyFiles); err != nil {
		return err
	}
	stored, err := findDraft(cmd, d.draftStore, d.file)
	if err != nil {
		return err
	}
	if stored.Err != nil {
		return fmt.Errorf("draft: %s %w", d.file, stored.Err)
	}
	d.draft = stored.Draft
	return nil
}

// findDraft returns the draft with the given name. It fails unless exactly one draft matches.
func findDraft(cmd *cobra.Command, nodeDrafts *client.DraftStore, name string) (client.StoredDraft, error) {
	drafts, err := nodeDrafts.List(cmd.Context())
	if err != nil {
		return client.StoredDraft{}, err
	}
	prefix := strings.TrimPrefix(name, cli.NodeDraftPrefix)
	drafts = slices.DeleteFunc(drafts, func(d client.StoredDraft) bool {
		return prefix == "" || !strings.HasPrefix(d.ID, prefix)
	})
	if len(drafts) != 1 {
		return client.StoredDraft{}, problem.Errorf("draft: found %s matching %s on the node; see risknet draft list",
			i18n.Count(len(drafts), "draft"), name)
	}
	return drafts[0], nil
}

// save replaces the draft in its file or on the node.
func (d *openedDraft) save(cmd *cobra.Command) error {
	if d.draftStore != nil {
		return d.draftStore.Put(cmd.Context(), d.draft)
	}
	text, err := d.draft.Encode()
	if err == nil {
		err = durable.ReplaceFile(d.file, text)
	}
	if err != nil {
		return fmt.Errorf("draft: %w", err)
	}
	return nil
}

type nodeDraftJSON struct {
	File           string   `json:"file"`
	Descriptions   []string `json:"does"`
	Comment        string   `json:"comment,omitempty"`
	SignedBy       []string `json:"signed_by"`
	MissingSigners []string `json:"to_sign"`
	EndsAt         string   `json:"ends_at,omitempty"`
	Error          string   `json:"error,omitempty"`

	localDescriptions []string // in the user's language
}

func newDraftListCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the drafts on the hub's nodes",
		Long: `Lists the drafts that were saved with "--draft node:" instead of a file name. They are stored on
every node of the hub, and only people who hold one of the hub's signing keys can see them.

Each draft has a name of the form node:ID. You can pass this name instead of a file to
"risknet sign", "risknet draft show" and "risknet draft send".

JSON: [{"file","does","comment","signed_by","to_sign","ends_at"}].`,
		Example: "  risknet --profile bea.yaml draft list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				nodeDrafts, err := cli.OpenNodeDrafts(cmd, c, nil)
				if err != nil {
					return err
				}
				drafts, err := nodeDrafts.List(cmd.Context())
				if err != nil {
					return err
				}
				out := []nodeDraftJSON{}
				rows := []table.Row{}
				for _, stored := range drafts {
					row := newNodeDraftJSON(stored)
					out = append(out, row)
					text := strings.Join(row.localDescriptions, ", ")
					if row.Error != "" {
						text = cli.InLocale(row.Error, problem.ChineseAlone(stored.Err))
					}
					rows = append(rows, table.Row{
						row.File,
						text,
						strings.Join(row.MissingSigners, ", "),
						row.EndsAt,
						textform.OneLine(row.Comment),
					})
				}
				return cli.Emit(cmd, out, func(w io.Writer) {
					if len(rows) == 0 {
						fmt.Fprintln(w, cli.Tr("no drafts"))
						return
					}
					cli.PrintTable(w, cli.Columns("draft", "command", "to be signed by", "until", "comment"), rows)
				})
			})
		},
	}
}

func newNodeDraftJSON(stored client.StoredDraft) nodeDraftJSON {
	row := nodeDraftJSON{
		File:           cli.NodeDraftName(stored.ID),
		Descriptions:   []string{},
		SignedBy:       []string{},
		MissingSigners: []string{},
	}
	if stored.Err != nil {
		row.Error = stored.Err.Error()
		return row
	}
	signed, missing := stored.Draft.Signers()
	row.SignedBy = cli.IDTexts(signed)
	row.MissingSigners = cli.IDTexts(missing)
	_, row.Comment = admin.ParseCommitmentOpenings(stored.Draft.Comment) // strips institution names from the comment
	row.EndsAt = cli.TimeText(stored.Draft.EndsAt().UnixMilli())
	commands, _ := stored.Draft.Commands()
	var kinds []risk.CommandKind
	for _, command := range commands {
		if kind := command.Params.Kind(); !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
			row.Descriptions = append(row.Descriptions, kind.Description())
			row.localDescriptions = append(row.localDescriptions, cli.InLocale(kind.Description(), kind.DescriptionInChinese()))
		}
	}
	return row
}

func newDraftRemoveCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "remove node:ID",
		Short: "Remove a draft from the hub's node",
		Long: `Removes a draft from the hub's node. This does not cancel the draft: if someone has kept a copy,
that copy can still be signed and sent.`,
		Example: "  risknet --profile ann.yaml draft remove node:5f0c12ab34cd",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !cli.IsNodeDraft(args[0]) {
				return cli.Usagef("draft: %q is not a name of the form node:ID; if the draft is in a file, delete that file instead", args[0])
			}
			return cli.WithNode(cmd, func(c *client.Client) error {
				nodeDrafts, err := cli.OpenNodeDrafts(cmd, c, nil)
				if err != nil {
					return err
				}
				stored, err := findDraft(cmd, nodeDrafts, args[0])
				if err == nil {
					err = nodeDrafts.Remove(cmd.Context(), stored.ID)
				}
				if err != nil {
					return err
				}
				out := map[string]string{"removed": cli.NodeDraftName(stored.ID)}
				return cli.Emit(cmd, out, func(w io.Writer) { cli.Printf(w, "{draft}removed %s\n", out["removed"]) })
			})
		},
	}
}
