package apiv1

// WaitsForDecision reports whether this institution still has to decide on the link. x may be nil.
//
// A reported merchant that changes its acquirer gets a new merchant number. A link is a proposal to
// blacklist that number. The new acquirer decides first, while State is "asked". If it answers
// "yes", the network operator decides next.
//
// In the operator's copy of the link, Institution is set to the new acquirer.
func (x *MerchantLink) WaitsForDecision() bool {
	return x.GetState() == "asked" || x.GetState() == "yes" && x.GetInstitution() != ""
}
