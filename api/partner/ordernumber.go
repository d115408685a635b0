package partner

// ValidateOrderNumber returns an error unless order is a well-formed order number for messages between institutions.
func ValidateOrderNumber(order string) error { return validateOrder(order) }
