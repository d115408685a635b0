package risk

import (
	"slices"
	"strings"
	"unicode"
)

// Product is a payment product, such as palm payment. An acquirer needs a [Permit] to offer it to
// its merchants.
type Product struct {
	ID            string // as in rules and commands, such as "app"
	Name, Chinese string
}

// builtInProducts exist in every network. Their ids are part of the protocol, so changing this list
// requires a new protocol version. The network's operator (the hub) can add other products at any
// time.
var builtInProducts = []Product{
	{"app", "App payment", "App 支付"},
	{"pay_score", "Pay score", "支付分"},
	{"palm", "Palm payment", "刷掌支付"},
}

// Products holds the products that the hub added. The record's byte layout is:
//
//	key:   'G'
//	value: as in [SetProducts]
type Products struct {
	Entered []Product // the added products, sorted by id
}

// SetProducts adds products, or renames products that were added earlier. Products cannot be
// removed, because a later product with the same id would inherit their permissions. The command's
// byte layout is:
//
//	u16 n { text id | text name | text chinese }
type SetProducts struct{ Products []Product }

// Kind returns [KindSetProducts].
func (*SetProducts) Kind() CommandKind { return KindSetProducts }

func (p *SetProducts) appendTo(dst []byte) []byte { return appendProducts(dst, p.Products) }
func (p *SetProducts) read(r *reader)             { p.Products = readProducts(r) }

func (*Products) key() []byte                  { return []byte{tableProducts} }
func (p *Products) appendTo(dst []byte) []byte { return appendProducts(dst, p.Entered) }
func (p *Products) read(r *reader)             { p.Entered = readProducts(r) }

func appendProducts(dst []byte, list []Product) []byte {
	dst = putU16(dst, uint16(len(list)))
	for _, p := range list {
		dst = putText(putText(putText(dst, p.ID), p.Name), p.Chinese)
	}
	return dst
}

func readProducts(r *reader) []Product {
	list := make([]Product, r.count(MaxProducts, 6))
	for i := range list {
		list[i] = Product{ID: r.text(MaxProductIDBytes), Name: r.text(MaxNameBytes), Chinese: r.text(MaxNameBytes)}
	}
	return list
}

// LoadProducts reads the products that the hub has added.
func LoadProducts(st State) (*Products, error) {
	p := &Products{}
	_, err := (&stateMachine{State: st}).load(p.key(), p.read)
	return p, err
}

// All returns the built-in products, followed by the products that the hub has added.
func (p *Products) All() []Product { return slices.Concat(builtInProducts, p.Entered) }

// Find returns the product with an id, or nil if there is none.
func (p *Products) Find(id string) *Product {
	for _, product := range p.All() {
		if product.ID == id {
			return &product
		}
	}
	return nil
}

// ids returns the ids of all products, for error texts.
func (p *Products) ids() string {
	var ids []string
	for _, product := range p.All() {
		ids = append(ids, product.ID)
	}
	return strings.Join(ids, ", ")
}

// validate returns an error if the product cannot be added. No id may be a substring of another,
// because risk rules receive all of an acquirer's product ids in one string and search it.
func (p *Products) validate(product *Product) error {
	isInvalidRune := func(r rune) bool { return r != '_' && (r < 'a' || r > 'z') && (r < '0' || r > '9') }
	switch {
	case product.ID == "" || strings.ContainsFunc(product.ID, isInvalidRune):
		return refuse(BadField, "id", "%q must consist of lowercase letters, digits and underscores, such as mini_program", product.ID)
	case product.Name == "" || product.Chinese == "" || strings.ContainsFunc(product.Name+product.Chinese, unicode.IsControl):
		return refuse(BadField, "name", "product %s needs an English name and a Chinese name, each on a single line", product.ID)
	}
	for i, other := range p.All() {
		switch {
		case other.ID == product.ID && i < len(builtInProducts):
			return refuse(AlreadyExists, "id", "%s is a built-in product; its names cannot be changed", product.ID)
		case other.ID != product.ID && (strings.Contains(other.ID, product.ID) || strings.Contains(product.ID, other.ID)):
			return refuse(BadField, "id", "rules could not distinguish %s from %s, because one id contains the other; choose another id", product.ID, other.ID)
		}
	}
	return nil
}

func (p *SetProducts) apply(s *stateMachine) error {
	next := &Products{}
	raw, err := s.load(next.key(), next.read)
	if err != nil {
		return err
	}
	previous := slices.Clone(next.Entered)
	for i := range p.Products {
		product := &p.Products[i]
		if err := next.validate(product); err != nil {
			return err
		}
		index, found := slices.BinarySearchFunc(next.Entered, product.ID, func(o Product, id string) int { return strings.Compare(o.ID, id) })
		if found {
			next.Entered[index] = *product
		} else {
			next.Entered = slices.Insert(next.Entered, index, *product)
		}
	}
	switch {
	case slices.Equal(previous, next.Entered):
		return refuse(NothingToDo, "products", "all of these products already exist")
	case len(next.All()) > MaxProducts:
		return refuse(TooMany, "products", "there would be %d products; at most %d are allowed", len(next.All()), MaxProducts)
	}
	return s.save(raw, next)
}
