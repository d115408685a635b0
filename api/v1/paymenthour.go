package apiv1

// Stopped returns the number of payments with any advice other than "allow" or "observe".
func (h *PaymentHour) Stopped() uint64 {
	return h.GetStepUp() + h.GetLimit() + h.GetDelaySettlement() + h.GetHoldFunds() + h.GetDeny()
}

// Payments returns the total number of payments in the hour.
func (h *PaymentHour) Payments() uint64 { return h.GetAllow() + h.GetObserve() + h.Stopped() }
