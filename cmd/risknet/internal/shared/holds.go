package shared

import (
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
)

// ReasonText formats a risk type's number and name, followed by the sender's note.
func ReasonText(code uint32, comment string) string {
	riskType, _ := risk.RiskTypeOf(uint16(code))
	text := strings.TrimSpace(fmt.Sprintf("%d %s", code, riskType.English))
	if comment != "" {
		text += ": " + textform.OneLine(comment)
	}
	return cli.InLocale(text, reasonInChinese(code, comment))
}

// reasonInChinese is the Chinese form of ReasonText.
func reasonInChinese(code uint32, comment string) string {
	riskType, _ := risk.RiskTypeOf(uint16(code))
	text := fmt.Sprintf("%d %s", code, riskType.Chinese)
	if comment != "" {
		text += "：" + textform.OneLine(comment)
	}
	return text
}

const ExampleHoldID = "8c1f0a3b5d7e9f1a2b3c4d5e6f708192"

// IsPartnerMessageID reports whether text looks like the id of a hold or of a warning about an
// order. Both are messages between partner institutions.
func IsPartnerMessageID(text string) bool {
	id, err := hex.DecodeString(text)
	return err == nil && len(id) == partner.IDBytes
}
