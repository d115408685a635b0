package apiv1

// WaitsForDecision reports whether the link still needs a decision here. A link is a proposal to
// blacklist the new number of a merchant that has changed its acquirer. The new acquirer decides
// first, while State is "asked". Its "yes" then waits for the network operator, whose copy names
// that acquirer in Institution. x may be nil.
func (x *MerchantLink) WaitsForDecision() bool {
	return x.GetState() == "asked" || x.GetState() == "yes" && x.GetInstitution() != ""
}
