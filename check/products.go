package check

// Products lists the payment products, such as in-app payment, that the payee's acquirer
// may offer.
type Products struct {
	IDs   string // separated by spaces
	InUse bool   // at least one acquirer has a product permit
	Note  *Note  // set if IDs is empty because the query has an error
}

// setProducts sets the facts about products. It does nothing unless a rule reads them.
func (w *workspace) setProducts(q *Query) {
	// w.programs holds the compiled rules. Its field neededFacts records which facts they read.
	if !w.programs.neededFacts.Products || w.checker.config.Products == nil {
		return
	}
	p := w.checker.config.Products(q, w.now)
	w.facts.Payment.Products, w.facts.Payment.ProductsInUse = p.IDs, p.InUse
	if p.Note != nil {
		w.addNote(p.Note)
	}
}
