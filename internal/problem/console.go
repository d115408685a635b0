package problem

import "github.com/risknet/risknet/internal/i18n"

// InConsole returns the wording for the console.
func (a Advice) InConsole() i18n.Text { return a.console }
