package client

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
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
			return bilingual.Errorf("仅名单报送机构可答复；如申诉由清算机构代本机构提交，请用 --receipt 加 --send-papers 或 --cancel",
				"only the reporter of the listing can answer; if the hub opened the complaint for you, use --receipt with --send-papers or --cancel")
		}
	case risk.SendPapers, risk.Cancel:
		if own != hub && (c.Filer == "" || c.Filer == hub) { // a member sees no filer if it is the hub
			return bilingual.Errorf("该申诉以清算机构名义提交；如系代本机构提交，请去掉申诉编号，改用 --receipt 填写受理编号",
				"the hub opened this complaint; if it did so for you, use --receipt with the receipt number instead of the ID")
		}
		if own != c.Filer {
			return bilingual.Errorf("仅申诉提交机构可补充材料或撤回申诉，请核对申诉编号", "only the institution that opened the complaint can send papers or cancel it; check the ID")
		}
	case risk.Uphold, risk.Amend, risk.Overturn:
		if own != hub {
			return bilingual.Errorf("仅清算机构可作出裁定，请使用清算机构的配置文件（--profile）", "only the hub can decide; use the hub's --profile")
		}
	case risk.ShareKeys:
		if own != c.Reporter && own != c.Filer && own != hub {
			return bilingual.Errorf("本机构不是名单报送机构，申诉也未以本机构名义提交；请联系清算机构共享内容",
				"you neither reported the listing nor opened the complaint under your own id; ask the hub to share the texts with you")
		}
	}
	return nil
}
