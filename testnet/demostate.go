package testnet

import (
	"time"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/jobs/demostory"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/risk/payment"
)

// story is what has become of the payments so far.
type story struct {
	start          time.Time // of day 0
	nextDay        int
	upcoming       []demostory.Payment
	withoutOutcome []checkedPayment
	customers      map[merchantAt]*customers
	histories      map[string]*payers.History // by institution
	refused        map[string]bool            // by order

	newestRefused demostory.Payment
	// cheatedAtWallet has the frauds that passed and of which the wallet has heard, the newest last.
	cheatedAtWallet []demostory.Payment
}

type checkedPayment struct {
	demostory.Payment
	isStopped bool
}

type merchantAt struct {
	institution string
	merchant    demostory.Merchant
}

// customers has the payers of one merchant at one institution.
type customers struct {
	sales       []payers.Sale // in the order of time
	saleByOrder map[string]int
	report      blame.Report
}

func saleOf(p demostory.Payment) payers.Sale {
	return payers.Sale{AtMs: p.At.UnixMilli(), Parties: payment.Parties{
		{Hash: uint64(p.Payer), Role: risk.RolePayer, Kind: risk.KindAccount},
		{Hash: uint64(p.Merchant), Role: risk.RolePayee, Kind: risk.KindMerchant},
	}}
}

func newStory(now time.Time) *story {
	year, month, day := now.Date()
	start := time.Date(year, month, day-checkedDays, 0, 0, 0, 0, now.Location())
	histories := map[string]*payers.History{wallet: {FromMs: start.UnixMilli()}, bank: {FromMs: start.UnixMilli()}}
	return &story{start: start, histories: histories, customers: map[merchantAt]*customers{}, refused: map[string]bool{}}
}

// institutionOfPayer returns the profile of the institution where a payer has his account.
func institutionOfPayer(payer int) string {
	if payer%2 == 0 {
		return wallet
	}
	return bank
}

// nextTime returns the time of the first upcoming payment.
func (s *story) nextTime() time.Time {
	if len(s.upcoming) == 0 {
		s.upcoming = demostory.Day(s.start, s.nextDay)
		s.nextDay++
	}
	return s.upcoming[0].At
}

// next returns the next few payments that are made before end.
func (s *story) next(end time.Time) []demostory.Payment {
	if !s.nextTime().Before(end) {
		return nil
	}
	count := 0
	for count < min(paymentsAtOnce, len(s.upcoming)) && s.upcoming[count].At.Before(end) {
		count++
	}
	return s.upcoming[:count]
}

func (s *story) customersOf(p demostory.Payment) *customers {
	key := merchantAt{institutionOfPayer(p.Payer), p.Merchant}
	if s.customers[key] == nil {
		s.customers[key] = &customers{saleByOrder: map[string]int{}}
	}
	return s.customers[key]
}

// addAnswer notes the strictest advice for the first upcoming payment.
func (s *story) addAnswer(advice risk.Advice) {
	p := s.upcoming[0]
	s.upcoming = s.upcoming[1:]
	if c := s.customersOf(p); advice != risk.Deny && !blame.IsTiny(p.Amount) {
		c.saleByOrder[p.Order], c.sales = len(c.sales), append(c.sales, saleOf(p))
	}
	if advice == risk.Deny {
		s.refused[p.Order], s.newestRefused = true, p
	}
	// An institution examines each payment that it has stopped. Otherwise it needs a complaint to learn of a fraud.
	if isStopped := advice >= risk.StepUp; isStopped || !p.IsSilent {
		s.withoutOutcome = append(s.withoutOutcome, checkedPayment{p, isStopped})
	}
}

// addFraud notes that the payer's institution has confirmed a fraud.
func (s *story) addFraud(p demostory.Payment) {
	s.histories[institutionOfPayer(p.Payer)].AddFraud(saleOf(p))
	c := s.customersOf(p)
	if i, isSale := c.saleByOrder[p.Order]; isSale {
		c.sales[i].IsFraud = true
	}
}
