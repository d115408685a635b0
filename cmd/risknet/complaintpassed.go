package main

import (
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
)

// parseComplaintIDs parses the ids of complaints, and drops duplicates.
func parseComplaintIDs(args []string) (ids []risk.ID, err error) {
	for _, arg := range args {
		id, err := risk.ParseID(arg)
		if err != nil {
			return nil, cli.Usagef("ID: %v; see complaint list", err)
		}
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

type answerSentToHubJSON struct {
	Complaint string `json:"complaint"`
	Passed    string `json:"passed"` // name of the hub's node that stores the answer
}

// sendToHub sends the complainant's documents or withdrawal through the hub. The hub opened the
// complaint for this institution, so the network accepts them only from the hub.
func (o *complaintAnswerOptions) sendToHub(cmd *cobra.Command, c *client.Client, signer *client.Author, sealer *client.Sealer, statement client.ComplaintContent) error {
	if o.answer.Act != risk.SendPapers && o.answer.Act != risk.Cancel {
		return cli.Usagef("receipt: with a receipt number, you can only send documents or withdraw the complaint; use --send-papers or --cancel")
	}
	complaint, err := c.ComplaintByReceipt(cmd.Context(), o.receipt)
	if err != nil {
		return err
	}
	node, err := sealer.PassAct(cmd.Context(), c, signer.Network, complaint, o.receipt, o.answer.Act, statement)
	if err != nil {
		return err
	}
	return cli.Emit(cmd, answerSentToHubJSON{complaint.Id, node}, func(w io.Writer) {
		cli.Printf(w, "hub node %s received the answer; the hub will forward it\n", node)
	})
}

// forwardedComplaintsJSON holds the results of the complaints and answers that the hub filed on
// behalf of other institutions.
type forwardedComplaintsJSON struct {
	openedComplaintsJSON
	Answers []answeredComplaint `json:"answers,omitempty"`
}

// submitRequestContents signs and submits, as the hub, the complaints and answers in an institution's request.
func (t *forwardedComplaintsJSON) submitRequestContents(cmd *cobra.Command, signer *client.Author, text []byte) error {
	result, err := client.HandleRequest(cmd.Context(), signer, text)
	t.Complaints, t.Size = append(t.Complaints, complaintRows(result.Opened)...), max(t.Size, result.LedgerSize)
	for _, answer := range result.Acts {
		t.Answers = append(t.Answers, answeredComplaint{ID: answer.Complaint.String(), State: answer.Act.String(), Refusal: answer.Refusal})
	}
	return err
}

func (t *forwardedComplaintsJSON) print(w io.Writer) {
	t.openedComplaintsJSON.print(w)
	answeredComplaintsJSON{Complaints: t.Answers}.print(w)
}
