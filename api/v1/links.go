package apiv1

// WaitsForDecision reports whether the institution that stores the link still has to decide on it.
// That is the case for an acquirer if State is "asked", and for the hub if State is "yes" and
// Institution is set. x may be nil.
func (x *MerchantLink) WaitsForDecision() bool {
	return x.GetState() == "asked" || x.GetState() == "yes" && x.GetInstitution() != ""
}
