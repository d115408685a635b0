package apiv1

// WaitsForDecision reports whether the link awaits a person's decision at the institution that stores it. An
// acquirer decides on questions, and the hub decides on requests. x may be nil.
func (x *MerchantLink) WaitsForDecision() bool {
	return x.GetState() == "asked" || x.GetState() == "yes" && x.GetInstitution() != ""
}
