package apiv1

// WaitsForDecision reports whether a person of the institution that has the link must decide: an acquirer about a
// question, or the hub about a request. The link may be nil.
func (x *MerchantLink) WaitsForDecision() bool {
	return x.GetState() == "asked" || x.GetState() == "yes" && x.GetInstitution() != ""
}
