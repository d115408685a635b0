package serving

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
	"github.com/risknet/risknet/store"
)

// Permits records which products, such as in-app payment, each acquirer (a merchant's bank) may
// offer to its merchants. Lookups run during checks, so they do not lock, allocate or read from
// disk.
type Permits struct {
	acquirers    atomic.Pointer[map[string]*acquirer] // keyed by every name and code
	latestExpiry atomic.Int64                         // latest expiry of any permit, in Unix ms
}

// acquirer holds one acquirer's permitted products over time.
type acquirer struct {
	code      string
	isRetired bool
	periods   []permitPeriod
}

// permitPeriod is a period in which an acquirer's set of permitted products is constant.
type permitPeriod struct {
	until    int64
	products string // ids, separated by spaces
}

// Load loads the permits from the store.
func (p *Permits) Load(st *store.Store) error {
	permits, err := st.Permits()
	if err != nil {
		return err
	}
	codes, err := st.InstitutionCodes()
	if err != nil {
		return err
	}
	granted, lastEnd := map[string][]*risk.Permit{}, int64(0)
	for _, permit := range permits {
		if permit.State == risk.PermitGranted {
			lastEnd = max(lastEnd, permit.Until)
			granted[permit.Acquirer] = append(granted[permit.Acquirer], permit)
		}
	}
	byName := map[string]*acquirer{}
	for i := range codes.List {
		if entry := &codes.List[i]; entry.Kinds.Has(risk.KindMerchant) {
			info := &acquirer{code: entry.Code(), isRetired: entry.Names[0].RetiredAt != 0, periods: computePeriods(granted[entry.Code()])}
			for _, name := range entry.Names {
				byName[name.Name] = info
			}
		}
	}
	p.acquirers.Store(&byName)
	p.latestExpiry.Store(lastEnd)
	return nil
}

// hasPermitAt reports whether any acquirer has a permit at the time now.
func (p *Permits) hasPermitAt(now int64) bool { return now < p.latestExpiry.Load() }

// computePeriods converts an acquirer's permits to periods, in chronological order.
func computePeriods(granted []*risk.Permit) (periods []permitPeriod) {
	slices.SortStableFunc(granted, func(a, b *risk.Permit) int { return cmp.Compare(a.Until, b.Until) })
	for i, permit := range granted {
		if i > 0 && permit.Until == granted[i-1].Until {
			continue
		}
		var ids []string
		for _, later := range granted[i:] {
			ids = append(ids, later.Product)
		}
		slices.Sort(ids)
		periods = append(periods, permitPeriod{permit.Until, strings.Join(ids, " ")})
	}
	return periods
}

// Acquirer returns the code of the acquirer with the given name, and reports whether it is retired.
// The code is empty if the name is unknown.
func (p *Permits) Acquirer(name string) (code string, retired bool) {
	if info := p.find(name); info != nil {
		return info.code, info.isRetired
	}
	return "", false
}

func (p *Permits) find(name string) *acquirer {
	if byName := p.acquirers.Load(); byName != nil {
		return (*byName)[name]
	}
	return nil
}

// ProductsOf returns the ids of the products that an acquirer may use at the time now, separated
// by spaces.
func (p *Permits) ProductsOf(name string, now int64) string {
	info := p.find(name)
	if info == nil || info.isRetired {
		return ""
	}
	for i := range info.periods {
		if now < info.periods[i].until {
			return info.periods[i].products
		}
	}
	return ""
}

// Products returns the products that the payee's acquirer may use. The acquirer's code is the
// prefix of the merchant's identifier. If a client sends tokens instead of the identifier, the
// code is in a separate field.
func (k *Keys) Products(q *check.Query, now int64) check.Products {
	scratch, ok := q.Origin.(*checkScratch)
	if !ok || !k.Permits.hasPermitAt(now) {
		return check.Products{}
	}
	// InUse means that the network has at least one current permit.
	products, index := check.Products{InUse: true}, -1
	for i := range scratch.decoded.subjects {
		if s := &scratch.decoded.subjects[i]; s.kind == risk.KindMerchant && s.role != risk.RolePayer && (index < 0 || s.role == risk.RolePayee) {
			index = i
		}
	}
	if index < 0 {
		return products
	}
	merchant := &scratch.decoded.subjects[index]
	acquirer := merchant.acquirer
	if merchant.value != "" && !merchant.unreadable {
		acquirer, _ = AcquirerOf(merchant.value)
	}
	if k.Permits.find(acquirer) == nil {
		english, chinese := i18n.Both("the rules depend on which products the merchant's acquirer may offer, but the merchant has no known acquirer code; prefix the merchant number with the acquirer code, as in 0102/4711")
		products.Note = &check.Note{Subject: index, Text: english, TextZH: chinese}
		return products
	}
	products.IDs = k.Permits.ProductsOf(acquirer, now)
	return products
}

// AcquirerAsWritten returns the code of a merchant's acquirer exactly as the caller wrote it, or ""
// if there is none. subject is the merchant's index in q.Subjects. The result aliases the request,
// so it is valid only during the check.
func AcquirerAsWritten(q *check.Query, subject int) string {
	scratch, ok := q.Origin.(*checkScratch)
	if !ok || subject >= len(scratch.decoded.subjects) {
		return ""
	}
	merchant := &scratch.decoded.subjects[subject]
	if end := strings.IndexAny(merchant.value, "/／"); end >= 0 && !merchant.unreadable {
		return merchant.value[:end]
	}
	return merchant.acquirer
}

// AcquirerOf returns the part of a merchant's identifier before the slash. It is empty if there is
// no slash.
func AcquirerOf(merchant string) (string, error) {
	subject, err := token.Normalise(risk.KindMerchant, merchant)
	if err != nil {
		return "", err
	}
	code, _, found := strings.Cut(subject.Value, "/")
	if !found {
		return "", nil
	}
	return code, nil
}
