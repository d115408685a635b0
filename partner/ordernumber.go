package partner

// ValidateOrderNumber returns an error unless a text has the form of an order number that two institutions can use.
func ValidateOrderNumber(order string) error { return validateOrder(order) }
