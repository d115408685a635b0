package client

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ValidateComplaintParty returns an error if the act belongs to another party of the complaint. own
// and hub are reporting ids.
//
// Call it before sending an act, because the ledger records the author of a refused command too.
// That would reveal the institution for which the hub opened the complaint.
func ValidateComplaintParty(c *apiv1.Complaint, act risk.ComplaintAct, own, hub string) error {
	switch act {
	case risk.Concede, risk.ConfirmListing, risk.AskPapers:
		if own != c.Reporter {
			return problem.Errorf("only the reporter of the listing can answer; %s",
				problem.Remedy("if the hub opened the complaint for you, use --receipt with --send-papers or --cancel", "if the hub opened the complaint for you, find it by its receipt number"))
		}
	case risk.SendPapers, risk.Cancel:
		if own != hub && (c.Filer == "" || c.Filer == hub) { // a member sees no filer if it is the hub
			return problem.Errorf("the hub opened this complaint; %s",
				problem.Remedy("if it did so for you, use --receipt with the receipt number instead of the ID", "if it did so for you, find the complaint by its receipt number"))
		}
		if own != c.Filer {
			return problem.Errorf("only the institution that opened the complaint can send papers or cancel it; check the ID")
		}
	case risk.Uphold, risk.Amend, risk.Overturn:
		if own != hub {
			return problem.Errorf("only the hub can decide; %s",
				problem.Remedy("use the hub's --profile", "use the hub's console"))
		}
	case risk.ShareKeys:
		if own != c.Reporter && own != c.Filer && own != hub {
			return problem.Errorf("you neither reported the listing nor opened the complaint under your own id; ask the hub to share the texts with you")
		}
	}
	return nil
}
