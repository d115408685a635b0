package risk

// EndangersPrepayments reports whether a risk code means that a merchant may keep prepaid money and
// never deliver. These codes are 09 (fraudulent closure), 13 (takes part in fraud) and 14 (bankrupt
// or closed).
func EndangersPrepayments(code uint16) bool { return code == 9 || code == 13 || code == 14 }
