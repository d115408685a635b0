package main

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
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
	cmd := &cobra.Command{Use: "share [ID]...", Short: "Re-encrypt the notes in complaints for your newest key, or for an auditor",
		Long: `Re-encrypt the notes in complaints, so that your institution's newest sealing key can decrypt them.
A sealing key is the key with which an institution reads these notes. The hub keeps its access.

Run this command after you have created a new key with "risknet key seal". Your profile must list
both the old and the new key under "sealing_keys". Without an ID, the command re-encrypts all your
open complaints that the new key cannot decrypt yet. Afterwards you can remove the old key.
However, if the hub opened a complaint for you, the hub must share that complaint with you first
(see --with). Keep the old key until then.

The hub can use --with to let another institution read the notes. This helps an institution that has
lost or replaced its key, or an auditor that had no sealing key when the notes were written.`,
		Example: "  risknet complaint share\n  risknet --profile hub.yaml complaint share 5a386e6b68a2007898b5d3ce4845ae65 --with auditor"}
	institutions := cmd.Flags().StringSlice("with", nil, "name or reporting id of an `institution` that may read the notes (hub only)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(*institutions) > 0 && len(args) == 0 {
			return bilingualUsage("请填写异议编号，以指定共享哪些说明", "ID: --with requires the ids of the complaints to share")
		}
		return withAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			sharer, err := newTextSharer(cmd, c, *institutions)
			if err != nil {
				return err
			}
			shares, err := sharer.prepareShares(cmd, args)
			if err != nil {
				return err
			}
			if sharer.undecryptableCount > 0 {
				note(cmd, "%s texts that your profile cannot decrypt: add your older keys to sealing_keys and try again, or ask the hub to share the texts with you", countText(sharer.undecryptableCount, "open complaint")+" "+map[bool]string{true: "has", false: "have"}[sharer.undecryptableCount == 1])
			}
			if len(shares) == 0 && sharer.undecryptableCount > 0 {
				return errors.New("nothing was shared")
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
		return nil, usagef("with: only the hub can share complaint texts with other institutions")
	}
	if len(institutions) > client.MaxReaders-2 { // PrepareShare adds up to two readers of its own
		return nil, usagef("with: got %d institutions; at most %d are allowed at a time", len(institutions), client.MaxReaders-2)
	}
	for _, name := range institutions {
		reporter, err := resolveReporterID(cmd, c, name)
		if err != nil {
			return nil, err
		}
		if !sharer.HasKey(reporter) {
			return nil, fmt.Errorf("with: %s has no sealing key; ask that institution to create one with risknet key seal", name)
		}
		sharer.readers = append(sharer.readers, reporter)
	}
	if !sharer.HasKey(sharer.Own) {
		return nil, errors.New("profile: your institution has no sealing key; create one with risknet key seal")
	}
	return sharer, nil
}

// prepareShares re-encrypts the texts of the complaints in args. It returns one act (a step in a
// complaint) per complaint. If args is empty, prepareShares selects every open complaint that the
// institution's newest key cannot decrypt yet.
func (s *textSharer) prepareShares(cmd *cobra.Command, args []string) (shares []client.PreparedAct, err error) {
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
			return nil, fmt.Errorf("complaint %s: %w", id, err)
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
		share, err := s.PrepareShare(s.client.Profile(), complaint, s.readers...)
		if err != nil {
			return nil, fmt.Errorf("complaint %s: %w", id, err)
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

// sendComplaintSteps submits steps in complaints, such as answers or re-encrypted texts, and prints
// the result for each complaint. If the institution concedes a merchant's complaint,
// sendComplaintSteps also withdraws the institution's holds on that merchant's payouts.
func sendComplaintSteps(cmd *cobra.Command, c *client.Client, sender client.Sender, answers []client.PreparedAct) error {
	acts, size, err := client.SendActs(cmd.Context(), sender, answers...)
	if err != nil {
		return err
	}
	out, refusedCount := answeredComplaintsJSON{Complaints: []answeredComplaint{}, Size: size}, 0
	var holdsErr error // after an error, no further holds are withdrawn
	for _, act := range acts {
		answer := answeredComplaint{ID: act.Complaint.String(), Refusal: act.Refusal}
		if answer.Refusal != "" {
			refusedCount++
		} else if current, err := c.Complaint(cmd.Context(), answer.ID, size); err == nil {
			answer.State = current.State
		}
		if answer.State == risk.Conceded.String() && holdsErr == nil && slices.ContainsFunc(answers, func(a client.PreparedAct) bool { return a.Act == risk.Concede }) {
			answer.Holds, holdsErr = withdrawConcededHolds(cmd, c, answer.ID)
		}
		out.Complaints = append(out.Complaints, answer)
	}
	if err := emit(cmd, out, func(w io.Writer) {
		if out.print(w); len(answers) == 0 {
			fmt.Fprintln(w, "your newest key can already decrypt the texts of all open complaints")
		}
	}); err != nil {
		return err
	}
	if refusedCount > 0 {
		return fmt.Errorf("%d of %d were refused", refusedCount, len(answers))
	}
	return nil
}
