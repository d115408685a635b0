package complaint

import (
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// textSharer re-encrypts complaint texts for additional readers or newer keys.
type textSharer struct {
	*client.Sealer
	client             *client.Client
	readers            []string // reporting ids of the institutions in --with
	undecryptableCount int      // complaints that the profile cannot decrypt
}

func newComplaintShareCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "share [ID]...",
		Short: "Re-encrypt the notes in complaints for your newest key, or for an auditor",
		Long: `Re-encrypt the notes in complaints, so that your institution's newest sealing key can decrypt them.
A sealing key is the key with which an institution reads these notes. The hub keeps its access.

Run this command after you have created a new key with "risknet key seal". Your profile must list
both the old and the new key under "sealing_keys". Without an ID, the command re-encrypts all your
open complaints that the new key cannot decrypt yet. Afterwards you can remove the old key.
However, if the hub opened a complaint for you, the hub must share that complaint with you first
(see --with). Keep the old key until then.

The hub can use --with to let another institution read the notes. This helps an institution that has
lost or replaced its key, or an auditor that had no sealing key when the notes were written.`,
		Example: "  risknet complaint share\n  risknet --profile hub.yaml complaint share 5a386e6b68a2007898b5d3ce4845ae65 --with auditor",
	}
	institutions := cmd.Flags().StringSlice("with", nil,
		"name or reporting id of an `institution` that may read the notes (hub only)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(*institutions) > 0 && len(args) == 0 {
			return cli.Usagef("ID: --with requires the ids of the complaints to share")
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			sharer, err := newTextSharer(cmd, c, *institutions)
			if err != nil {
				return err
			}
			shares, err := sharer.prepareShares(cmd, signer, args)
			if err != nil {
				return err
			}
			switch count := i18n.Count(sharer.undecryptableCount, "open complaint"); {
			case sharer.undecryptableCount == 1:
				cli.Note(cmd, "%s has texts that your profile cannot decrypt: add your older keys to sealing_keys and try again, or ask the hub to share the texts with you", count)
			case sharer.undecryptableCount > 1:
				cli.Note(cmd, "%s have texts that your profile cannot decrypt: add your older keys to sealing_keys and try again, or ask the hub to share the texts with you", count)
			}
			if len(shares) == 0 && sharer.undecryptableCount > 0 {
				return problem.Errorf("nothing was shared")
			}
			return sendComplaintSteps(cmd, c, signer, shares)
		})
	}
	return cmd
}

func newTextSharer(cmd *cobra.Command, c *client.Client, institutions []string) (*textSharer, error) {
	sealer, err := client.NewSealer(cmd.Context(), c)
	if err != nil {
		return nil, err
	}
	sharer := &textSharer{Sealer: sealer, client: c}
	if len(institutions) > 0 && sharer.Own != sharer.Hub {
		return nil, cli.Usagef("with: only the hub can share complaint texts with other institutions")
	}
	if len(institutions) > client.MaxReaders-2 { // PrepareShare adds up to two readers of its own
		return nil, cli.Usagef("with: got %d institutions; at most %d are allowed at a time",
			len(institutions), client.MaxReaders-2)
	}
	for _, name := range institutions {
		reporter, err := shared.ResolveReporterID(cmd, c, name)
		if err != nil {
			return nil, err
		}
		if !sharer.HasKey(reporter) {
			return nil, problem.Errorf("with: %s has no sealing key; ask that institution to create one with risknet key seal", name)
		}
		sharer.readers = append(sharer.readers, reporter)
	}
	if !sharer.HasKey(sharer.Own) {
		return nil, problem.Errorf("profile: your institution has no sealing key; create one with risknet key seal")
	}
	return sharer, nil
}

// prepareShares re-encrypts the texts of the complaints in args. It returns one step
// per complaint. If args is empty, prepareShares selects every open complaint that the
// institution's newest key cannot decrypt yet.
func (s *textSharer) prepareShares(cmd *cobra.Command, signer *client.Author, args []string) (shares []complaintStep, err error) {
	selectAll := len(args) == 0
	if selectAll {
		if args, err = s.findOpenComplaints(cmd); err != nil {
			return nil, err
		}
	}
	ids, err := parseComplaintIDs(args)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		complaint, err := s.client.Complaint(cmd.Context(), id.String(), 0)
		if err != nil {
			return nil, problem.Errorf("complaint %s: %w", id, err)
		}
		if selectAll {
			lacksKey, isUndecryptable, err := s.client.Profile().KeyCoverage(complaint, s.Key(s.Own))
			if err != nil {
				return nil, err
			}
			if isUndecryptable {
				s.undecryptableCount++
			}
			if !lacksKey {
				continue
			}
		}
		share := newComplaintStep(complaint, risk.ShareKeys, id, signer, s.Hub)
		if share.wrongParty == nil {
			if share.act, err = s.PrepareShare(s.client.Profile(), complaint, s.readers...); err != nil {
				return nil, problem.Errorf("complaint %s: %w", id, err)
			}
		}
		shares = append(shares, share)
	}
	return shares, nil
}

// findOpenComplaints returns the ids of the open complaints whose texts the institution may share.
// s.Own and s.Hub are the reporting ids of this institution and of the hub.
func (s *textSharer) findOpenComplaints(cmd *cobra.Command) (ids []string, err error) {
	_, err = s.client.Complaints(cmd.Context(), &apiv1.ListComplaintsRequest{}, func(page *apiv1.ListComplaintsResponse) error {
		for _, complaint := range page.Complaints {
			if s.Own == s.Hub || s.Own == complaint.Reporter || s.Own == complaint.Filer {
				ids = append(ids, complaint.Id)
			}
		}
		return nil
	})
	return ids, err
}
