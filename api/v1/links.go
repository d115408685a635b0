package apiv1

// WaitsForDecision reports whether someone at the institution that stores the link still has to
// decide on it. An acquirer decides on links in the state "asked". The hub decides on links in the
// state "yes" that name an institution. x may be nil.
func (x *MerchantLink) WaitsForDecision() bool {
	return x.GetState() == "asked" || x.GetState() == "yes" && x.GetInstitution() != ""
}
