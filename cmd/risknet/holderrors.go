package main

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/partner"
)

// holdFlagByField maps fields of the API to the flags of hold commands, where the names differ.
var holdFlagByField = map[string]string{"paid_by": "paid-by", "order_amount": "order-amount", "states": "state", "language": "lang", "words": "note"}

// holdReasonsByCommand holds the values of --reason.
var holdReasonsByCommand = map[string][]string{"refuse": partner.Refusals, "release": partner.Releases}

// withHoldFlagErrors makes the errors of a hold or warning command name flags and commands.
// The node's errors name the fields and answers of the API.
func withHoldFlagErrors(cmd *cobra.Command) *cobra.Command {
	if run := cmd.RunE; run != nil {
		cmd.RunE = func(cmd *cobra.Command, args []string) error { return rewordHoldError(cmd, run(cmd, args)) }
	}
	for _, child := range cmd.Commands() {
		withHoldFlagErrors(child)
	}
	return cmd
}

func rewordHoldError(cmd *cobra.Command, err error) error {
	if _, isFromNode := errors.AsType[*client.CallError](err); !isFromNode {
		return err
	}
	field, problem, _ := strings.Cut(err.Error(), ": ")
	reasons := strings.Join(holdReasonsByCommand[cmd.Name()], ", ")
	switch {
	case field == "reason" && reasons != "":
		if reason := cmd.Flag("reason").Value.String(); reason != "" {
			return bilingual.Errorf("原因 %q 有误，--reason 可填写：%s", "reason: %q is not known; set --reason to one of %s", reason, reasons)
		}
		return bilingual.Errorf("请用 --reason 填写原因：%s", "reason: is missing; set --reason to one of %s", reasons)
	case field == "id" && strings.HasPrefix(problem, "no money is held yet"):
		return bilingual.Errorf("资金尚未止付，请用 risknet hold place 或 risknet hold refuse 答复", "id: no money is held yet; answer with risknet hold place or risknet hold refuse")
	case holdFlagByField[field] != "":
		return renameField(err, field, holdFlagByField[field])
	}
	return err
}
