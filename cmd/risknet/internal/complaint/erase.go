package complaint

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

type eraseResultJSON struct {
	Listings   []string `json:"listings"`
	Complaints []string `json:"complaints"`
	Refused    []string `json:"refused,omitempty"`
	Size       uint64   `json:"size"`
}

// complaintEraseOptions holds the flags of `risknet complaint erase`.
type complaintEraseOptions struct {
	ids                  *shared.ListingIDFlags
	listings, complaints []string
	yes                  bool
}

func newComplaintEraseCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "erase --listing ID | --complaint ID",
		Short: "Erase the contents of complaints and of ended listings on every node, as the hub",
		Long: `Erase the contents of complaints and listings on every node, when the law requires it. Only the hub
can do this, and it cannot be undone. A listing must have ended before you can erase it.

For each erased listing, the network keeps a hash of the identifier, so that it can reject the same
false report if it is sent again. Erasing does not prevent auditors from verifying the ledger.
` + fmt.Sprintf(shared.ListingIDsHelp, "risknet complaint erase --yes"),
		Example: "  risknet --profile hub.yaml complaint erase --listing 41.7\n  risknet --profile hub.yaml complaint erase --complaint 5a386e6b68a2007898b5d3ce4845ae65",
	}
	o := &complaintEraseOptions{ids: shared.AddListingFlags(cmd)}
	cmd.Flags().StringSliceVar(&o.listings, "listing", nil, "`id` of an ended listing to erase; may be repeated")
	cmd.Flags().StringSliceVar(&o.complaints, "complaint", nil, "`id` of a complaint to erase; may be repeated")
	cmd.Flags().BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		o.listings = append(o.listings, args...)
		return o.run(cmd)
	}
	return cmd
}

func (o *complaintEraseOptions) run(cmd *cobra.Command) error {
	records, err := o.collectIDs(cmd)
	if err != nil {
		return err
	}
	if err := cli.Confirm(cmd, o.yes,
		"This permanently erases the contents of %s and %s on every node, even if a complaint is still unanswered. Continue?",
		i18n.Count(len(records.Listings), "listing"), i18n.Count(len(records.Complaints), "complaint")); err != nil {
		return err
	}
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		// LookupReporters fails on an unknown listing, so that a typo erases nothing.
		if len(records.Listings) > 1 {
			if _, err := c.LookupReporters(cmd.Context(), records.Listings...); err != nil {
				return err
			}
		}
		out, err := sendErasures(cmd, signer, records)
		if err != nil {
			return err
		}
		erasedCount := len(out.Listings) + len(out.Complaints)
		if err := cli.Emit(cmd, out, func(w io.Writer) {
			cli.Printf(w, "erased: %d of %d (ledger size %d)\n", erasedCount, erasedCount+len(out.Refused), out.Size)
			for _, text := range out.Refused {
				cli.Printf(w, "refused: %s\n", text)
			}
		}); err != nil {
			return err
		}
		if len(out.Refused) > 0 {
			return problem.Errorf("%s not erased: only listings that are no longer current can be erased",
				i18n.Count(len(out.Refused), "record"))
		}
		return nil
	})
}

// collectIDs gathers complaint and listing ids from the flags, the arguments and the file. If a
// record in the file contains both kinds of id, only the complaint is erased.
func (o *complaintEraseOptions) collectIDs(cmd *cobra.Command) (records risk.Erase, err error) {
	var inputIDs []cli.InputID
	if len(o.complaints) == 0 || len(o.listings) > 0 || o.ids.File != "" {
		inputIDs, err = cli.ReadIDs(cmd, o.listings, o.ids.File, "id", "complaint", "complaints", "listing", "listings")
		if err != nil {
			return records, err
		}
	}
	for _, text := range o.complaints {
		id, err := risk.ParseID(text)
		if err != nil {
			return records, cli.Usagef("complaint: %v", err)
		}
		records.Complaints = append(records.Complaints, id)
	}
	seen := map[string]bool{}
	for _, rawID := range inputIDs {
		if seen[rawID.Text] {
			continue
		}
		seen[rawID.Text] = true
		if id, err := risk.ParseID(rawID.Text); err == nil {
			records.Complaints = append(records.Complaints, id)
			continue
		}
		id, err := risk.ParseItemID(rawID.Text)
		if err != nil {
			return records, rawID.LineError(err)
		}
		records.Listings = append(records.Listings, id)
	}
	return records, nil
}

// sendErasures erases the records, using several commands if necessary. Erasing is idempotent, so
// the user can rerun the command after an error.
func sendErasures(cmd *cobra.Command, signer *client.Author, records risk.Erase) (*eraseResultJSON, error) {
	out := &eraseResultJSON{Listings: []string{}, Complaints: []string{}}
	var draftedErr error
	for len(records.Listings)+len(records.Complaints) > 0 {
		batch := &risk.Erase{
			Listings:   records.Listings[:min(len(records.Listings), risk.MaxErased)],
			Complaints: records.Complaints[:min(len(records.Complaints), risk.MaxErased)],
		}
		records.Listings = records.Listings[len(batch.Listings):]
		records.Complaints = records.Complaints[len(batch.Complaints):]
		receipt, err := signer.Do(cmd.Context(), batch, nil, nil)
		// With --draft, Do saves the command for a second signer, and returns an AddedToDraftError.
		if _, ok := errors.AsType[*client.AddedToDraftError](err); ok {
			draftedErr = err // the last error contains all saved commands
			continue
		}
		if err != nil {
			return nil, err
		}
		var batchIDs []string
		for _, id := range batch.Listings {
			batchIDs = append(batchIDs, id.String())
		}
		for _, id := range batch.Complaints {
			batchIDs = append(batchIDs, id.String())
		}
		out.Size = receipt.Leaf + 1
		if len(receipt.Outcomes) != len(batchIDs) {
			return nil, problem.Errorf("receipt: the command is in the ledger at leaf %d, but the node returned %d outcomes for %d records; upgrade the node, and run the command again",
				receipt.Leaf, len(receipt.Outcomes), len(batchIDs))
		}
		for i, outcome := range receipt.Outcomes {
			switch {
			case outcome.Status == risk.Refused.String() && outcome.Refusal != risk.NothingToDo.String():
				out.Refused = append(out.Refused, batchIDs[i]+": "+outcome.Refusal)
			case i < len(batch.Listings):
				out.Listings = append(out.Listings, batchIDs[i])
			default:
				out.Complaints = append(out.Complaints, batchIDs[i])
			}
		}
	}
	return out, draftedErr
}
