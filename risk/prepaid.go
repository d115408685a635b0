package risk

// EndangersPrepayments reports whether a risk type says that a merchant may keep prepaid money and
// never deliver: 09 (fraudulent closure), 13 (takes part in fraud) and 14 (bankrupt or closed). The
// payers of such a merchant are its victims, so the advice restricts the merchant's money rather
// than the payers.
func EndangersPrepayments(code uint16) bool { return code == 9 || code == 13 || code == 14 }
