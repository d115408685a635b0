package trials

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// channelNames lists the rows of the breakdown by channel. Custom channels are counted as "other".
var channelNames = append([]string{"none", "other"}, risk.Channels.Words()...)

func channelIndex(p *apiv1.Payment) uint8 {
	if p.GetChannel() == "" {
		return 0
	}
	name, _ := risk.Channels.Canonical(p.Channel)
	return uint8(max(1, slices.Index(channelNames, name)))
}

// amountBands lists the rows of the breakdown by amount, in whole currency units.
var amountBands = []string{"none", "below 100", "100 to 999", "1,000 to 9,999", "10,000 to 99,999", "100,000 and more"}

func amountBand(amount int64, currency string) uint8 {
	if amount == 0 {
		return 0
	}
	decimals, _ := risk.Decimals(currency)
	wholeUnits := amount
	for range decimals {
		wholeUnits /= 10
	}
	band := uint8(1)
	for limit := int64(100); wholeUnits >= limit && int(band) < len(amountBands)-1; limit *= 10 {
		band++
	}
	return band
}

// payeeGroup assigns a payment's payee to one of 256 groups. It uses the first byte of the payee's
// token, which is a hash and so uniformly distributed. If the payment has no payee, the merchant is
// used instead.
func payeeGroup(d *apiv1.Decision) uint8 {
	var payee *apiv1.Subject
	for _, s := range d.Subjects {
		isPayee := s.Role == "payee" || payee == nil && s.Kind == "merchant"
		if isPayee && len(s.Tokens) > 0 && (payee == nil || payee.Role != "payee" || s.Kind < payee.Kind) {
			payee = s
		}
	}
	if payee == nil || len(payee.Tokens[0].Token) == 0 {
		return 0
	}
	return payee.Tokens[0].Token[0]
}
