package serving

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/token"
)

// Permits has the products, such as App payment, that each acquirer is allowed to use for its merchants. A
// lookup takes no lock, reads nothing from disk and allocates nothing, because rules need it during a check.
type Permits struct {
	acquirers atomic.Pointer[map[string]*acquirer] // by each of their names and codes
	lastEnd   atomic.Int64                         // end of the last permission, in Unix milliseconds
}

// acquirer has the products of one acquirer.
type acquirer struct {
	code      string
	isRetired bool
	terms     []term
}

// term is a period in which an acquirer is allowed to use the same products. It ends when the next
// permission ends.
type term struct {
	until    int64
	products string // ids, separated by spaces
}

// Load loads the permissions from the store.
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
			found := &acquirer{code: entry.Code(), isRetired: entry.Names[0].RetiredAt != 0, terms: termsOf(granted[entry.Code()])}
			for _, name := range entry.Names {
				byName[name.Name] = found
			}
		}
	}
	p.acquirers.Store(&byName)
	p.lastEnd.Store(lastEnd)
	return nil
}

// hasPermissionAt reports whether any acquirer has a permission at the time now.
func (p *Permits) hasPermissionAt(now int64) bool { return now < p.lastEnd.Load() }

// termsOf returns the terms that follow from an acquirer's permissions, in the order of time.
func termsOf(granted []*risk.Permit) (terms []term) {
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
		terms = append(terms, term{permit.Until, strings.Join(ids, " ")})
	}
	return terms
}

// Acquirer returns the code of the acquirer with a name, and whether this acquirer was retired. The code
// is empty if no acquirer has this name.
func (p *Permits) Acquirer(name string) (code string, retired bool) {
	if found := p.find(name); found != nil {
		return found.code, found.isRetired
	}
	return "", false
}

func (p *Permits) find(name string) *acquirer {
	if all := p.acquirers.Load(); all != nil {
		return (*all)[name]
	}
	return nil
}

// ProductsOf returns the ids of the products that an acquirer is allowed to use at the time now, separated
// by spaces.
func (p *Permits) ProductsOf(name string, now int64) string {
	found := p.find(name)
	if found == nil || found.isRetired {
		return ""
	}
	for i := range found.terms {
		if now < found.terms[i].until {
			return found.terms[i].products
		}
	}
	return ""
}

// Products returns the products that the payee's acquirer is allowed to use. The merchant's identifier
// begins with the acquirer's code. If a program sends hashes (tokens) instead of the identifier, it also
// sends the code.
func (k *Keys) Products(q *check.Query, now int64) check.Products {
	scratch, ok := q.Origin.(*checkScratch)
	if !ok || !k.Permits.hasPermissionAt(now) {
		return check.Products{}
	}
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
		products.Note = &check.Note{Subject: index,
			Text:   "rules need the products of the merchant's acquirer, but the merchant has no known acquirer code; write the code before the slash, as in 0102/4711",
			TextZH: "规则需要查询商户的收单机构可使用的产品，但商户标识中没有已登记的收单机构代码；请写成 0102/4711 的形式"}
		return products
	}
	products.IDs = k.Permits.ProductsOf(acquirer, now)
	return products
}

// AcquirerAsWritten returns the acquirer's code of a merchant in a check, as the caller has written it. It is empty
// if the check has none. It allocates nothing, so the result is valid only during the check.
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
