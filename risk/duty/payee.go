package duty

import "github.com/risknet/risknet/risk"

// CallerProtocol is the first protocol whose advice fits what the caller can do in a transfer, before a payout and
// for a refund.
const CallerProtocol = 12

// A payer sees this warning if the payee is reported for a scam, because a victim passes every verification. The
// report may be false, so the text accuses nobody.
const (
	ScamWarning   = "Before you pay, please make sure that you know who receives this money, and that nobody is pressuring you."
	ScamWarningZH = "付款前，请先核实收款方的身份，并确认没有人催促或诱导您付款。"
)

// IsScam reports whether a risk code means that the payee receives money from scam victims: 1013 (money mule) or 1031
// (telecom or online fraud).
func IsScam(code uint16) bool { return code == 1013 || code == 1031 }

// IsAcquired reports whether a payee with this kind of identifier has an acquirer, which can withhold its funds. The
// payer's bank cannot do that for an account at another bank.
func IsAcquired(kind risk.Kind) bool {
	switch kind {
	case risk.KindMerchant, risk.KindStore, risk.KindTerminal, risk.KindMiniProgram, risk.KindAgent:
		return true
	}
	return false
}

// DenyHoldsPayout reports whether denying the payee must also hold its funds. After the authorization, only the payout
// can still be stopped.
func DenyHoldsPayout(protocol uint32, p *risk.Payment) bool {
	return protocol >= CallerProtocol && p.Phase == risk.PhasePost && !p.IsRefund
}
