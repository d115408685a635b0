package rules

import (
	"slices"
	"strings"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// fact is a named value that a rule can read. Exactly one of flag, num, text, codes and lists is set,
// depending on the fact's type.
type fact struct {
	name string
	doc  i18n.Text // its Chinese is a short name

	flag  func(*Facts) bool
	num   func(*Facts) int64
	text  func(*Facts) string
	codes func(*Facts) []uint16
	lists func(*Facts) []string

	subjectSet        subjects // subjects that it describes; 0 for a payment fact
	isPaymentCounter  bool     // it is a payment counter maintained by this node
	isAboutProducts   bool     // it is about the products of the payee's acquirer
	isAboutStolenCard bool     // it is about signs that the payer's card is stolen
	isAboutToday      bool     // it is about the payments since midnight
	setback           Setback  // the setback that it counts; 0 for none
	windows           uint8    // bit for its time window; 0 if it has none
	isKnownIfUnlisted bool     // it is known even if the subject is not listed
	size              uint64   // maximum number of characters or codes, for cost estimates
	protocol          uint32   // first protocol in which rule sets may read it; 0 for any

	declared *Declaration // nil unless it is an own fact
	counter  *Counter     // nil unless it is a value of a declared counter
}

// factCatalog holds all facts in documentation order, and indexes them by name.
type factCatalog struct {
	facts  []*fact
	byName map[string]*fact
	names  []string // facts and constants, sorted

	constants map[string]int64 // besides the advice

	declaredIndex map[string]int // positions in Set.Facts, by name
	utcOffset     time.Duration
	isOwn         bool // the facts are those of an own set
}

// FactDoc is the documentation of a fact, for authors of rules.
type FactDoc struct {
	Name    string
	Type    string // bool, int, string, list(int) or list(string)
	Doc     string
	Chinese string
}

// FactDocs returns all facts and constants that rules can use.
func FactDocs() []FactDoc {
	var docs []FactDoc
	for _, f := range newTable(0).facts {
		docs = append(docs, FactDoc{f.name, f.celType().String(), f.doc.String(), f.doc.Chinese()})
	}
	for a := risk.Allow; a.Valid(); a++ {
		doc := i18n.Textf("{fact}the advice %s", a)
		docs = append(docs, FactDoc{constantName(a), "int", doc.String(), doc.Chinese()})
	}
	return docs
}

// newTable returns the facts for rule sets with this offset from UTC.
func newTable(offset time.Duration) *factCatalog {
	t := &factCatalog{byName: map[string]*fact{}, utcOffset: offset}
	t.addPayment(offset)
	t.addSubjectFacts("any", i18n.Textf("{fact}any subject"), subjectAny, func(f *Facts) *SubjectFacts { return &f.Any })
	for r := risk.Role(1); r < risk.Roles; r++ {
		at := func(f *Facts) *SubjectFacts { return &f.ByRole[r] }
		t.addSubjectFacts(r.String(), i18n.Pair("the "+r.String(), roleZH[r]), roleBit(r), at)
		if r != risk.RoleOther {
			t.addVelocityFacts(r.String(), i18n.Pair("the "+r.String(), roleZH[r]), roleBit(r), at)
		}
		if r == risk.RolePayer {
			t.addStolenCardFacts(r.String())
		}
	}
	for k := risk.Kind(1); k < risk.Kinds; k++ {
		at := func(f *Facts) *SubjectFacts { return &f.ByKind[k] }
		t.addSubjectFacts(k.String(), i18n.Pair("a subject of kind "+k.String(), k.Chinese()), kindBit(k), at)
		t.addVelocityFacts(k.String(), i18n.Pair("the subjects of kind "+k.String(), k.Chinese()), kindBit(k), at)
	}
	for a := risk.Allow; a.Valid(); a++ {
		t.names = append(t.names, constantName(a))
	}
	slices.Sort(t.names)
	return t
}

var roleZH = [risk.Roles]string{risk.RolePayer: "付款方", risk.RolePayee: "收款方", risk.RoleOther: "其他方"}

// RoleInChinese returns the Chinese name of a role.
func RoleInChinese(r risk.Role) string { return roleZH[min(r, risk.Roles-1)] }

// KindInChinese returns the Chinese name of a kind of identifier.
func KindInChinese(k risk.Kind) string { return k.Chinese() }

func (t *factCatalog) add(f *fact) {
	t.facts = append(t.facts, f)
	t.names = append(t.names, f.name)
	t.byName[f.name] = f
}

func (t *factCatalog) addPayment(offset time.Duration) {
	text := func(name string, doc i18n.Text, size uint64, get func(*Facts) string) {
		t.add(&fact{name: "payment." + name, doc: doc, text: get, size: size})
	}
	num := func(name string, doc i18n.Text, get func(*Facts) int64) {
		t.add(&fact{name: "payment." + name, doc: doc, num: get})
	}
	num("amount", i18n.Textf("{fact}amount in minor units of the currency: 1 yuan is 100"), func(f *Facts) int64 { return f.Payment.Amount })
	text("currency", i18n.Textf("{fact}ISO 4217 alphabetic code"), 3, func(f *Facts) string { return f.Payment.Currency })
	text("mcc", i18n.Textf("{fact}ISO 18245 merchant category code, four digits"), 4, func(f *Facts) string { return f.Payment.MCC })
	text("channel", i18n.Textf("{fact}how the payer pays: %s", strings.Join(risk.Channels.Words(), ", ")), risk.MaxNameBytes, func(f *Facts) string { return f.Payment.Channel })
	text("scene", i18n.Textf("{fact}whether the payment is domestic or cross-border: %s", strings.Join(risk.Scenes.Words(), ", ")), risk.MaxNameBytes, func(f *Facts) string { return f.Payment.Scene })
	text("country", i18n.Textf("{fact}where the payment is accepted, ISO 3166 alpha-2"), 2, func(f *Facts) string { return f.Payment.Country })
	text("payer_country", i18n.Textf("{fact}where the payer's account is held, ISO 3166 alpha-2"), 2, func(f *Facts) string { return f.Payment.PayerCountry })
	text("purpose", i18n.Textf("{fact}purpose of the check"), risk.MaxNameBytes, func(f *Facts) string { return purposeNames[f.Payment.Purpose&risk.AllPurposes] })
	t.addProducts()
	num("hour", i18n.Textf("{fact}hour of the day at the set's utc_offset, 0 to 23; -1 when the time is not known"), func(f *Facts) int64 { return hourOf(f.Payment.Time, offset) })
	num("weekday", i18n.Textf("{fact}1 (Monday) to 7 (Sunday) at the set's utc_offset; -1 when the time is not known"), func(f *Facts) int64 { return weekdayOf(f.Payment.Time, offset) })
}

// addProducts adds the facts about the products of the payee's acquirer. No product id is a
// substring of another, so a rule can safely test for a product with contains(). Products are
// granted by the hub, the institution that operates the network.
func (t *factCatalog) addProducts() {
	t.add(&fact{name: "payment.products", isAboutProducts: true, size: risk.MaxProducts * (risk.MaxProductIDBytes + 1),
		doc:  i18n.Textf("{fact}ids of the products that the payee's acquirer may use, separated by spaces. Test for one with payment.products.contains(\"app\"). Empty if the acquirer is unknown"),
		text: func(f *Facts) string { return f.Payment.Products }})
	t.add(&fact{name: "payment.products_in_use", isAboutProducts: true,
		doc:  i18n.Textf("{fact}true once the hub has allowed any acquirer to use a product, such as App payment. Until then, payment.products is always empty"),
		flag: func(f *Facts) bool { return f.Payment.ProductsInUse }})
}

func (t *factCatalog) addSubjectFacts(prefix string, who i18n.Text, bit subjects, at func(*Facts) *SubjectFacts) {
	flag := func(name, doc string, get func(*SubjectFacts) bool) {
		t.add(&fact{name: prefix + "." + name, doc: i18n.Textf(doc, who), subjectSet: bit,
			flag: func(f *Facts) bool { return get(at(f)) }})
	}
	num := func(name, doc string, get func(*SubjectFacts) int64) {
		t.add(&fact{name: prefix + "." + name, doc: i18n.Textf(doc, who), subjectSet: bit,
			num: func(f *Facts) int64 { return get(at(f)) }})
	}
	flag("present", "{fact}%s takes part in the payment", func(a *SubjectFacts) bool { return a.Present })
	t.byName[prefix+".present"].isKnownIfUnlisted = true
	flag("listed", "{fact}%s has a listing in force, other than one that protects it as a victim", func(a *SubjectFacts) bool { return a.Suspect })
	num("level", "{fact}most serious level (1 is the worst, 3 the mildest, 0 if none) among the listings about %s", func(a *SubjectFacts) int64 { return int64(a.Level) })
	t.add(&fact{name: prefix + ".codes", doc: i18n.Textf("{fact}risk codes of the listings about %s", who), subjectSet: bit, size: MaxCodes,
		codes: func(f *Facts) []uint16 { return at(f).Codes }})
	num("reporters", "{fact}number of institutions that report %s", func(a *SubjectFacts) int64 { return int64(a.Reporters) })
	num("origins", "{fact}number of independent sources among the reports about %s", func(a *SubjectFacts) int64 { return int64(a.Origins) })
	num("confidence", "{fact}the policy's confidence (0 to 1000) in the listings about %s", func(a *SubjectFacts) int64 { return int64(a.Confidence) })
	flag("authority", "{fact}%s is listed by an authority, such as a court or a regulator", func(a *SubjectFacts) bool { return a.Authority })
	flag("own", "{fact}%s is reported by your institution", func(a *SubjectFacts) bool { return a.Own })
	flag("black", "{fact}%s is on a blacklist", func(a *SubjectFacts) bool { return a.Black })
	flag("hint", "{fact}%s is on a hint list", func(a *SubjectFacts) bool { return a.Hint })
	flag("watch", "{fact}%s is on a watch list", func(a *SubjectFacts) bool { return a.Watch })
	flag("victim", "{fact}%s is protected as a victim", func(a *SubjectFacts) bool { return a.Victim })
	num("advice", "{fact}strictest advice (0 if none) among the listings about %s", func(a *SubjectFacts) int64 { return int64(a.Advice) })
	t.addListsFact(prefix, who, bit, at)
}

var purposeNames = func() (names [risk.AllPurposes + 1]string) {
	for p := range names {
		if p > 0 {
			names[p] = risk.Purpose(p).String()
		}
	}
	return names
}()

const (
	hourMillis = int64(time.Hour / time.Millisecond)
	dayMillis  = 24 * hourMillis
)

func hourOf(at int64, offset time.Duration) int64 {
	if at <= 0 {
		return -1
	}
	return (at + offset.Milliseconds()) % dayMillis / hourMillis
}

func weekdayOf(at int64, offset time.Duration) int64 {
	if at <= 0 {
		return -1
	}
	// 1 January 1970 was a Thursday.
	return ((at+offset.Milliseconds())/dayMillis+3)%7 + 1
}

func (f *fact) celType() *cel.Type {
	switch {
	case f.flag != nil:
		return cel.BoolType
	case f.num != nil:
		return cel.IntType
	case f.text != nil:
		return cel.StringType
	case f.lists != nil:
		return cel.ListType(cel.StringType)
	default:
		return cel.ListType(cel.IntType)
	}
}

func (f *fact) value(facts *Facts) ref.Val {
	switch {
	case f.flag != nil:
		return types.Bool(f.flag(facts))
	case f.num != nil:
		return types.Int(f.num(facts))
	case f.text != nil:
		return types.String(f.text(facts))
	case f.lists != nil:
		return types.NewStringList(types.DefaultTypeAdapter, f.lists(facts))
	}
	codes := f.codes(facts)
	list := make([]int64, len(codes))
	for i, code := range codes {
		list[i] = int64(code)
	}
	return types.DefaultTypeAdapter.NativeToValue(list)
}
