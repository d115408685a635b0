package decision

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
)

// noteOwnersLeftOut names the fields of the file that identify a reported merchant's owner, and were not selected.
func noteOwnersLeftOut(cmd *cobra.Command, out *fraudReportJSON, fileFields, selected []string) {
	reportsMerchant := slices.ContainsFunc(out.Subjects, func(s fraudSubjectJSON) bool {
		return s.Report && strings.TrimPrefix(s.Subject, "payee.") == risk.KindMerchant.String()
	})
	for _, field := range fileFields {
		kind, _ := risk.ParseKind(strings.TrimPrefix(field, "payee."))
		if reportsMerchant && slices.Contains(risk.OwnerKinds, kind) && !slices.Contains(selected, field) {
			out.OwnerFields = append(out.OwnerFields, field)
		}
	}
	if len(out.OwnerFields) > 0 {
		cli.Note(cmd, "the merchant's owner is not reported (%s); to warn other acquirers at onboarding, use \"Terminate merchant\" on its page in the console, or risknet list import --purposes onboarding --advice step_up",
			strings.Join(out.OwnerFields, ", "))
	}
}
