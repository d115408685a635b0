package main

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/partner"
)

// holdStateName returns the state of a hold, with the reason for a refusal or release.
func holdStateName(h *apiv1.Hold) i18n.Text {
	english := strings.ReplaceAll(strings.TrimSpace(h.State+" "+h.Reason), "_", " ")
	chinese := fields.HoldStates.Text(h.State).Chinese()
	switch {
	case h.State == partner.Refused && h.Reason != "":
		chinese += "：" + fields.RefusalReasons.Text(h.Reason).Chinese()
	case h.State == partner.Released && h.Reason != "":
		chinese += "：" + fields.ReleaseReasons.Text(h.Reason).Chinese()
	}
	return i18n.Pair(english, chinese)
}

// holdDelayText returns the reason why a hold's last message is undelivered, in the user's language.
func holdDelayText(h *apiv1.Hold) string {
	return cli.OneLine(cli.InLocale(h.Waits, h.WaitsInChinese))
}

// holdFieldNames has the fields in which two hold requests can differ.
var holdFieldNames = map[string]i18n.Text{
	"amount":    i18n.Textf("{hold field}amount"),
	"code":      i18n.Textf("{hold field}code"),
	"reference": i18n.Textf("{hold field}reference"),
	"until":     i18n.Textf("{hold field}until"),
	"hours":     i18n.Textf("{hold field}hours"),
	"note":      i18n.Textf("{hold field}note"),
}
