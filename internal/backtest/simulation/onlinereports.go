package simulation

import (
	"cmp"

	"github.com/risknet/risknet/internal/backtest/history"
	"github.com/risknet/risknet/internal/payment/blame"
	"github.com/risknet/risknet/risk"
)

// A payee that is no place may be the fraudster, and is reported for each fraud. A further report with
// the same tier only extends the listing. So one renewal before the listing ends stands for all of them, and checks see the same.

// onlineReport is one institution's listing of such a payee.
type onlineReport struct {
	publishedUntil int64
	until          int64 // after the renewal
	tier           risk.Tier
}

func (d *fraudReporter) reportOnlinePayee(n *network, m *member, p *history.Payment) error {
	if p.Payee == history.None {
		return nil
	}
	payee := reportedPlace{m.reporter, p.Payee}
	earlier := d.online[payee]
	tier := risk.Tier(defaultTier)
	if d.countsPayers(p.Payee) {
		_, tier = blame.JudgeOnlineMerchant(d.countPayers(payee, n.now))
	}
	d.online[payee] = onlineReport{earlier.publishedUntil, n.now + listingLife, tier}
	if earlier.publishedUntil <= n.now || tier != earlier.tier {
		return d.publishOnlinePayee(n, m, p)
	}
	if isRenewalDue := earlier.until > earlier.publishedUntil; !isRenewalDue && n.now+listingLife > earlier.until {
		d.due.add(checkedPayment{Payment: p, knownAt: earlier.publishedUntil - 1, isRenewal: true})
	}
	return nil
}

func (d *fraudReporter) publishOnlinePayee(n *network, m *member, p *history.Payment) error {
	payee := reportedPlace{m.reporter, p.Payee}
	until, tier := d.online[payee].until, d.online[payee].tier
	if !d.timetable.isChecked(p.Payee, n.now, until) {
		return nil
	}
	d.online[payee] = onlineReport{until, until, tier}
	item := risk.Item{Code: cmp.Or(d.options.Code, defaultCode), Expiry: until, SourceDate: n.now}
	return n.publish(m, p.Payee, item, risk.ListingBody{Tier: tier, OccurredFrom: p.At})
}
