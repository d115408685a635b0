package risk

import "time"

// FirstProtocolWithSettlement is the first protocol in which one report can delay a settlement, and in
// which the advice for the payer comes before the advice for the payee's money; see [Measures].
const FirstProtocolWithSettlement = 8

// FirstDelayMillis is the longest time for which the reports of one origin delay a settlement.
const FirstDelayMillis = int64(72 * time.Hour / time.Millisecond)

// The warning for the payer of a merchant that is reported for endangering prepaid money. The report
// may be false, so the sentence accuses nobody.
const (
	PayerWarning   = "Before you pay in advance, please make sure that this merchant can deliver the goods or services."
	PayerWarningZH = "预付款项前，请先确认该商户能够正常提供商品或服务。"
)

// IsAboutMoney reports whether the advice says what to do with the payee's money.
func (a Advice) IsAboutMoney() bool { return a == DelaySettlement || a == HoldFunds }

// payeeKinds has the kinds of identifiers that only the side of the payee has.
const payeeKinds = 1<<KindMerchant | 1<<KindCompany | 1<<KindStore | 1<<KindTerminal | 1<<KindMiniProgram | 1<<KindAgent

// IsOnPayeesSide reports whether a subject of a payment belongs to the payee. A merchant belongs to the payee even if
// the caller specified no role.
func IsOnPayeesSide(kind Kind, role Role) bool {
	return role == RolePayee || role == RoleOther && payeeKinds>>kind&1 == 1
}

// Prepayments is the result of a payee's listings whose codes endanger prepaid money; see
// [EndangersPrepayments].
type Prepayments struct {
	WarnsPayer bool
	Delays     bool  // the settlement is delayed
	Until      int64 // end of the delay, in Unix milliseconds; zero if the reports are confirmed
}

// DelayEnd returns the time until which a listing delays a settlement without a second origin. It returns zero if no
// delay has started by now. others contains the listings of all the payee's identifiers, in any state. Among the
// listings that may share l's source, the earliest start applies.
func DelayEnd(l *Listing, others []*ListingDetail, now int64) int64 {
	from := l.DelayFrom
	if from == 0 || from > now {
		return 0
	}
	report := l // a link is a report of its source's reporter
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
	return from + FirstDelayMillis
}

// mayRepeat reports whether a listing may have the same source as another one. A copied list may be a
// copy of any report.
func (l *Listing) mayRepeat(other *Listing) bool {
	origin := l.Item.Origin
	return l.Reporter == other.Reporter || origin.Kind == OriginCopy || origin.Kind == OriginAuthority && origin == other.Item.Origin
}

// Measures divides the reasons of an answer into the advice for the payer and the advice for the payee's
// money. The zero value has no reasons.
type Measures struct {
	strictest, payer, money Advice
	prepayments             Prepayments
}

// AddReason adds the advice of a reason; see [Reason.OfPayer].
func (m *Measures) AddReason(advice Advice, ofPayer bool) {
	m.strictest = max(m.strictest, advice)
	if ofPayer {
		m.payer = max(m.payer, advice)
	}
	if advice.IsAboutMoney() {
		m.money = max(m.money, advice)
	}
}

// AddPrepayments adds the result for one identifier of the payee. The latest end counts.
func (m *Measures) AddPrepayments(p Prepayments) {
	all := &m.prepayments
	all.WarnsPayer = all.WarnsPayer || p.WarnsPayer
	if p.Delays && (!all.Delays || all.Until != 0 && (p.Until == 0 || p.Until > all.Until)) {
		all.Delays, all.Until = true, p.Until
	}
}

// Advice returns the strictest advice of the reasons, with one exception. With delay_settlement and hold_funds the
// payment goes on. So if the payer needs step_up or limit for a reason that concerns the payer, Advice returns that
// advice, and only [Measures.Settlement] returns the advice for the money.
func (m *Measures) Advice() Advice {
	if m.strictest.IsAboutMoney() && (m.payer == StepUp || m.payer == Limit) {
		return m.payer
	}
	return max(Allow, m.strictest)
}

// Settlement returns the advice for the payee's money, or zero. Until is zero if it has no fixed end.
func (m *Measures) Settlement() (advice Advice, until int64) {
	if m.money == 0 && m.prepayments.Delays {
		return DelaySettlement, m.prepayments.Until
	}
	return m.money, 0
}

// WarnsPayer reports whether the payer should be shown [PayerWarning].
func (m *Measures) WarnsPayer() bool { return m.prepayments.WarnsPayer }
