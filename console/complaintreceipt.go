package console

import (
	"net/http"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// receiptSuffix marks an answer option that must be forwarded through the hub. When the hub files a
// complaint on an institution's behalf, that institution cannot submit answers directly. Instead,
// it sends them to the hub with the complainant's receipt. This secret code proves that the
// institution acts for the complainant.
const receiptSuffix = " receipt"

// answersNeedingReceipt returns the answers that must be forwarded through the hub. The option to
// cancel the complaint is offered only after the user has entered the receipt, as indicated by the
// query parameter "shown".
func (h *complaintHandlers) answersNeedingReceipt(pc *pageContext, complaint *apiv1.Complaint, hub string) (answers []option) {
	isFiledByHub := complaint.Filer == "" || complaint.Filer == hub // a member sees no filer if it is the hub
	if ownReporter := h.node.Profile().Reporter; ownReporter == "" || ownReporter == hub || ownReporter == complaint.Reporter || !isFiledByHub {
		return nil
	}
	for _, answer := range []option{
		{risk.SendPapers.String(), pc.translate("Confirm that the papers have arrived")},
		{risk.Cancel.String(), pc.translate("Take the complaint back, as the person wishes")},
	} {
		act, err := risk.ParseComplaintAct(answer.Value)
		if err != nil || client.ValidateForwardedAct(complaint, act) != nil || act == risk.Cancel && pc.Method == http.MethodGet && !pc.URL.Query().Has("shown") { // skip answers that cannot be forwarded now
			continue
		}
		answers = append(answers, option{answer.Value + receiptSuffix, answer.Text})
	}
	return answers
}

func needsReceipt(act string) bool { return strings.HasSuffix(act, receiptSuffix) }

// forwardAnswer forwards an answer to the hub and redirects to the complaint's page.
func (h *complaintHandlers) forwardAnswer(pc *pageContext, complaint *apiv1.Complaint, sealer *client.Sealer, author *client.Author, act risk.ComplaintAct, message client.ComplaintContent) error {
	if _, err := sealer.PassAct(pc.Context(), h.node, author.Network, complaint, strings.TrimSpace(pc.PostForm.Get("receipt")), act, message); err != nil {
		return err
	}
	return pc.redirect("complaints/" + complaint.Id + "?passed=1")
}
