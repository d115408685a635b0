package usecase

import (
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ConfirmationIsNoReport is the warning of [ConfirmationWarnings].
const ConfirmationIsNoReport WarningKind = "confirmation_is_no_report"

// ConfirmationWarnings says that a finding which supports a listing does not count as a second report. result may be empty.
func ConfirmationWarnings(result string) (warnings Warnings) {
	finding, err := risk.ParseFindingResult(result)
	if err != nil || finding == risk.FoundWrong || finding == risk.FoundClean {
		return nil
	}
	text := i18n.Textf("confirming another institution's listing does not count as a second report")
	warnings.addWithRemedy(ConfirmationIsNoReport, text, problem.Remedy(
		"report the subject with risknet list add only for fraud that you have established yourself, because repeating the reporter's evidence would count one victim twice",
		"use the report form only for fraud that you have established yourself, because repeating the reporter's evidence would count one victim twice"))
	return warnings
}
