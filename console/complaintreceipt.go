package console

import (
	"net/http"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// receiptSuffix marks an answer option that must be forwarded through the hub. If the hub filed a
// complaint on an institution's behalf, the network accepts follow-ups only from the hub. To show
// the hub that it may follow up, the institution presents the complainant's receipt, a secret code
// issued with the complaint.
const receiptSuffix = " receipt"

// answersWithReceipt returns the answers that must be forwarded through the hub;
// [client.AllowedActs] returns the rest. Withdrawing the complaint requires the receipt, which most
// viewers of the page do not have. That answer is therefore offered only if the user found the
// complaint by entering its receipt.
func (h *complaintHandlers) answersWithReceipt(v *visit, complaint *apiv1.Complaint, hub string) (answers []option) {
	if ownReporter := h.node.Profile().Reporter; ownReporter == "" || ownReporter == hub || ownReporter == complaint.Reporter || complaint.Filer != hub {
		return nil
	}
	for _, answer := range []option{
		{risk.SendPapers.String(), v.translate("Confirm that the papers have arrived")},
		{risk.Cancel.String(), v.translate("Take the complaint back, as the person wishes")},
	} {
		act, err := risk.ParseComplaintAct(answer.Value)
		if err != nil || client.ValidatePassedAct(complaint, act) != nil || act == risk.Cancel && v.Method == http.MethodGet && !v.URL.Query().Has("shown") {
			continue
		}
		answers = append(answers, option{answer.Value + receiptSuffix, answer.Text})
	}
	return answers
}

func needsReceipt(act string) bool { return strings.HasSuffix(act, receiptSuffix) }

// forwardAnswer forwards an answer to the hub and redirects to the complaint's page.
func (h *complaintHandlers) forwardAnswer(v *visit, complaint *apiv1.Complaint, sealer *client.Sealer, author *client.Author, act risk.ComplaintAct, message client.ComplaintContent) error {
	if _, err := sealer.PassAct(v.Context(), h.node, author.Network, complaint, strings.TrimSpace(v.PostForm.Get("receipt")), act, message); err != nil {
		return err
	}
	return v.redirect("complaints/" + complaint.Id + "?passed=1")
}
