package risk

import (
	"time"
)

// FirstProtocolWithSettlement is the first protocol version in which a single report can delay a
// settlement. This version also introduced the exception that [Measures.Advice] describes.
const FirstProtocolWithSettlement = 8

// MaxUnconfirmedDelayMillis is the length of the initial delay of a settlement. The delay lasts longer only
// if an independent source confirms the report about the payee, or if an authority is its source.
const MaxUnconfirmedDelayMillis = int64(72 * time.Hour / time.Millisecond)

// A payer sees this warning if the merchant is reported as likely to keep prepaid money without
// delivering. The report may be false, so the sentence accuses nobody.
const (
	PayerWarning   = "Before you pay in advance, please make sure that this merchant can deliver the goods or services."
	PayerWarningZH = "预付款项前，请先确认该商户能够正常提供商品或服务。"
)

// IsAboutMoney reports whether the advice says what to do with the payee's money.
func (a Advice) IsAboutMoney() bool { return a == DelaySettlement || a == HoldFunds }

// payeeKinds is a bit set of the kinds of identifiers that can belong only to a payee.
const payeeKinds = 1<<KindMerchant | 1<<KindCompany | 1<<KindStore | 1<<KindTerminal | 1<<KindMiniProgram | 1<<KindAgent

// IsOnPayeesSide reports whether an identifier in a payment belongs to the payee. Some kinds, such
// as a merchant, belong to the payee even if the caller specified no role.
func IsOnPayeesSide(kind Kind, role Role) bool {
	return role == RolePayee || role == RoleOther && payeeKinds>>kind&1 == 1
}

// Prepayments says how to protect money that is prepaid to a payee. It is derived from the payee's
// listings; see [EndangersPrepayments].
type Prepayments struct {
	WarnsPayer bool
	Delays     bool  // the settlement is delayed
	Until      int64 // end of the delay, in Unix milliseconds; zero if the reports are confirmed
}

// DelayEnd returns the time at which the settlement delay caused by l ends, unless an independent
// source confirms l. It returns zero if the delay has not yet started at time now.
//
// others contains the listings of all the payee's identifiers, including ended listings. Some of
// them may be based on the same information as l. The delay then counts from the earliest start
// among these, so that repeating a report does not prolong the delay.
func DelayEnd(l *Listing, others []*ListingDetail, now int64) int64 {
	from := l.DelayFrom
	if from == 0 || from > now {
		return 0
	}
	// A link is a listing that extends another listing, its source, to a merchant's new number. If
	// l is a link, the report behind it is its source.
	report := l
	for _, s := range others {
		if s.Source != nil && s.Listing.ID == l.ID {
			report = &s.Source.Listing
		}
	}
	for _, s := range others {
		if report.mayRepeat(&s.Report().Listing) {
			from = earlierStart(from, s.Listing.DelayFrom)
		}
	}
	return from + MaxUnconfirmedDelayMillis
}

// mayRepeat reports whether l may be based on the same information as other. A listing copied from
// another list may repeat any report.
func (l *Listing) mayRepeat(other *Listing) bool {
	origin := l.Item.Origin
	return l.Reporter == other.Reporter || origin.Kind == OriginCopy || origin.Kind == OriginAuthority && origin == other.Item.Origin
}

// Measures works out which measures to advise for a payment, from each [Reason] of its check. It
// keeps the advice about the payer separate from the advice about the payee's money. The zero value
// is ready to use.
type Measures struct {
	strictest, payer, money Advice
	prepayments             Prepayments
}

// AddReason adds the advice of a reason. For appliesToPayer, see [Reason.AppliesToPayer].
func (m *Measures) AddReason(advice Advice, appliesToPayer bool) {
	m.strictest = max(m.strictest, advice)
	if appliesToPayer {
		m.payer = max(m.payer, advice)
	}
	if advice.IsAboutMoney() {
		m.money = max(m.money, advice)
	}
}

// AddPrepayments adds the result for one identifier of the payee. Of several delays, the one that
// ends last applies.
func (m *Measures) AddPrepayments(p Prepayments) {
	total := &m.prepayments
	total.WarnsPayer = total.WarnsPayer || p.WarnsPayer
	if p.Delays && (!total.Delays || total.Until != 0 && (p.Until == 0 || p.Until > total.Until)) {
		total.Delays, total.Until = true, p.Until
	}
}

// Advice returns the strictest advice of the reasons, with one exception. The advice
// delay_settlement or hold_funds lets the payment proceed, so it must not hide a step_up or limit
// that concerns the payer. In that case Advice returns the payer's advice, and only
// [Measures.Settlement] returns the advice for the money.
func (m *Measures) Advice() Advice {
	if m.strictest.IsAboutMoney() && (m.payer == StepUp || m.payer == Limit) {
		return m.payer
	}
	return max(Allow, m.strictest)
}

// Settlement returns the advice for the payee's money, or zero. If the advice has a fixed end, it
// also returns that time.
func (m *Measures) Settlement() (advice Advice, until int64) {
	if m.money == 0 && m.prepayments.Delays {
		return DelaySettlement, m.prepayments.Until
	}
	return m.money, 0
}

// WarnsPayer reports whether the payer should be shown [PayerWarning].
func (m *Measures) WarnsPayer() bool { return m.prepayments.WarnsPayer }

// EndangersPrepayments reports whether a risk code means that a merchant may keep prepaid money and
// never deliver. These codes are 09 (fraudulent closure), 13 (takes part in fraud) and 14 (bankrupt
// or closed).
func EndangersPrepayments(code uint16) bool { return code == 9 || code == 13 || code == 14 }
